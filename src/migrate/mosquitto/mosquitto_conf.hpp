// Translates a mosquitto.conf (Mosquitto 2.0 and 2.1) into configuration lines and the new files
// that they name. An option that has no equivalent or a different meaning gets a note. A client
// that Mosquitto refuses is refused here too: if a rule cannot be expressed, access is denied.
// Pure: files are read through MosquittoTarget.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct MosquittoText {
  std::string name;  // For messages.
  std::string text;
  std::string
      directory;  // The include_dir it was found in, as it is written; empty: the main file.
};

// Where the translation goes.
struct MosquittoTarget {
  // Reads a file that the configuration names; of a directory (capath) all certificates.
  std::function<Result<std::string>(const std::string& path)> read = nullptr;
  // Beginning of the paths of new files, such as /etc/tandemq/conf.d/60-mosquitto. Empty: there are
  // none, and the files of Mosquitto are used where they are.
  std::string files{};
  std::string host{};  // The name of the machine, which is in the client ids of bridges.
  Config current{};    // The settings that the node has without the translation.
};

struct MosquittoNote {
  enum class Kind : std::uint8_t {
    differs,     // Something is different for clients.
    left_out,    // The operator has something to do if it is needed.
    not_needed,  // Nothing is missing here.
    plugin,      // Names a plugin, and its replacement if there is one.
  };
  Kind kind{};
  std::string text;  // "FILE:LINE: OPTION: what is different and what to do."
};

struct MosquittoCopy {
  std::string path;
  std::string text;
  std::string from;        // Its origin, for the report.
  bool is_secret = false;  // Only the broker may read it.
};

struct MosquittoConf {
  std::vector<std::string> lines;  // "key = value", accepted by config/load.
  std::vector<MosquittoNote> notes;
  std::vector<MosquittoCopy> files;
  std::string database;  // Where Mosquitto keeps its sessions; empty: nowhere.
  // Sessions of the database in which messages wait for a bridge, and its name.
  std::map<std::string, std::string, std::less<>> bridge_sessions{};
};

// What the main file asks to include: all files in these directories that end in .conf, by name.
std::vector<std::string> included_directories(std::string_view main_text);

// The main file first, then those of each directory in their order.
MosquittoConf translate_mosquitto_conf(const std::vector<MosquittoText>& texts,
                                       const MosquittoTarget& target = {});

// A one-page checklist of the settings that were translated, that differ, and that were left out.
std::string report_of(const MosquittoConf& conf);

}  // namespace tandemq

// Translates the files and plugins of a Mosquitto listener into a password file and an ACL file. If
// a setting is not understood, access is denied. Pure, except for reads through MosquittoTarget.
#pragma once

#include "migrate/mosquitto/mosquitto_settings.hpp"

#include <map>
#include <string>
#include <string_view>

namespace tandemq {

// The files that a translation names. Each is read once, and copied once.
class MosquittoFiles {
 public:
  MosquittoFiles(const MosquittoTarget& target, MosquittoConf& conf)
      : target_(target), conf_(conf) {}

  // The path here of a file of Mosquitto. The error says why it cannot be read.
  Result<std::string> copy(const std::string& path, std::string_view suffix, bool is_secret);
  // The path of a new file.
  std::string add(std::string text, std::string_view suffix, const std::string& from,
                  bool is_secret);
  // Empty without MosquittoTarget::read.
  Result<std::string> read(const std::string& path);
  void note(MosquittoNote::Kind kind, std::string text) {
    conf_.notes.push_back({kind, std::move(text)});
  }

 private:
  const MosquittoTarget& target_;
  MosquittoConf& conf_;
  std::map<std::string, std::string> paths_;  // New path by old path and suffix.
};

struct MosquittoAccess {
  bool anonymous = false;
  std::string password_file;  // Empty: none.
  std::string acl_file;       // Empty: every client may publish and subscribe to everything.
  std::string error;          // Why the listener cannot be served here; empty: it can.
};

MosquittoAccess translate_access(const MosquittoSettings& settings,
                                 const MosquittoListener& listener, MosquittoFiles& files);

}  // namespace tandemq

// KeepalivedFile: the parts of a keepalived.conf that tandemq depends on: the tracked files, and
// the instances with their addresses. The parser understands blocks, words, quotes and comments,
// and skips everything else. Pure values; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tandemq::doctor {

// The file that the service tandemq-vip uses.
inline constexpr const char* kOwnKeepalivedFile = "/etc/tandemq/keepalived.conf";
inline constexpr const char* kSystemKeepalivedFile = "/etc/keepalived/keepalived.conf";

// The effect of a tracked file's number on the priority. With `reverse` and weight 0, 1 means
// healthy and 0 means a fault.
struct TrackWeight {
  int weight = 1;  // keepalived's default.
  bool reverse = false;
  bool operator==(const TrackWeight&) const = default;
};

struct KeepalivedFile {
  struct TrackFile {
    std::string name;
    std::string file;
    TrackWeight weight;
    bool init_file = false;  // keepalived writes the file when it starts.
  };
  struct Tracked {
    std::string name;                   // The name of a TrackFile.
    std::optional<TrackWeight> weight;  // Overrides the TrackFile's weight.
  };
  struct Instance {
    std::string name;
    std::vector<Tracked> tracked;
    std::vector<std::string> addresses;  // The addresses as written, with their prefixes.
    bool nopreempt = false;
    std::string interface;
    std::string source;  // unicast_src_ip
    std::string router_id;
  };

  std::vector<TrackFile> track_files;
  std::vector<Instance> instances;
  std::string startup_script;
  bool includes = false;  // The file includes other files, which are not read.
  // The file uses variables, conditions or sequences, which are not expanded.
  bool has_variables = false;
};

KeepalivedFile read_keepalived_file(std::string_view text);

}  // namespace tandemq::doctor

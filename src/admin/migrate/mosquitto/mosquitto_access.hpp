// Translates the files and plugins of a Mosquitto listener into a password file and an ACL file. If
// a setting is not understood, access is denied. Pure, except for reads through MosquittoTarget;
// used within translate_mosquitto_conf(), on its thread.
#pragma once

#include "admin/migrate/mosquitto/mosquitto_settings.hpp"

#include <map>
#include <string>
#include <string_view>

namespace tandemq {

// Reads Mosquitto's files, and collects the new files and the notes of one translation.
class MosquittoFiles {
 public:
  MosquittoFiles(const MosquittoTarget& target, MosquittoConf& conf)
      : target_(target), conf_(conf) {}

  // Adds a copy of a Mosquitto file, and returns the copy's path. Returns `path` itself if the
  // target has no place for new files. Fails if the file cannot be read.
  Result<std::string> copy(const std::string& path, std::string_view suffix, bool is_secret);
  // Adds a new file with this text, and returns its path. An identical call returns the same path.
  std::string add(std::string text, std::string_view suffix, const std::string& from,
                  bool is_secret);
  // Returns the file's content, or an empty string if MosquittoTarget::read is null.
  Result<std::string> read(const std::string& path);
  // Returns the content of a new file, or an empty string if no new file has this path.
  [[nodiscard]] std::string text_of(const std::string& path) const;
  void note(MosquittoNote::Kind kind, std::string text) {
    conf_.notes.push_back({kind, std::move(text)});
  }

 private:
  const MosquittoTarget& target_;
  MosquittoConf& conf_;
  std::map<std::string, std::string> paths_;  // The new paths, by origin, suffix and content.
};

struct MosquittoAccess {
  bool anonymous = false;
  std::string password_file;  // The path of the password file; empty: none.
  std::string acl_file;       // The path of the ACL file; empty: all access is allowed.
  std::string error;          // The reason why the listener must be left out; empty: none.
};

MosquittoAccess translate_access(const MosquittoSettings& settings,
                                 const MosquittoListener& listener, MosquittoFiles& files);

}  // namespace tandemq

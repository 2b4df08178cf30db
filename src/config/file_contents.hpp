// FileContents maps paths to contents that override the files on disk. The loaders of users, rules
// and certificates read through it, so that the replicated configuration can replace this node's
// copies. A plain value; any thread.
#pragma once

#include "base/result.hpp"
#include "config/text_files.hpp"

#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace tandemq {

// The prefix of the path of a file that exists only in the log, because this node names no copy.
inline constexpr std::string_view kLogPath = "log:";

class FileContents {
 public:
  void put(const std::string& path, std::shared_ptr<const std::string> content) {
    by_path_.insert_or_assign(path, std::move(content));
  }
  // Returns the content given to put(), or else the result of read_service_file().
  [[nodiscard]] Result<std::string> read(const std::string& path,
                                         const ServiceUser& user = {}) const;
  // Returns the same as read(), without a copy of the content.
  [[nodiscard]] Result<std::shared_ptr<const std::string>> share(const std::string& path) const;

 private:
  std::map<std::string, std::shared_ptr<const std::string>> by_path_;
};

}  // namespace tandemq

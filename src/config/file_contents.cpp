#include "config/file_contents.hpp"

#include "config/text_files.hpp"

namespace tandemq {

Result<std::string> FileContents::read(const std::string& path) const {
  const auto found = by_path_.find(path);
  return found == by_path_.end() ? read_service_file(path) : *found->second;
}

}  // namespace tandemq

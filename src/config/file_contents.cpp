#include "config/file_contents.hpp"

namespace tandemq {

Result<std::string> FileContents::read(const std::string& path, const ServiceUser& user) const {
  const auto found = by_path_.find(path);
  return found == by_path_.end() ? read_service_file(path, user) : *found->second;
}

}  // namespace tandemq

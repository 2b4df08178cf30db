#include "config/file_contents.hpp"

namespace tandemq {

Result<std::string> FileContents::read(const std::string& path, const ServiceUser& user) const {
  const auto found = by_path_.find(path);
  return found == by_path_.end() ? read_service_file(path, user) : *found->second;
}

Result<std::shared_ptr<const std::string>> FileContents::share(const std::string& path) const {
  if (const auto found = by_path_.find(path); found != by_path_.end()) return found->second;
  return read_service_file(path).map(
      [](std::string text) { return std::make_shared<const std::string>(std::move(text)); });
}

}  // namespace tandemq

#include "admin/handlers/config_edit.hpp"

#include "admin/handlers/ask.hpp"

#include <utility>

namespace tandemq {

Result<ItemContent> ConfigView::item(std::string_view name) const {
  if (history.newest() == nullptr) return failure(kNoConfigVersion);
  const StoredItem* const stored = history.item(name);
  if (stored == nullptr) return ItemContent();
  return history.content(*stored);
}

Result<ConfigView> read_config(const AdminContext& admin) {
  return ask_core(admin.io, [&admin] { return admin.node.config_sources(); })
      .map([](ConfigSources sources) {
        return ConfigView{std::move(sources.active), std::move(sources.own),
                          ConfigHistory(sources.entries)};
      });
}

Result<std::vector<Json>> edit_config(const AdminContext& admin, const Json& arguments,
                                      ConfigEditor editor) {
  Json options = Json::object();
  for (const char* const name : {"author", "dry_run", "force", "if_version", "user"})
    if (arguments.contains(name)) options[name] = arguments[name];
  return call_config_service(admin, {"config commit", std::move(options), std::move(editor)});
}

Result<std::vector<Json>> call_config_service(const AdminContext& admin, ConfigCall call) {
  // Shared, so that the core thread does not copy a large file.
  const auto run = [&admin, shared = std::make_shared<ConfigCall>(std::move(call))](auto reply) {
    admin.node.configure(std::move(*shared), reply);
  };
  return ask_core_later<std::vector<Json>>(admin.io, run, kConfigTimeout);
}

}  // namespace tandemq

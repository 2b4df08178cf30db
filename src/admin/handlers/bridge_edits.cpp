#include "admin/handlers/bridge_edits.hpp"

#include "admin/handlers/ask.hpp"
#include "admin/handlers/handlers.hpp"
#include "bridge/bridge_text.hpp"
#include "settings/managed_items.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

constexpr const char* kNoBridgeText = "The settings are missing: give --file or --text.";

struct StoredBridges {
  std::string text;
  std::vector<BridgeSettings> bridges;  // Empty if this version of tandemq cannot parse the text.
};

// Returns the settings of all bridges in the State, in the format of the item.
std::string active_bridges_text(Primary& primary, Instant) {
  std::string text;
  for (const auto& entry : primary.broker().state().bridges()) text += entry.second.settings;
  return text;
}

// `active` stands in for an item that the version lacks; see LocalCopies::review().
Result<StoredBridges> stored_bridges(const ConfigView& view, const std::string& active = {}) {
  return view.item(kBridgesItem).map([&](const ItemContent& content) {
    StoredBridges stored{content ? *content : "", {}};
    if (view.history.item(kBridgesItem) == nullptr) stored.text = active;
    if (auto parsed = parse_bridges(stored.text, "", view.active.cluster_id))
      stored.bridges = std::move(*parsed);
    return stored;
  });
}

// Returns the new text of the item.
using BridgesEditor = std::function<Result<std::string>(const ConfigView&, const StoredBridges&)>;

Result<std::vector<Json>> edit_bridges(const AdminContext& admin, const Json& arguments,
                                       BridgesEditor editor) {
  const auto active = ask(admin.runner, active_bridges_text);
  if (!active) return tl::unexpected(active.error());
  const auto edit = [rewrite = std::move(editor),
                     running = *active](const ConfigView& view) -> Result<ConfigEdits> {
    if (const std::string note = owner_note(*view.own, kBridgesItem); !note.empty())
      return failure(note);
    const auto stored = stored_bridges(view, running);
    if (!stored) return tl::unexpected(stored.error());
    return rewrite(view, *stored).map([](std::string text) {
      return ConfigEdits{{{std::string(kBridgesItem), make_content(std::move(text))}}};
    });
  };
  return edit_config(admin, arguments, edit);
}

}  // namespace

Result<BridgeSettings> bridge_draft_of(const ConfigView& view, const Json& arguments) {
  if (!arguments.contains("text")) return failure(kNoBridgeText);
  return stored_bridges(view).and_then([&](const StoredBridges& stored) {
    return parse_bridge_draft(text_of(arguments, "text"), view.active.cluster_id, stored.bridges);
  });
}

Result<RowSource> apply_bridges(const AdminContext& admin, const Json& arguments) {
  if (!arguments.contains("text"))
    return failure("'config apply --bridges' needs the text of the file.");
  const auto edit = [arguments](const ConfigView& view, const StoredBridges& stored) {
    return with_stored_secrets(text_of(arguments, "text"), text_of(arguments, "file"),
                               view.active.cluster_id, stored.bridges);
  };
  return edit_bridges(admin, arguments, edit).map(single_page);
}

Result<RowSource> set_bridge(const AdminContext& admin, const Json& arguments) {
  const auto edit = [arguments](const ConfigView& view,
                                const StoredBridges& stored) -> Result<std::string> {
    const auto draft = bridge_draft_of(view, arguments);
    if (!draft) return tl::unexpected(draft.error());
    const auto old = std::ranges::find(stored.bridges, draft->name, &BridgeSettings::name);
    if (old != stored.bridges.end() && arguments.value("create", false))
      return failure("A bridge with the name '{}' exists already.", draft->name);
    if (old != stored.bridges.end() && old->text == draft->text) return stored.text;
    return with_bridge(stored.text, draft->name, draft->text);
  };
  return edit_bridges(admin, arguments, edit).map(single_page);
}

Result<void> remove_bridge_settings(const AdminContext& admin, const std::string& name,
                                    const Json& arguments) {
  const auto edit = [name](const ConfigView&, const StoredBridges& stored) {
    return Result<std::string>(with_bridge(stored.text, name, ""));
  };
  return edit_bridges(admin, arguments, edit).map([](const std::vector<Json>&) {});
}

}  // namespace tandemq

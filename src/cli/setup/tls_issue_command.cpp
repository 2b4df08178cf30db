// `tandemqctl tls issue` signs the server certificate again with the CA of the pair.
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "cli/config_pull.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/settings_source.hpp"
#include "cli/setup/pair_certificate.hpp"
#include "config/admin_address.hpp"
#include "config/text_files.hpp"
#include "os/path_owner.hpp"

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

struct Reissue {
  std::string path;
  UnixUser user;  // The directory's owner, with whose rights root reads and writes the file.
  std::string before;
  std::string after;
  std::vector<std::string> names;
};

Result<CertificatePair> read_pair_ca(const std::string& directory) {
  auto certificate = read_text_file(directory + "/ca.crt");
  auto key = read_text_file(directory + "/ca.key");
  if (certificate && key) return CertificatePair{std::move(*certificate), std::move(*key)};
  return failure((certificate ? key : certificate).error().text +
                 ". Run this command as root on a node that 'pair create' or 'pair join' has set "
                 "up. A follower does not have the key of the CA.");
}

std::vector<std::string> requested_names(const Json& arguments) {
  if (!arguments.contains("name")) return {};
  const std::string list = text_of(arguments, "name");
  const auto names = split(list, ',');
  return std::vector<std::string>(names.begin(), names.end());
}

// Returns the new content of each certificate file of a listener that the CA has signed.
Result<std::vector<Reissue>> plan_reissues(const Json& arguments) {
  const std::string file = arguments.value("config", std::string(kConfigFile));
  const auto config = valid_config(load_config(file, {}));
  if (!config) return tl::unexpected(config.error());
  const std::string directory = parent_directory(file) + "/pair";
  const auto ca = read_pair_ca(directory);
  if (!ca) return tl::unexpected(ca.error());
  std::set<std::string> paths;
  for (const ListenerConfig& listener : tls_listeners(*config))
    if (!listener.tls->cert.empty()) paths.insert(listener.tls->cert);
  std::vector<Reissue> all;
  for (const std::string& path : paths) {
    const UnixUser user = owner_of(parent_directory(path));
    const ActingAs acting(user);
    auto before = read_text_file(path);
    if (!before) return tl::unexpected(before.error());
    auto names = issued_names(ca->certificate, *before);
    if (!names) {
      print_note(fmt::format("'{}' stays unchanged: {}.", path, names.error().text));
      continue;
    }
    if (arguments.value("only", false)) names->clear();
    for (std::string& name : requested_names(arguments)) names->push_back(std::move(name));
    auto after = reissue_certificate(*ca, *before, *names);
    if (!after) return tl::unexpected(after.error());
    all.push_back({path, user, std::move(*before), std::move(*after), canonical_names(*names)});
  }
  if (all.empty())
    return failure(
        "No listener has a certificate of the CA in {}. Ask the CA that has signed your "
        "certificate for a new one.",
        directory);
  return all;
}

Result<void> write_certificate(const Reissue& one, const std::string& content) {
  const ActingAs acting(one.user);
  return replace_broker_file(one.path, content, one.path);
}

// Writes the files and has the broker reload them. After a failure the old files are restored.
Result<void> apply_reissues(const AdminClient& client, const std::vector<Reissue>& all) {
  Result<void> done;
  std::size_t written = 0;
  while (written < all.size() && (done = write_certificate(all[written], all[written].after)))
    ++written;
  if (done) {
    const auto reloaded = client.ask_rows("config reload");
    if (reloaded) {
      // The reload also applies other edits that were waiting.
      for (const Json& row : *reloaded) print_note(text_of(row, "change"));
      return {};
    }
    done = failure("The reload has failed: " + reloaded.error().text);
  }
  for (std::size_t i = 0; i < written; ++i)
    if (const auto restored = write_certificate(all[i], all[i].before); !restored)
      return failure("{}\nThe old certificate is not restored: {}", done.error().text,
                     restored.error().text);
  return failure(done.error().text + "\nThe certificate files are unchanged.");
}

}  // namespace

int run_tls_issue(const AdminClient& client, const Request& request) {
  if (request.arguments.contains("only") && !request.arguments.contains("name"))
    return print_usage_error("--only needs at least one --name.");
  pull_after_change(client);  // The other node may have changed the certificate.
  const auto all = plan_reissues(request.arguments);
  if (!all) return print_error(all.error());
  if (const auto applied = apply_reissues(client, *all); !applied)
    return print_error(applied.error());
  std::vector<Json> rows;
  for (const Reissue& one : *all) rows.push_back({{"certificate", one.path}, {"names", one.names}});
  return print_rows(request, rows);
}

}  // namespace tandemq

// NodeSettings: the configuration in force, with the users and rules of the files that it names.
// Read at the start and on reload, by a primary and by a standby; a change of the role keeps them.
// Settings that both nodes need, and that are not in the log, are compared by digests, which the
// nodes exchange as Readiness. Owned by main; core thread.
#pragma once

#include "access/access.hpp"
#include "base/result.hpp"
#include "bridge/bridge_settings.hpp"
#include "config/config.hpp"
#include "config/file_contents.hpp"
#include "replication/protocol.hpp"

#include <memory>
#include <string>
#include <vector>

namespace tandemq {

struct NodeSettings {
  Config config;
  std::shared_ptr<const Access> access;
  std::vector<BridgeSettings> bridges;  // Of bridge.file. Those in force are in the State.
  // The secrets of the link to the peer, see read_secrets(). On a follower these are the follower
  // keys. This and the next members are empty without a peer.
  std::vector<std::string> secrets;
  Readiness::Digests digests;                // Keyed with `secrets`.
  std::vector<std::string> follower_keys{};  // See load_follower_keys().
};

// The error names the file and what is wrong with it.
Result<NodeSettings> load_settings(const Config& config, const FileContents& files = {});
void renew_digests(NodeSettings& settings, const FileContents& files);  // After a change.

// The keys whose values differ. A key that only one of the nodes knows is not compared, and nothing
// but the secret if that differs: the digests depend on it.
std::vector<std::string> differing_settings(const Readiness::Digests& ours,
                                            const Readiness::Digests& theirs);

}  // namespace tandemq

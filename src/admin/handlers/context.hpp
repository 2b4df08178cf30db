// AdminContext: the parts of a node that the handlers of commands work with. Handlers run on the
// threads of the servers, so they use a part within a question to the core thread (ask.hpp), unless
// its comment here allows any thread. Owned by AdminService, and outlives all handlers and streams.
#pragma once

#include "admin/console_service.hpp"
#include "admin/handlers/admin_streams.hpp"
#include "admin/handlers/config_edit.hpp"
#include "admin/monitoring/metrics.hpp"
#include "base/json.hpp"
#include "base/result.hpp"
#include "config/config.hpp"
#include "server/alert/alert_service.hpp"
#include "server/core/archiver.hpp"
#include "server/core/clock.hpp"
#include "server/core/data.hpp"
#include "server/core/log.hpp"
#include "server/core/runner.hpp"
#include "server/net/bridges.hpp"
#include "server/net/tls/certificates.hpp"
#include "server/pair/node_status.hpp"
#include "server/pair/pair_service.hpp"
#include "storage/timeline/service.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

namespace tandemq {

class DivergedService;

// Methods of Node, which is in a higher layer and cannot be included.
struct NodeMethods {
  template <class Value>
  using Done = std::function<void(Result<Value>)>;

  std::function<NodeStatus()> status;
  std::function<CoreStats()> stats;
  std::function<bool()> is_stopping;
  std::function<void(bool force, Done<std::vector<std::string>>)> reload;
  std::function<void(ConfigCall, Done<std::vector<Json>>)> configure;
  std::function<ConfigSources()> config_sources;
  std::function<void()> drain_recorder;
};

// The parts that Node owns.
struct AdminParts {
  asio::io_context& io;  // The event loop of the core thread.
  const Clock& clock;    // Any thread.
  const Config& config;
  const Certificates& certificates;
  Data& data;                // Any thread may read from its store.
  const Archiver* archiver;  // Null if the log is not archived. Any thread.
  Runner& runner;
  Bridges& bridges;   // Any thread may call status() and on_pause_changed().
  PairService* pair;  // Null if there is no peer.
  AlertService& alerts;
  timeline::Service& timeline_service;  // Any thread, but see read_timeline().
  std::shared_ptr<Logger> log;          // Any thread.
  NodeMethods node;
};

struct AdminContext : AdminParts {
  AdminStreams& streams;
  ConsoleService& console;
  DivergedService& diverged;
  // Copies of the settings that never change at run time, for any thread.
  std::string data_dir;
  std::string node_id;
};

}  // namespace tandemq

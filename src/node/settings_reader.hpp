// SettingsReader: reads settings and their files again, on a thread of its own: with 100,000 users
// that takes longer than a heartbeat may be late. Owned by node; the core thread.
#pragma once

#include "config/load.hpp"
#include "config/reload.hpp"
#include "pair/node_settings.hpp"

#include <functional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

namespace tandemq {

// Loads the configuration again, as at the start. `pushed`: see load_config(). Any thread.
using Reread = std::function<LoadedConfig(const std::string& pushed)>;

class SettingsReader {
 public:
  struct Settings {
    NodeSettings next;                  // What a running process can take of them is new.
    std::vector<ReloadChange> changes;  // Also those that need a restart.
  };
  // The error says what is wrong with the settings.
  using Done = std::function<void(Result<Settings>&&)>;

  SettingsReader(asio::io_context& core, Reread reread);

  // `done` is called on the core thread, in the order of the calls.
  void read(const Config& running, Done done);
  [[nodiscard]] const Reread& reread() const { return reread_; }

 private:
  asio::io_context& core_;
  const Reread reread_;
  asio::thread_pool thread_{1};  // The last one: it uses what stands above.
};

}  // namespace tandemq

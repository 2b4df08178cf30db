// SettingsReader: reads settings, their files and certificates again, and frees the old ones, on a
// thread of its own: with 100,000 users or a certificate from a CA, each takes longer than a
// heartbeat may be late. Owned by node; the core thread.
#pragma once

#include "config/load.hpp"
#include "config/reload.hpp"
#include "net/certificates.hpp"
#include "pair/node_settings.hpp"

#include <functional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

namespace tandemq {

// Loads the configuration again, as at the start. Any thread.
using Reread = std::function<LoadedConfig()>;

class SettingsReader {
 public:
  struct Settings {
    NodeSettings next;                  // What a running process can take of them is new.
    std::vector<ReloadChange> changes;  // Also those that need a restart.
    Certificates certificates;
  };
  // The error says what is wrong with the files. Swap the new values with the old ones: this thread
  // frees the argument afterwards.
  template <class Value>
  using Done = std::function<void(Result<Value>&)>;

  SettingsReader(asio::io_context& core, Reread reread);

  // `done` is called on the core thread, in the order of the calls.
  void read(const Config& running, const Certificates& certificates, Done<Settings> done);
  void read_certificates(const Config& running, Certificates certificates, Done<Certificates> done);

 private:
  template <class Value, class Read>
  void run(Read read, Done<Value> done);

  asio::io_context& core_;
  const Reread reread_;
  asio::thread_pool thread_{1};  // The last one: it uses what stands above.
};

}  // namespace tandemq

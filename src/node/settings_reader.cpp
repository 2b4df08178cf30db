#include "node/settings_reader.hpp"

#include "config/files.hpp"

#include <memory>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

namespace tandemq {
namespace {

Result<SettingsReader::Settings> read_settings(const Reread& reread, const Config& running,
                                               Certificates certificates) {
  const LoadedConfig loaded = reread();
  if (any_error(loaded.findings)) return failure(report_of(loaded.findings));
  auto settings = load_settings(merged(running, loaded.config));
  if (!settings) return tl::unexpected(std::move(settings.error()));
  if (auto read = certificates.load(settings->config); !read)
    return tl::unexpected(std::move(read.error()));
  return SettingsReader::Settings{std::move(*settings), compare(running, loaded.config),
                                  std::move(certificates)};
}

}  // namespace

SettingsReader::SettingsReader(asio::io_context& core, Reread reread)
    : core_(core), reread_(std::move(reread)) {}

template <class Value, class Read>
void SettingsReader::run(Read read, Done<Value> done) {
  asio::post(thread_, [this, read = std::move(read), done = std::move(done),
                       busy = asio::make_work_guard(core_)]() mutable {
    asio::post(core_, [this, done, value = std::make_unique<Result<Value>>(read())]() mutable {
      done(*value);
      asio::post(thread_, [old = std::move(value)] {});
    });
  });
}

void SettingsReader::read(const Config& running, const Certificates& certificates,
                          Done<Settings> done) {
  run([this, running, certificates] { return read_settings(reread_, running, certificates); },
      std::move(done));
}

void SettingsReader::read_certificates(const Config& running, Certificates certificates,
                                       Done<Certificates> done) {
  run(
      [running, certificates = std::move(certificates)]() mutable {
        return certificates.load(running).map([&] { return std::move(certificates); });
      },
      std::move(done));
}

}  // namespace tandemq

#include "server/core/archiver.hpp"

#include <utility>

namespace tandemq {
namespace {

constexpr Seconds kInterval = 1s;
constexpr int kLastSteps = 32;  // Steps in stop(). The rest is copied after the next start.

}  // namespace

Archiver::Archiver(std::string directory, const Store& store, const Position& end,
                   Archive::Callbacks callbacks)
    : archive_(std::move(directory), store, end, std::move(callbacks)) {
  worker_.post([this] { advance(); });
  worker_.start("archive");
}

Archiver::~Archiver() {
  stop();
}

void Archiver::stop() {
  if (!worker_.is_started()) return;
  worker_.stop();
  int steps = 0;
  while (archive_.advance() && ++steps < kLastSteps) continue;
}

void Archiver::advance() {
  if (archive_.advance()) {
    worker_.post([this] { advance(); });
    return;
  }
  timer_.expires_after(kInterval);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) advance();
  });
}

}  // namespace tandemq

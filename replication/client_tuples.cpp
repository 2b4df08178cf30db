#include "replication/client_tuples.hpp"

namespace tandemq {

void ClientTuples::opened(std::uint64_t client, const FourTuple& tuple) {
  if (here_.size() >= kTuplesMax) return;
  here_[client] = tuple;
  if (has_standby_) unsent_.insert(client);
}

void ClientTuples::closed(std::uint64_t client) {
  if (here_.erase(client) == 1 && has_standby_) unsent_.insert(client);
}

void ClientTuples::begin() {
  end();
  has_standby_ = begins_ = true;
  for (const auto& [client, tuple] : here_) unsent_.insert(client);
}

void ClientTuples::end() {
  has_standby_ = begins_ = false;
  unsent_.clear();
}

std::optional<ClientEndpoints> ClientTuples::take_piece() {
  if (unsent_.empty() && !begins_) return std::nullopt;
  ClientEndpoints piece;
  piece.begins = begins_;
  begins_ = false;
  for (std::size_t i = 0; i < kPieceMax && !unsent_.empty(); ++i) {
    const std::uint64_t client = *unsent_.begin();
    unsent_.erase(unsent_.begin());
    if (const auto found = here_.find(client); found != here_.end()) {
      piece.opened.emplace_back(client, found->second);
    } else {
      piece.closed.push_back(client);
    }
  }
  return piece;
}

void ClientMirror::apply(const ClientEndpoints& piece) {
  if (piece.begins) here_.clear();
  for (const std::uint64_t client : piece.closed) here_.erase(client);
  for (const auto& [client, tuple] : piece.opened)
    if (here_.size() < kTuplesMax) here_[client] = tuple;
}

std::vector<FourTuple> ClientMirror::all() const {
  std::vector<FourTuple> all;
  all.reserve(here_.size());
  for (const auto& [client, tuple] : here_) all.push_back(tuple);
  return all;
}

}  // namespace tandemq

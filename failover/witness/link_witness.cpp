#include "failover/witness/link_witness.hpp"

#include "access/digest.hpp"
#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/os/entropy.hpp"
#include "failover/witness/queued_witness.hpp"
#include "replication/peer_link.hpp"

#include <optional>
#include <utility>
#include <variant>

#include <asio/steady_timer.hpp>

namespace tandemq {
namespace {

WitnessRequest request_for(const WitnessJob& job) {
  using Kind = WitnessRequest::Kind;
  if (!job.expected_revision) return {};
  if (job.record) return {Kind::swap, *job.expected_revision, witness_text(*job.record)};
  return {job.removed == WitnessKey::heir ? Kind::remove_heir : Kind::remove_primary,
          *job.expected_revision};
}

class LinkWitness final : public QueuedWitness {
 public:
  LinkWitness(asio::io_context& io, WitnessAddress address, PairSecrets secrets,
              Milliseconds timeout)
      : QueuedWitness(io, timeout),
        address_(std::move(address)),
        secrets_(std::move(secrets)),
        link_timeout_(2 * timeout),
        dialler_(io),
        timer_(io) {}

  [[nodiscard]] std::string warning() const override { return warning_; }

 private:
  void begin() override;
  void open(asio::ip::tcp::socket socket);
  void on_frame(const Frame& frame);
  void on_closed(const std::string& why, bool refused);
  void fail(const std::string& why);
  void end(WitnessOutcome outcome);
  [[nodiscard]] std::string about(const std::string& what) const {
    return fmt::format("The witness at {}: {}", address_.endpoint, what);
  }

  const WitnessAddress address_;
  const PairSecrets secrets_;
  const Milliseconds link_timeout_;  // Longer than a job, whose own deadline comes first.
  std::vector<std::string> link_secrets_;
  PeerDialler dialler_;
  std::unique_ptr<PeerLink> link_;
  asio::steady_timer timer_;
  Entropy entropy_;
  // Exists while job() is in progress. A timer that has expired already cannot be cancelled.
  std::shared_ptr<bool> running_;
  std::size_t refusals_ = 0;  // Selects the secret, so that both are tried in turn.
  std::string warning_;
};

void LinkWitness::begin() {
  if (Clock::now() >= deadline())
    return finish(WitnessUnknown{about("a request has waited too long to be sent")});
  running_ = std::make_shared<bool>();
  timer_.expires_at(deadline());
  timer_.async_wait([this, running = std::weak_ptr(running_)](const asio::error_code&) {
    if (!running.expired()) fail("it does not respond in time");
  });
  // The witness checks the key only for a new link, and must not first refuse it in a failover.
  if (std::vector<std::string> secrets = secrets_(); secrets != link_secrets_) {
    link_secrets_ = std::move(secrets);
    link_.reset();
  }
  if (link_) return link_->send(request_for(job()));
  dialler_.dial(address_.endpoint, link_timeout_, [this](Result<asio::ip::tcp::socket> socket) {
    if (socket) return open(std::move(*socket));
    fail(dialler_.was_refused() ? "the connection is refused. Start tandemq on that machine"
                                : socket.error().text);
  });
}

void LinkWitness::open(asio::ip::tcp::socket socket) {
  const Channel::Identity us{kWitnessCluster, address_.pair,
                             witness_key_of(link_secrets_.at(refusals_ % link_secrets_.size())),
                             entropy_.take_bytes(kNonceBytes)};
  link_ = std::make_unique<PeerLink>(std::move(socket), nullptr, Channel::Side::dialler, us,
                                     link_timeout_);
  link_->start({[this] { link_->send(request_for(job())); },
                [this](Frame&& frame) { on_frame(frame); },
                [this](const std::string& why, bool refused) { on_closed(why, refused); }});
}

void LinkWitness::on_frame(const Frame& frame) {
  const auto* const response = std::get_if<WitnessResponse>(&frame);
  if (response == nullptr || !running_) return fail("it has sent an unexpected frame");
  if (response->kind == WitnessResponse::Kind::failed)
    return end(WitnessUnknown{about(response->text)});
  warning_ = response->text.empty() ? "" : about(response->text);
  WitnessEntry entry{std::nullopt, response->revision};
  if (entry.revision != 0) {
    auto record = parse_witness_record(response->record);
    if (!record) return end(WitnessUnknown{record.error().text, entry.revision});
    entry.record = std::move(*record);
  }
  if (response->kind == WitnessResponse::Kind::conflict) return end(WitnessConflict{entry});
  end(WitnessDone{entry});
}

void LinkWitness::on_closed(const std::string& why, bool refused) {
  if (!refused) return fail(why);
  ++refusals_;
  if (link_->peer() != kWitnessCluster)
    return fail("the program on that port does not respond as a witness of this version");
  fail(
      "it does not accept the key of this pair. If it was reinstalled, or the pair's secret has "
      "changed, run 'tandemqctl pair add witness' again");
}

void LinkWitness::fail(const std::string& why) {
  dialler_.cancel();
  link_.reset();
  if (running_) end(WitnessUnknown{about(why)});
}

void LinkWitness::end(WitnessOutcome outcome) {
  running_.reset();
  timer_.cancel();
  finish(std::move(outcome));
}

}  // namespace

std::string witness_key_of(const std::string& secret) {
  return hmac_sha256(secret, "tandemq witness");
}

std::string witness_key_text(const std::vector<std::string>& secrets) {
  std::string text;
  for (const std::string& secret : secrets) text += encode_base64(witness_key_of(secret)) + "\n";
  return text;
}

std::string witness_key_path(const std::string& keys_dir, const std::string& pair) {
  return fmt::format("{}/{}.key", keys_dir, pair);
}

std::unique_ptr<Witness> make_link_witness(asio::io_context& io, WitnessAddress address,
                                           PairSecrets secrets, Milliseconds timeout) {
  return std::make_unique<LinkWitness>(io, std::move(address), std::move(secrets), timeout);
}

}  // namespace tandemq

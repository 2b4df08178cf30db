#include "failover/witness/etcd_witness.hpp"

#include "base/text.hpp"
#include "config/config.hpp"
#include "config/text_files.hpp"
#include "failover/witness/etcd_gateway.hpp"
#include "outbound/client_tls.hpp"
#include "outbound/http_client.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>

#include <asio/post.hpp>
#include <fmt/core.h>

namespace tandemq {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kWaitingMax = 64;  // The limit of queued requests; a node needs one or two.

struct Job {
  std::optional<std::uint64_t> expected_revision;  // Empty: the job is a read.
  std::optional<WitnessRecord> record;  // The record to write. Empty: delete the key `removed`.
  WitnessKey removed{};
  Witness::Callback callback;
  Clock::time_point deadline;
  std::size_t tried = 0;  // The number of endpoints that have failed.
  bool sent = false;      // The request was sent before, so a swap may already have been applied.
  // The request was retried because the endpoint had closed the old connection.
  bool repeated = false;
  bool token_renewed = false;
  std::string failures;  // The errors of the endpoints that were tried.
};

// Runs one job at a time. The first of jobs_ is in progress.
class EtcdQueue : public std::enable_shared_from_this<EtcdQueue> {
 public:
  EtcdQueue(asio::io_context& io, EtcdWitnessConfig config, std::vector<HttpClient> endpoints)
      : io_(io),
        config_(std::move(config)),
        key_(witness_key(config_.cluster)),
        endpoints_(std::move(endpoints)) {}

  void add(Job job);
  void stop();

 private:
  using Reply = tl::expected<HttpResponse, HttpClient::Failure>;

  void begin();
  void try_endpoint();
  void authenticate();
  void on_token(const Reply& reply);
  void send();
  void on_reply(const Reply& reply);
  void post(const HttpRequest& request, const std::string& token,
            void (EtcdQueue::*then)(const Reply&));
  bool repeat(const Reply& reply);
  void refuse(const EtcdRefusal& refusal);
  void finish(WitnessOutcome outcome);
  [[nodiscard]] std::string overdue() const;

  asio::io_context& io_;
  const EtcdWitnessConfig config_;
  const std::string key_;
  std::vector<HttpClient> endpoints_;
  std::size_t current_ = 0;  // The current endpoint, initially the one that responded last.
  std::string token_;        // Empty: none yet, or not needed.
  std::deque<Job> jobs_;
};

void EtcdQueue::add(Job job) {
  job.deadline = Clock::now() + config_.timeout;
  if (jobs_.size() >= kWaitingMax) {
    asio::post(io_, [self = weak_from_this(), callback = std::move(job.callback)] {
      if (!self.expired()) callback(WitnessUnknown{"too many requests wait for etcd"});
    });
    return;
  }
  jobs_.push_back(std::move(job));
  if (jobs_.size() > 1) return;
  asio::post(io_, [self = weak_from_this()] {
    if (const auto queue = self.lock()) queue->begin();
  });
}

// No callback is called from now on.
void EtcdQueue::stop() {
  endpoints_.clear();
  jobs_.clear();
}

void EtcdQueue::begin() {
  if (!jobs_.empty()) try_endpoint();
}

std::string EtcdQueue::overdue() const {
  return fmt::format("no response from etcd within {} ms", config_.timeout.count());
}

void EtcdQueue::try_endpoint() {
  Job& job = jobs_.front();
  const std::string so_far = job.failures.empty() ? "" : fmt::format(" ({})", job.failures);
  if (Clock::now() >= job.deadline) return finish(WitnessUnknown{overdue() + so_far});
  if (job.tried == endpoints_.size())
    return finish(WitnessUnknown{"no endpoint of etcd responds" + so_far});
  if (!config_.user.empty() && token_.empty()) return authenticate();
  send();
}

// The last endpoint to be tried gets all the remaining time.
void EtcdQueue::post(const HttpRequest& request, const std::string& token,
                     void (EtcdQueue::*then)(const Reply&)) {
  const Job& job = jobs_.front();
  const auto own = Clock::now() + config_.endpoint_timeout;
  const bool is_last = job.tried + 1 == endpoints_.size();
  endpoints_[current_].post(request, token, is_last ? job.deadline : std::min(own, job.deadline),
                            [this, then](const Reply& reply) { (this->*then)(reply); });
}

void EtcdQueue::authenticate() {
  post(authenticate_request(config_.user, config_.password), "", &EtcdQueue::on_token);
}

void EtcdQueue::on_token(const Reply& reply) {
  if (repeat(reply)) return;
  if (!reply) return refuse({reply.error().reason});
  auto token = parse_token(*reply);
  if (!token) return refuse({token.error().why});
  token_ = std::move(*token);
  try_endpoint();
}

void EtcdQueue::send() {
  const Job& job = jobs_.front();
  post(!job.expected_revision ? read_request(key_)
       : job.record           ? swap_request(key_, *job.expected_revision, *job.record)
                              : delete_request(key_, *job.expected_revision, job.removed),
       token_, &EtcdQueue::on_reply);
}

void EtcdQueue::on_reply(const Reply& reply) {
  Job& job = jobs_.front();
  const bool first = !std::exchange(job.sent, true);
  if (repeat(reply)) return;
  if (!reply) return refuse({reply.error().reason});
  auto outcome =
      job.expected_revision ? parse_change(*reply, key_, job.record) : parse_read(*reply, key_);
  // A swap that was sent earlier may still be applied, so only a first attempt has failed for sure.
  if (!outcome && outcome.error().full)
    return finish(WitnessUnknown{outcome.error().why, 0, first});
  if (!outcome) return refuse(outcome.error());
  // The stored record is ours, so an earlier attempt was applied and its response was lost.
  const auto* const conflict = std::get_if<WitnessConflict>(&*outcome);
  if (!first && conflict != nullptr && job.record && conflict->entry.record == job.record)
    return finish(WitnessDone{conflict->entry});
  finish(std::move(*outcome));
}

// Retries once if a reused connection was closed: a restarted server may be healthy again.
bool EtcdQueue::repeat(const Reply& reply) {
  Job& job = jobs_.front();
  if (reply || !reply.error().stale_connection || std::exchange(job.repeated, true)) return false;
  try_endpoint();
  return true;
}

void EtcdQueue::refuse(const EtcdRefusal& refusal) {
  Job& job = jobs_.front();
  if (refusal.needs_token && !token_.empty()) {
    token_.clear();
    if (!std::exchange(job.token_renewed, true)) return try_endpoint();
  }
  append_item(job.failures, fmt::format("{}: {}", endpoints_[current_].url().text, refusal.why),
              "; ");
  ++job.tried;
  job.repeated = false;
  current_ = (current_ + 1) % endpoints_.size();
  try_endpoint();
}

void EtcdQueue::finish(WitnessOutcome outcome) {
  const auto self = shared_from_this();  // The callback may destroy the witness.
  const Witness::Callback callback = std::move(jobs_.front().callback);
  jobs_.pop_front();
  const bool more = !jobs_.empty();
  callback(std::move(outcome));
  if (more) begin();
}

class EtcdWitness final : public Witness {
 public:
  explicit EtcdWitness(std::shared_ptr<EtcdQueue> queue) : queue_(std::move(queue)) {}
  ~EtcdWitness() override { queue_->stop(); }
  EtcdWitness(const EtcdWitness&) = delete;
  EtcdWitness& operator=(const EtcdWitness&) = delete;

  void read(Callback callback) override {
    Job job;
    job.callback = std::move(callback);
    queue_->add(std::move(job));
  }
  void swap(std::uint64_t expected_revision, const WitnessRecord& record,
            Callback callback) override {
    Job job;
    job.expected_revision = expected_revision;
    job.record = record;
    job.callback = std::move(callback);
    queue_->add(std::move(job));
  }
  void remove_key(std::uint64_t expected_revision, WitnessKey removed, Callback callback) override {
    Job job;
    job.expected_revision = expected_revision;
    job.removed = removed;
    job.callback = std::move(callback);
    queue_->add(std::move(job));
  }

 private:
  std::shared_ptr<EtcdQueue> queue_;
};

}  // namespace

Result<std::unique_ptr<Witness>> make_etcd_witness(asio::io_context& io,
                                                   const EtcdWitnessConfig& config) {
  if (config.urls.empty()) return failure("witness.etcd: at least one URL is needed");
  std::vector<EtcdUrl> urls;
  for (const std::string& text : config.urls) {
    auto url = parse_etcd_url(text);
    if (!url) return tl::unexpected(url.error());
    urls.push_back(std::move(*url));
  }
  std::shared_ptr<asio::ssl::context> tls;
  if (std::any_of(urls.begin(), urls.end(), [](const EtcdUrl& url) { return url.tls; })) {
    auto made = make_client_context({"witness.etcd_", config.ca, config.cert, config.key});
    if (!made) return tl::unexpected(made.error());
    tls = std::move(*made);
  }
  std::vector<HttpClient> endpoints;
  for (EtcdUrl& url : urls) endpoints.emplace_back(io, std::move(url), url.tls ? tls : nullptr);
  return std::make_unique<EtcdWitness>(
      std::make_shared<EtcdQueue>(io, config, std::move(endpoints)));
}

Result<std::unique_ptr<Witness>> make_witness(asio::io_context& io, const Config& config,
                                              Milliseconds timeout) {
  const WitnessConfig& witness = config.witness;
  if (witness.etcd.empty()) return std::unique_ptr<Witness>();
  EtcdWitnessConfig etcd;
  etcd.timeout = timeout;
  etcd.urls = witness.etcd;
  etcd.cluster = config.cluster_id;
  etcd.user = witness.etcd_user;
  etcd.ca = witness.etcd_ca;
  etcd.cert = witness.etcd_cert;
  etcd.key = witness.etcd_key;
  if (!witness.etcd_password_file.empty()) {
    auto password = read_first_line(witness.etcd_password_file);
    if (!password) return failure("witness.etcd_password_file: " + password.error().text);
    etcd.password = std::move(*password);
  }
  return make_etcd_witness(io, etcd);
}

}  // namespace tandemq

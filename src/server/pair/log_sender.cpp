#include "server/pair/log_sender.hpp"

#include "base/fmt.hpp"
#include "base/os/thread_name.hpp"
#include "broker/telemetry/roster.hpp"
#include "server/pair/lost_tail.hpp"
#include "server/pair/pair_service.hpp"

#include <utility>

#include <asio/post.hpp>

namespace tandemq {
namespace {

// Limits how long a record waits behind shared logins and notes.
constexpr std::size_t kUnsentBytesMax = 256U << 10U;
constexpr std::size_t kLoginsPerFrame = 4'096;
constexpr std::size_t kNoteBytesPerFrame = 64U << 10U;
constexpr Milliseconds kNotesInterval = 1s;

}  // namespace

LogSender::LogSender(const NodeParts& node, failover::PairController& controller, PairService& pair,
                     Feed& feed, Shared shared_state)
    : node_(node),
      controller_(controller),
      pair_(pair),
      feed_(feed),
      clients_(pair.clients()),
      logins_(shared_state.logins),
      notes_(shared_state.notes),
      log_(node.log),
      source_(*node.data.store),
      reader_(1, [] { name_thread("feed-reader"); }) {}

LogSender::~LogSender() {
  drop_link();
  if (query_link_) query_link_->close();
}

void LogSender::attach_link(PeerConnector::Link link, Hello&& hello) {
  drop_link();
  link_ = std::move(link);
  clients_.begin();
  logins_.begin_sharing();
  logins_unsent_ = true;
  notes_.roster->restart(Roster::Copy::peer);
  notes_.problems.share_all();
  node_.timeline_service.begin_link();
  peer_ = link_->peer();
  peer_end_ = hello.end;
  pair_.peer_status().resend();
  pair_.forwarded().connect(link_);
  PeerLink::Handlers handlers;
  handlers.opened = [] {};
  handlers.frame = [this](Frame&& frame) {
    node_.runner.begin_step();
    if (const auto* readiness = std::get_if<Readiness>(&frame))
      feed_.set_standby_leaves(readiness->blocker.kind == Blocker::Kind::leaving);
    if (pair_.peer_status().on_frame(frame, peer_, node_.clock.now()) ||
        pair_.bridge_probe().on_frame(frame) || pair_.forwarded().on_frame(frame))
      return;
    node_.runner.run(
        [this, &frame](Primary&, Instant now) { feed_.receive(std::move(frame), now); });
  };
  handlers.closed = [this](const std::string& reason, bool) {
    if (feed_.standby_leaves()) {
      log_->info("replication: {} has shut down", peer_);
    } else if (feed_.switchover_phase() != Switchover::Phase::accepted) {
      log_->warn("replication: the link to the standby {} has ended: {}", peer_, reason);
    }
    link_.reset();
    clients_.end();
    logins_.end_sharing();
    node_.runner.run([this](Primary&, Instant now) { feed_.disconnected(now); });
    pair_.links().dial_now();
  };
  link_->set_handlers(std::move(handlers));
  log_->info("replication: {} has connected from {}, its log ends at {}", peer_, link_->address(),
             hello.end.lsn);
  node_.runner.run([this, &hello](Primary&, Instant now) {
    feed_.connected(hello, node_.data.store->first_lsn(), now);
  });
}

void LogSender::drop_link() {
  if (const PeerConnector::Link link = std::exchange(link_, nullptr)) link->close();
  clients_.end();
  logins_.end_sharing();
}

void LogSender::replicate(Instant now) {
  apply_quorum_change(now);
  const Switchover::Phase phase = feed_.switchover_phase();
  if (phase == Switchover::Phase::drained || phase != switchover_phase_) poll_later();
  switchover_phase_ = phase;
  if (feed_.switchover().take_request())
    asio::post(node_.io, [&pair = pair_] { pair.switchover().on_standby_request(); });
  send(feed_.take_frames());
  if (link_ && link_->is_open()) {
    send(pair_.peer_status().frames_to_send(now));
    send(pair_.bridge_probe().frames_to_send(false));
    if (notes_.roster->has_changes(Roster::Copy::peer) && link_ &&
        link_->unsent_bytes() < kUnsentBytesMax)
      send({Report{Report::Kind::roster, notes_.roster->take_changes(Roster::Copy::peer)}});
  }
  clients_.send_changes(link_.get());
  share_logins();
  share_notes(now);
  for (FeedRequest& request : feed_.take_requests()) start_read(std::move(request));
  for (const std::string& alarm : feed_.take_alarms()) log_->error("replication: {}", alarm);
  if (const auto reason = feed_.take_hang_up()) {
    log_->warn("replication: the link to the standby {} is closed: {}", peer_, *reason);
    drop_link();
  }
  if (feed_.superseded_by())
    report_superseded(fmt::format("the node {} has seen a newer term", peer_));
}

void LogSender::poll_later() {
  asio::post(node_.io, [&pair = pair_] { pair.poll(); });
}

void LogSender::report_superseded(const std::string& reason) {
  if (std::exchange(superseded_reported_, true)) return;
  controller_.on_superseded(reason);
  pair_.schedule_actions();
}

void LogSender::apply_quorum_change(Instant now) {
  const QuorumChange change = feed_.quorum().wanted_change();
  if (change == QuorumChange::none) return;
  const auto granted = controller_.record_quorum_change(change);
  if (!granted) {
    if (std::exchange(last_error_, granted.error().text) != granted.error().text)
      log_->error("replication: acknowledgements are held: {}", last_error_);
    return;
  }
  if (!*granted) return poll_later();
  last_error_.clear();
  feed_.confirm_change(now);
  if (change == QuorumChange::alone) {
    log_->warn("replication: this node continues alone; each commit waits for its own disk");
    node_.disk.run([directory = node_.config().data_dir, term = node_.file.state().term_seen,
                    ids = feed_.next_message_ids(), log = log_] {
      if (const auto noted = note_alone(directory, term, ids); !noted)
        log->warn("replication: {}", noted.error().text);
    });
  } else {
    log_->info("replication: {} is in sync", peer_);
  }
}

void LogSender::send(std::vector<Frame>&& frames) {
  if (link_ && link_->is_open()) link_->send_now(frames);
}

void LogSender::share_logins() {
  if (!link_ || !link_->is_open()) return;
  while (link_->unsent_bytes() < kUnsentBytesMax) {
    KnownLogins logins{std::exchange(logins_unsent_, false), "",
                       logins_.take_unshared(kLoginsPerFrame)};
    if (logins.begins) logins.salt = logins_.salt();
    if (!logins.begins && logins.digests.empty()) return;
    link_->send(logins);
  }
}

void LogSender::share_notes(Instant now) {
  if (!link_ || !link_->is_open()) return;
  if (now - notes_at_ < kNotesInterval || link_->unsent_bytes() > kUnsentBytesMax) return;
  notes_at_ = now;
  std::string problems = notes_.problems.take_unshared(kNoteBytesPerFrame);
  if (!problems.empty()) link_->send(Report{Report::Kind::problems, std::move(problems)});
}

void LogSender::query_peer(const PeerConnector::Link& link, Hello&& hello) {
  if (query_link_) query_link_->close();
  query_link_ = link;
  PeerLink::Handlers handlers;
  handlers.opened = [] {};
  handlers.frame = [this](Frame&& frame) {
    const PeerConnector::Link one = std::exchange(query_link_, nullptr);
    one->close();
    const auto* refused = std::get_if<Refused>(&frame);
    if (refused == nullptr) return;
    peer_ = one->peer();
    peer_end_ = refused->end;
    pair_.sites().on_other_primary(peer_);
    if (refused->why == Refused::Why::superseded)
      report_superseded(fmt::format("the node {} is the primary in a newer term", peer_));
    if (refused->why != Refused::Why::outranked) return;
    controller_.yield();
    pair_.schedule_actions();
  };
  handlers.closed = [this](const std::string&, bool) { query_link_.reset(); };
  query_link_->set_handlers(std::move(handlers));
  query_link_->send(std::move(hello));
}

void LogSender::start_read(FeedRequest request) {
  const auto job = [this, request = std::move(request)] {
    auto response = source_.read(request);
    if (!response) return;
    const auto shared = std::make_shared<FeedResponse>(std::move(*response));
    node_.runner.post(
        [this, shared](Primary&, Instant now) { feed_.on_response(std::move(*shared), now); });
  };
  if (!reader_.run(job)) job();  // No thread can be started, so the core thread has to wait.
}

}  // namespace tandemq

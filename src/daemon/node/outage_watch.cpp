#include "daemon/node/outage_watch.hpp"

#include "base/fmt.hpp"
#include "base/format.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace tandemq {
namespace {

constexpr Milliseconds kFarewellMax = 10s;  // A later frame comes from another run of the primary.

struct CauseWords {
  const char* code;
  const char* text;
};
constexpr std::array<CauseWords, static_cast<std::size_t>(OutageCause::count)> kCauseWords = {{
    {"unknown", "the primary was lost"},
    {"silence", "the primary fell silent, so it lost power or its network, or it hung"},
    {"closed", "the primary's connection to the standby ended without notice"},
    {"crash", "the broker process crashed or was killed"},
    {"reboot", "the machine lost power or was reset"},
    {"hang", "the broker hung, or its machine was paused"},
    {"step_down", "the primary gave up its role"},
    {"stop", "the broker was shut down"},
    {"network", "the primary lost its network or the virtual IP address, and handed over"},
    {"disk", "the primary's disk was full or had failed, so it handed over"},
    {"switchover", "a planned switchover"},
}};

std::string outage_length(Milliseconds length) {
  if (length >= 1min) return format_duration(length);
  return fmt::format("{:.{}f} s", to_seconds(length), length < 10s ? 2 : 1);
}

}  // namespace

OutageWatch::OutageWatch(ServiceMark mark, OutageCause exit) : mark_(mark) {
  if (mark_.at.ms == 0 || mark_.cause != OutageCause::unknown) return;
  has_rebooted_ = exit == OutageCause::reboot;
  if (mark_.is_own) mark_.cause = exit;
  mark_.at += kTick / 2;  // The process has ended between two ticks.
}

void OutageWatch::tick(Instant now) {
  const Instant before = std::exchange(ticked_at_, now);
  if (now - before >= kHangMin) note_hang(before + kTick / 2, now);
  if (phase_ == Phase::follows) return;
  if (phase_ == Phase::resumes) resume(now);
  if (phase_ == Phase::resumes) return;
  mark_ = {now, OutageCause::unknown, true};
  roster_.note_served(now);
  roster_.hold_from(now + kHangMin);
  call_clients(now);
}

void OutageWatch::note_hang(Instant since, Instant now) {
  entries_.push_back(
      {.at = since,
       .kind = timeline::Kind::role,
       .code = "frozen",
       .text = fmt::format("Hung or was paused for {}.", outage_length(now - since))});
  if (phase_ == Phase::follows) return;
  if (phase_ == Phase::resumes) end_outage(ready_at_);
  mark_ = {since, OutageCause::hang, true};
  lead_ = {.term = lead_.term, .has_peer = lead_.has_peer, .node = lead_.node};
  phase_ = Phase::resumes;
  ready_at_ = now;
  has_hung_ = knows_clients_ = true;
  roster_.call_roll(false);
  roster_.note_served(since);
  roster_.hold_from(now);
}

void OutageWatch::hear_primary(Instant at, OutageCause loss) {
  if (at.ms == 0 || phase_ != Phase::follows) return;
  // A primary of an earlier version sends neither its roster nor a farewell.
  if (roster_.farewell() != Roster::Farewell::none && at > roster_at_ + kFarewellMax)
    has_fresh_roster_ = false;
  if (!has_fresh_roster_ && roster_.is_known()) roster_.clear(false);
  if (!has_fresh_roster_) loss = std::min(loss, OutageCause::closed);
  if (roster_.farewell() == Roster::Farewell::stops) loss = OutageCause::stop;
  if (roster_.farewell() == Roster::Farewell::steps_down) loss = OutageCause::step_down;
  const bool is_same_loss = std::exchange(heard_at_, at) == at;
  // A primary that has said farewell serves nobody, although it may still send frames.
  if (roster_.farewell() != Roster::Farewell::none) at = std::min(at, roster_at_);
  mark_ = {at, is_same_loss ? std::max(loss, mark_.cause) : loss, false};
  has_restarted_ = has_rebooted_ = false;
}

void OutageWatch::apply_roster(ByteView changes, Instant now) {
  if (phase_ != Phase::follows) return;
  roster_.apply(changes);
  roster_at_ = now;
  has_fresh_roster_ = true;
}

void OutageWatch::forget_service() {
  mark_ = {};
  has_rebooted_ = false;
  if (roster_.is_known()) roster_.clear(false);
}

void OutageWatch::begin_lead(const Lead& lead, Instant now) {
  lead_ = lead;
  ticked_at_ = ready_at_ = now;
  has_hung_ = has_fresh_roster_ = false;
  knows_clients_ = roster_.is_known();
  if (!knows_clients_) roster_.clear(true);
  roster_.call_roll(true);
  roster_.note_served(now);
  roster_.hold_from(Instant::never());
  phase_ = mark_.at.ms == 0 ? Phase::serves : Phase::resumes;
  if (phase_ == Phase::serves) has_restarted_ = false;
  if (phase_ == Phase::resumes && lead.offer != OutageCause::unknown)
    mark_ = {mark_.at - lead.noticed_after, lead.offer, false};
}

void OutageWatch::note_unreachable(Instant now) {
  if (phase_ == Phase::resumes && !has_hung_) ready_at_ = now;
}

// The first client shows that the network leads to this node. But if no client was waiting, its
// arrival says nothing about the outage.
void OutageWatch::resume(Instant now) {
  const Roster::Count& count = roster_.count();
  const bool is_awaited = count.before > 0 || !knows_clients_;
  const Instant limit = ready_at_ + (has_hung_    ? kHangSettles
                                     : is_awaited ? kFirstClientWait
                                                  : 2 * kTick);
  if (!has_hung_ && count.first_accepted_at <= limit) return end_outage(count.first_accepted_at);
  if (now >= limit) end_outage(ready_at_);
}

void OutageWatch::end_outage(Instant at) {
  using enum OutageCause;
  const OutageCause cause = mark_.cause;
  const bool was_blind = has_restarted_ && !mark_.is_own;
  const bool may_have_served =
      lead_.is_unproven && (has_restarted_ || mark_.is_own || cause <= closed);
  const std::string accuracy = at + kTick < mark_.at                           ? "at least"
                               : was_blind || may_have_served || has_rebooted_ ? "at most"
                               : cause == disk                                 ? "at least"
                               : cause == network || cause == hang             ? "about"
                                                                               : "measured";
  const Instant began_at = std::min(mark_.at, at);  // The clock may have been set back.
  const Milliseconds length = at - began_at;
  const std::string lasted = (accuracy == "measured" ? "" : accuracy + " ") + outage_length(length);
  last_ = Outage{began_at, length, "no service for " + lasted};
  before_ = roster_.count().before;
  awaited_ = roster_.count().awaited;
  given_up_ = 0;

  const CauseWords& words = kCauseWords[static_cast<std::size_t>(cause)];
  const std::string peer =
      lead_.peer.empty() ? "the peer of node " + lead_.node : "node " + lead_.peer;
  const std::string place = !lead_.has_peer || cause == switchover ? ""
                            : mark_.is_own                         ? "on node " + lead_.node + ", "
                                                                   : "on " + peer + ", ";
  const std::string text = fmt::format(
      "No service for {}: {}{}{}.{} Clients connected before: {}.", lasted, place, words.text,
      was_blind                        ? ", and the standby was down too"
      : mark_.is_own && lead_.has_peer ? "; the other node was down too, or could not take over"
                                       : "",
      lead_.has_peer && !mark_.is_own ? " Node " + lead_.node + " took over." : "",
      knows_clients_ ? format_count(before_) : "not known");
  Json fields{{"downtime_ms", length.count()}, {"accuracy", accuracy}};
  if (knows_clients_) fields["clients_before"] = before_;
  add(began_at, words.code, text, std::move(fields));
  // A takeover by a running standby has the alert `failover`.
  const bool has_failed = cause <= reboot;
  if ((has_restarted_ || mark_.is_own) && (has_failed || length >= kAlertMin)) alert_ = text;
  has_restarted_ = has_rebooted_ = false;
  phase_ = before_ > 0 ? Phase::awaits_clients : Phase::serves;
}

void OutageWatch::call_clients(Instant now) {
  const Instant began_at = last_ ? last_->at : ready_at_;
  for (std::string& id : roster_.sweep(now - ready_at_ >= kReturnWait, now)) {
    ++given_up_;
    entries_.push_back(
        {.at = began_at,
         .kind = timeline::Kind::missing,
         .subject = std::move(id),
         .text = fmt::format("Was connected until this outage, and was not back {} after its end.",
                             format_duration(kReturnWait))});
  }
  awaited_ = roster_.count().awaited;
  if (phase_ == Phase::awaits_clients && awaited_ == 0) {
    phase_ = Phase::serves;
    const char* const origin = given_up_ == 0 ? " from an earlier outage" : "";
    const std::string missing = problem();
    report_clients(given_up_ == 0 ? "clients_back" : "clients_missing",
                   missing.empty() ? "" : fmt::format(" Still missing{}: {}.", origin, missing),
                   now);
  }
}

void OutageWatch::report_clients(const char* code, const std::string& remark, Instant now) {
  const Instant back_at = std::max(roster_.count().last_return_at, last_->at + last_->length);
  Json fields{{"clients_before", before_}, {"clients_back", clients_back()}};
  std::string text =
      fmt::format("Clients back: {} of {}", format_count(clients_back()), format_count(before_));
  if (clients_back() > 0) {
    fields["clients_back_ms"] = (back_at - last_->at).count();
    text +=
        fmt::format(", within {} of the start of the outage", outage_length(back_at - last_->at));
  }
  add(now, code, text + "." + remark, std::move(fields));
}

void OutageWatch::note_set_aside(std::uint64_t messages, Instant now) {
  if (!last_ || messages <= std::exchange(set_aside_, messages)) return;
  add(now, "set_aside",
      fmt::format("Set aside, and not delivered: {}. See 'tandemqctl diverged list'.",
                  plural(messages, "acknowledged message")),
      Json{{"set_aside", messages}});
}

void OutageWatch::end_lead(OutageCause cause, Instant now) {
  if (phase_ == Phase::follows) return;
  tick(now);
  // A primary that is deposed on waking has not served since its pause began.
  const bool is_deposed = phase_ == Phase::resumes && has_hung_ && cause == OutageCause::step_down;
  if (!is_deposed) {
    if (phase_ == Phase::resumes) end_outage(ready_at_);
    if (phase_ == Phase::awaits_clients)
      report_clients("clients_awaited", " Then node " + lead_.node + " stopped serving.", now);
    mark_ = {now, cause, true};
  }
  phase_ = Phase::follows;
  roster_.say(cause == OutageCause::stop ? Roster::Farewell::stops : Roster::Farewell::steps_down);
}

void OutageWatch::add(Instant at, const char* code, std::string text, Json fields) {
  fields["term"] = lead_.term;
  entries_.push_back({.at = at,
                      .kind = timeline::Kind::outage,
                      .code = code,
                      .text = std::move(text),
                      .data = json_text(fields)});
}

std::size_t OutageWatch::clients_back() const {
  return before_ - std::min(before_, awaited_ + given_up_);
}

std::optional<OutageWatch::Outage> OutageWatch::last() const {
  std::optional<Outage> outage = last_;
  if (outage && before_ > 0)
    outage->text +=
        fmt::format("; {} of {} back{}", format_count(clients_back()), plural(before_, "client"),
                    awaited_ > 0    ? " so far"
                    : given_up_ > 0 ? " in time"
                                    : "");
  const std::size_t missing = roster_.count().missing;
  if (outage && missing > given_up_)
    outage->text +=
        fmt::format("; {} still missing, counting earlier outages", plural(missing, "client"));
  return outage;
}

std::string OutageWatch::problem() const {
  const std::size_t missing = roster_.count().missing;
  const std::vector<std::string>& named = roster_.examples();
  if (missing == 0) return {};
  if (named.empty()) return plural(missing, "client");
  return fmt::format("{} ({}{})", plural(missing, "client"), join(named),
                     missing > named.size() ? " and others" : "");
}

}  // namespace tandemq

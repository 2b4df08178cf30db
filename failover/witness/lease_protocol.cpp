#include "failover/witness/lease_protocol.hpp"

#include "access/digest.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"
#include "outbound/json_reply.hpp"

namespace tandemq {
namespace {

constexpr std::uint32_t kLeasePutsMax = 5;  // For one job.

// Returns 56 bits of a digest, so that the result is neither 0 nor kNoRevision.
std::uint64_t lease_revision(const std::string& uid, const std::string& writes,
                             const std::string& record) {
  const std::string digest = sha256(fmt::format("{}\n{}\n{}", uid, writes, record));
  return parse_number<std::uint64_t>(encode_hex(digest.substr(0, 7)), 16).value_or(0) + 1;
}

WitnessOutcome lease_failure(std::string why, KubernetesFault fault) {
  WitnessUnknown unknown{std::move(why)};
  unknown.api_fault = fault;
  return unknown;
}

}  // namespace

// A swap usually follows a read of its revision, and then needs only one request.
KubernetesRequest LeaseProtocol::begin(const WitnessJob& job) {
  job_ = job;
  progress_ = {};
  const std::optional<WitnessRecord> record = wanted();
  return exists_ && record ? write(*record) : get();
}

LeaseProtocol::Next LeaseProtocol::on_response(const KubernetesResponse& response) {
  const Phase phase = progress_.phase;
  // The API checks the rights first, so a conflict proves them too.
  if (phase != Phase::get)
    writes_work_ = response.has_value() || response.error().fault == KubernetesFault::conflict;
  if (!response) return on_error(response.error());
  if (phase == Phase::dry_run) return decide();
  const Json before = object_member(lease_, "metadata");
  remember(*response);
  const Json* const managers = find_member(before, "managedFields", Json::value_t::array);
  if (phase == Phase::create && managers != nullptr)
    lease_["metadata"]["managedFields"] = *managers;
  if (phase != Phase::write) return decide();
  if (entry_.record == progress_.written) return WitnessOutcome(WitnessDone{entry_});
  return lease_failure(fmt::format("the Lease {} does not keep the annotation {}: an admission "
                                   "webhook changes it",
                                   name_, kRecordAnnotation),
                       KubernetesFault::other);
}

LeaseProtocol::Next LeaseProtocol::on_error(const KubernetesError& error) {
  const Phase phase = progress_.phase;
  if (phase == Phase::get && error.fault == KubernetesFault::missing) {
    exists_ = false;
    entry_ = {};
    damage_.clear();
    return decide();
  }
  if (phase == Phase::get || error.fault != KubernetesFault::conflict)
    return lease_failure(error.text, error.fault);
  if (phase == Phase::dry_run) return decide();
  progress_.may_be_written = progress_.may_be_written || (phase == Phase::write && error.resent);
  return get();
}

void LeaseProtocol::remember(const Json& lease) {
  lease_ = lease;
  exists_ = true;
  entry_ = {};
  damage_.clear();
  const Json metadata = object_member(lease, "metadata");
  const Json annotations = object_member(metadata, "annotations");
  const std::string text = string_member(annotations, kRecordAnnotation);
  if (text.empty()) return;
  entry_.revision = lease_revision(string_member(metadata, "uid"),
                                   string_member(annotations, kWritesAnnotation), text);
  Result<WitnessRecord> record = parse_witness_record(text);
  if (record) {
    entry_.record = std::move(*record);
  } else {
    damage_ = record.error().text;
  }
}

// Continues the job with the state that one of its own requests has returned.
LeaseProtocol::Next LeaseProtocol::decide() {
  const bool reads = !job_.expected_revision;
  const bool tests = reads ? !writes_work_ : *job_.expected_revision == kNoRevision;
  if (tests && !std::exchange(progress_.has_dry_run, true))
    return put(Phase::dry_run, exists_ ? lease_ : empty_lease());
  if (const std::optional<WitnessRecord> record = wanted()) {
    if (progress_.puts < kLeasePutsMax)
      return exists_ ? write(*record) : put(Phase::create, empty_lease());
    return lease_failure(
        fmt::format("cannot update the Lease {}: another program keeps changing it", name_),
        KubernetesFault::conflict);
  }
  if (!damage_.empty()) return WitnessOutcome(WitnessUnknown{damage_, entry_.revision});
  if (reads || (progress_.may_be_written && entry_.record == progress_.written))
    return WitnessOutcome(WitnessDone{entry_});
  return WitnessOutcome(WitnessConflict{entry_});
}

// Returns the record to write, if the job is a change whose revision matches.
std::optional<WitnessRecord> LeaseProtocol::wanted() const {
  if (job_.expected_revision != entry_.revision) return std::nullopt;
  if (job_.record || !entry_.record) return job_.record;
  return without(job_.removed, *entry_.record);
}

// Omits ownerReferences: if the owner is gone too, Kubernetes would delete the Lease again.
Json LeaseProtocol::empty_lease() const {
  const Json before = object_member(lease_, "metadata");
  Json annotations = object_member(before, "annotations");
  annotations.erase(kRecordAnnotation);
  annotations.erase(kWritesAnnotation);
  Json lease = {{"apiVersion", "coordination.k8s.io/v1"}, {"kind", "Lease"}};
  lease["metadata"] = {{"name", name_},
                       {"labels", object_member(before, "labels")},
                       {"annotations", std::move(annotations)}};
  return lease;
}

KubernetesRequest LeaseProtocol::get() {
  progress_.phase = Phase::get;
  return {KubernetesRequest::Kind::lease, KubernetesRequest::Verb::get, name_};
}

KubernetesRequest LeaseProtocol::write(const WitnessRecord& record) {
  Json metadata = object_member(lease_, "metadata");
  Json annotations = object_member(metadata, "annotations");
  const auto writes = parse_number<std::uint64_t>(string_member(annotations, kWritesAnnotation));
  annotations[kRecordAnnotation] = witness_text(record);
  annotations[kWritesAnnotation] = std::to_string(writes.value_or(0) + 1);
  metadata["annotations"] = std::move(annotations);
  Json spec = object_member(lease_, "spec");
  spec["holderIdentity"] = record.primary;
  Json lease = lease_;
  lease["metadata"] = std::move(metadata);
  lease["spec"] = std::move(spec);
  progress_.written = record;
  return put(Phase::write, lease);
}

KubernetesRequest LeaseProtocol::put(Phase phase, const Json& lease) {
  progress_.phase = phase;
  ++progress_.puts;
  return {KubernetesRequest::Kind::lease, KubernetesRequest::Verb::update, name_, json_text(lease),
          phase == Phase::dry_run};
}

}  // namespace tandemq

// LeaseProtocol: turns each job of a Witness into requests for one Kubernetes Lease, and their
// responses into an outcome.
//
// The record is an annotation, and a second annotation counts our writes, so that each swap changes
// the Lease. A revision is a digest of these two and the Lease's uid. So a change by anyone else,
// such as `helm upgrade`, leaves the revision as it is, and a revision never returns. A swap is a
// PUT of the Lease as last seen, with its resourceVersion and its uid; without the uid, the PUT
// would succeed on a deleted Lease. If only the rest of the Lease has changed, the PUT is repeated.
//
// A deleted Lease has no record, like one without the annotation. A swap first creates it again,
// empty and with the labels and annotations last seen. The PUT of the record then restores
// managedFields, because Helm could not change labels that belong to their creator.
//
// Until a PUT has shown that writing works, and again after one has failed, each read includes a
// dry run of a PUT. So a missing right is an error before a takeover needs that right.
// Pure; owned by the witness of kubernetes_witness.hpp, core thread.
#pragma once

#include "base/json.hpp"
#include "failover/witness/witness.hpp"
#include "outbound/kubernetes_message.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

namespace tandemq {

inline constexpr const char* kRecordAnnotation = "tandemq/witness-record";
inline constexpr const char* kWritesAnnotation = "tandemq/witness-writes";

class LeaseProtocol {
 public:
  // The next request of the job, or its outcome.
  using Next = std::variant<KubernetesRequest, WitnessOutcome>;

  explicit LeaseProtocol(std::string name) : name_(std::move(name)) {}

  // Starts `job`, and returns its first request.
  KubernetesRequest begin(const WitnessJob& job);
  // Evaluates the response to the last request. A job ends after a bounded number of requests.
  Next on_response(const KubernetesResponse& response);

 private:
  enum class Phase : std::uint8_t { get, dry_run, create, write };
  struct Progress {
    Phase phase = Phase::get;
    std::uint32_t puts = 0;
    bool has_dry_run = false;
    std::optional<WitnessRecord> written{};  // The record of the last PUT.
    bool may_be_written = false;             // The response to a PUT was lost.
  };

  Next on_error(const KubernetesError& error);
  void remember(const Json& lease);
  Next decide();
  [[nodiscard]] std::optional<WitnessRecord> wanted() const;
  [[nodiscard]] Json empty_lease() const;
  KubernetesRequest get();
  KubernetesRequest write(const WitnessRecord& record);
  KubernetesRequest put(Phase phase, const Json& lease);

  const std::string name_;
  Json lease_ = Json::object();  // The Lease as last seen, even if it has been deleted since.
  bool exists_ = false;
  WitnessEntry entry_;
  std::string damage_;  // The reason why the annotation is not a valid record; otherwise empty.
  bool writes_work_ = false;
  WitnessJob job_;
  Progress progress_;
};

}  // namespace tandemq

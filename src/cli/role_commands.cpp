// The commands that report their result in the exit status: wait, health, verify and fence.
#include "admin/commands/command.hpp"
#include "base/fmt.hpp"
#include "cli/handlers.hpp"
#include "cli/output.hpp"
#include "cli/wanted_state.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace tandemq {
namespace {

using Clock = std::chrono::steady_clock;

constexpr Milliseconds kFenceTimeout = 40s;  // The fence command may take 30 s.
constexpr Milliseconds kHealthTimeout = 3s;  // Even a busy broker responds within 1 s.

// Describes the last status, for the message after a timeout.
std::string describe_status(const Result<Json>& status) {
  if (!status) return status.error().text;
  const Json state = state_of(*status);
  const std::string role = state["role"];
  const std::string failover = state["failover"];
  return fmt::format("This node is {} ({}), {}", role, failover,
                     state["in_sync"] == true ? "in sync." : "not in sync.");
}

}  // namespace

Result<int> run_wait(const AdminClient& client, const Request& request) {
  const Json& arguments = request.arguments;
  const std::string text = arguments.value("timeout", std::string("30s"));
  const auto timeout = parse_duration(text);
  if (!timeout) return print_usage_error(timeout.error().text);
  const WantedState wanted{arguments.value("role", std::string()),
                           arguments.value("in_sync", false)};
  const Clock::time_point began = Clock::now();
  while (true) {
    const auto waited = std::chrono::duration_cast<Milliseconds>(Clock::now() - began);
    const Milliseconds left = std::max(*timeout - waited, kAdminPollInterval);
    const auto status = AdminClient(client.socket_path(), left).ask("status");
    if (status && meets(*status, wanted)) {
      Json record = state_of(*status);
      record["waited_ms"] = waited.count();
      return print_record(request, record);
    }
    const bool is_other_version = !status && status.error().cause == Error::Cause::usage;
    if (is_other_version) return print_error(status.error());
    if (waited >= *timeout)
      return print_error(fmt::format("timed out after {} waiting for {}. {}", text, name_of(wanted),
                                     describe_status(status)));
    std::this_thread::sleep_for(std::min(kAdminPollInterval, *timeout - waited));
  }
}

Result<int> run_health(const AdminClient& client, const Request& request) {
  const TRY(health, AdminClient(client.socket_path(), kHealthTimeout).ask("health"));
  print_record(request, health);
  const Json& arguments = request.arguments;
  const bool asks_live = arguments.value("live", false);
  const bool asks_serving = arguments.value("serving", false);
  const bool asks_ready = arguments.value("ready", !asks_live && !asks_serving);
  const bool good = (!asks_live || health->value("live", false)) &&
                    (!asks_serving || health->value("primary", false)) &&
                    (!asks_ready || health->value("ready", false));
  return good ? kExitOk : kExitFailure;
}

Result<int> run_verify(const AdminClient& client, const Request& request) {
  auto verified = client.ask("verify");
  // Each part takes a round trip. A comparison that no longer advances gives another error.
  while (!verified && verified.error().text == kStillComparing) verified = client.ask("verify");
  if (!verified) return print_usage_error(verified.error().text);
  print_record(request, verified);
  return verified->value("verdict", std::string()) == "equal" ? kExitOk : kExitFailure;
}

Result<int> run_fence(const AdminClient& client, const Request& request) {
  const TRY(fenced,
            AdminClient(client.socket_path(), kFenceTimeout).ask("fence", request.arguments));
  print_record(request, fenced);
  return fenced->value("succeeded", false) ? kExitOk : kExitFailure;
}

}  // namespace tandemq

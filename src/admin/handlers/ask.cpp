#include "admin/handlers/ask.hpp"

namespace tandemq {

UntypedReply::UntypedReply() : promise_(std::make_shared<std::promise<Result<Box>>>()) {}

void UntypedReply::put(Box result) const {
  promise_->set_value(std::move(result));
}

Result<UntypedReply::Box> UntypedReply::take(const asio::io_context& core,
                                             Milliseconds timeout) const {
  std::future<Result<Box>> result = promise_->get_future();
  for (Milliseconds waited{}; waited < timeout; waited += kCorePollInterval) {
    if (result.wait_for(kCorePollInterval) == std::future_status::ready) return result.get();
    if (core.stopped()) return failure("The broker is stopping, or restarting with a new role.");
  }
  return failure("The broker does not respond in time; a change may still happen.");
}

std::function<void()> UntypedReply::refusal() const {
  return [promise = promise_] { promise->set_value(not_primary()); };
}

}  // namespace tandemq

// NodeFile: the contents of node.state as this process last wrote them. The server passes
// write_node_state() as the writer; the simulator passes a disk that can fail. Owned by Node; core
// thread.
#pragma once

#include "base/result.hpp"
#include "replication/node_state.hpp"

#include <functional>
#include <utility>

namespace tandemq {

class NodeFile {
 public:
  using Write = std::function<Result<void>(const NodeState&)>;

  NodeFile(NodeState state, Write write) : state_(std::move(state)), write_(std::move(write)) {}

  [[nodiscard]] const NodeState& state() const { return state_; }
  // Applies `how` and makes the result durable. If the write fails, state() stays unchanged.
  Result<void> change(const std::function<void(NodeState&)>& how) {
    NodeState next = state_;
    how(next);
    if (next == state_) return {};
    if (auto written = write_(next); !written) return written;
    state_ = std::move(next);
    return {};
  }

 private:
  NodeState state_;
  const Write write_;
};

}  // namespace tandemq

#include "broker/context.hpp"

namespace tandemq {

BrokerContext::BrokerContext(State& state_, const Config& config,
                             std::shared_ptr<const Access> access)
    : state(state_), policy(config, std::move(access)), clients(policy.limits) {}

BrokerContext::~BrokerContext() = default;

}  // namespace tandemq

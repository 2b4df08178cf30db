// split_outputs: divides the outputs of a batch among the sinks that own their connections. Each
// sink gets one reference to a message body, which all its receivers share. Pure; core thread.
#pragma once

#include "broker/output.hpp"

#include <vector>

namespace tandemq {

// Appends each output to the element of `by_sink` for its sink. Grows `by_sink` as needed.
void split_outputs(Outputs&& outputs, std::vector<Outputs>& by_sink);

// Returns true if all outputs belong to one sink, so that no split is needed.
bool have_one_sink(const Outputs& outputs);

}  // namespace tandemq

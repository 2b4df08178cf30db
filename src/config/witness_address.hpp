// Parses witness.address, and checks the settings of the built-in witness. Pure functions; any
// thread.
#pragma once

#include "base/result.hpp"
#include "config/finding.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq {

struct Config;

struct WitnessAddress {
  std::string endpoint;  // HOST:PORT
  std::string pair;      // The name under which the witness knows the pair.
};

// Returns whether `name` can name a pair at a witness, where it is part of file names.
bool is_pair_name(std::string_view name);
// Parses "HOST:PORT/NAME". The error quotes the text.
Result<WitnessAddress> parse_witness_address(const std::string& text);
// Adds the errors of witness.address and witness.listen.
void check_witness_settings(const Config& config, std::vector<Finding>& findings);

}  // namespace tandemq

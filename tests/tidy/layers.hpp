// Layers: docs/layers.tsv, the table of layers, and the rule that it states: a file includes only
// its own layer and those that its layer stands on, directly or through others.
#pragma once

#include "tests/tidy/source.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace tandemq::tidy {

struct Layer {
  std::string name;
  std::vector<std::string> stands_on;
  bool pure = false;
  std::vector<std::string> shells;  // Units of a pure layer that are not: "mostly (server)".
};

struct Layers {
  std::vector<Layer> rows;  // From the ground up.
  Findings findings;        // Errors in the table itself.

  [[nodiscard]] const Layer* find(std::string_view name) const;
  // Returns the innermost layer that contains a file such as base/os/files.hpp, or null.
  [[nodiscard]] const Layer* containing(std::string_view name) const;
  [[nodiscard]] bool reaches(std::string_view from, std::string_view to) const;
  [[nodiscard]] bool is_pure(const Source& source) const;
};

Layers parse_layers(std::string_view table);

// Each directory has a row, or a subdirectory with a row.
Findings check_directories(const Layers& layers, const std::vector<std::string>& directories);

// Layers, the form of an include, and the own header first.
Findings check_includes(const Layers& layers, const Source& source);

// The libraries that only some files may name.
Findings check_libraries(const Source& source);

}  // namespace tandemq::tidy

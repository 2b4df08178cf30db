#include "tests/tidy/layers.hpp"

#include <algorithm>
#include <array>

namespace tandemq::tidy {
namespace {

constexpr std::string_view kTable = "docs/layers.tsv";

// A library that would spread if nobody looked; `where` begins the path of the files that use it.
struct Library {
  std::string_view prefix;
  std::string_view where;
};
constexpr std::array kLibraries = {
    Library{"boost/program_options", "src/config/"},
    Library{"boost/intrusive", "src/"},
    Library{"boost/beast", "src/outbound/http_message"},
    Library{"rocksdb/", "src/storage/store/rocks_store"},
    Library{"sqlite3", "src/base/os/sqlite"},
    Library{"librdkafka/", "src/sink/kafka/rdkafka_"},
    Library{"curl/", "src/outbound/curl_transfer"},
    Library{"fmt/core.h", "src/base/fmt"},
    Library{"spdlog/", "src/daemon/node/log_output"},
    Library{"doctest/", "tests/"},
};

std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts;
  while (true) {
    const std::size_t end = text.find(separator);
    std::string_view part = text.substr(0, end);
    while (part.starts_with(' ')) part.remove_prefix(1);
    while (part.ends_with(' ')) part.remove_suffix(1);
    parts.emplace_back(part);
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

// yes, no, mostly, or mostly (unit, unit)
bool parse_purity(std::string_view text, Layer& layer) {
  layer.pure = text != "no";
  if (text == "yes" || text == "no" || text == "mostly") return true;
  constexpr std::string_view kMostly = "mostly (";
  if (!text.starts_with(kMostly) || !text.ends_with(')')) return false;
  layer.shells = split(text.substr(kMostly.size(), text.size() - kMostly.size() - 1), ',');
  return true;
}

}  // namespace

const Layer* Layers::find(std::string_view name) const {
  const auto found = std::find_if(rows.begin(), rows.end(),
                                  [&](const Layer& layer) { return layer.name == name; });
  return found == rows.end() ? nullptr : &*found;
}

const Layer* Layers::containing(std::string_view name) const {
  const std::size_t slash = name.rfind('/');
  if (slash == std::string_view::npos) return nullptr;
  const Layer* layer = find(name.substr(0, slash));
  return layer != nullptr ? layer : containing(name.substr(0, slash));
}

bool Layers::reaches(std::string_view from, std::string_view to) const {
  if (from == to) return true;
  const Layer* layer = find(from);
  if (layer == nullptr) return false;
  return std::any_of(layer->stands_on.begin(), layer->stands_on.end(),
                     [&](const std::string& below) { return reaches(below, to); });
}

bool Layers::is_pure(const Source& source) const {
  const Layer* layer = containing(source.include_name());
  if (layer == nullptr || !layer->pure) return false;
  return std::find(layer->shells.begin(), layer->shells.end(), source.stem()) ==
         layer->shells.end();
}

Layers parse_layers(std::string_view table) {
  Layers layers;
  std::size_t number = 0;
  const auto complain = [&](const std::string& what) {
    layers.findings.push_back({std::string(kTable), number, what});
  };
  for (const std::string_view line : lines_of(table)) {
    if (++number == 1) continue;  // The names of the columns.
    const std::vector<std::string> cells = split(line, '\t');
    if (cells.size() != 4) {
      complain("a row is: layer, stands on, pure, holds");
      continue;
    }
    Layer layer;
    layer.name = cells[0];
    if (cells[1] != "-") layer.stands_on = split(cells[1], ',');
    for (const std::string& below : layer.stands_on)
      if (layers.find(below) == nullptr) complain(layer.name + " stands on no row above: " + below);
    if (!parse_purity(cells[2], layer))
      complain("pure is yes, no, mostly or mostly (unit, unit), not " + cells[2]);
    layers.rows.push_back(layer);
  }
  if (layers.rows.empty()) complain("no rows");
  return layers;
}

Findings check_directories(const Layers& layers, const std::vector<std::string>& directories) {
  Findings findings;
  for (const std::string& directory : directories) {
    const auto is_inside = [&](const Layer& layer) {
      return layer.name.substr(0, layer.name.find('/')) == directory;
    };
    if (std::none_of(layers.rows.begin(), layers.rows.end(), is_inside))
      findings.push_back({std::string(kTable), 0, "no row for the directory " + directory});
  }
  return findings;
}

Findings check_includes(const Layers& layers, const Source& source) {
  Findings findings;
  const std::string name(source.include_name());
  if (name.empty()) return findings;
  const Layer* layer = layers.containing(name);
  if (layer == nullptr) {
    findings.push_back({source.path, 0, "its directory has no row in " + std::string(kTable)});
    return findings;
  }
  const std::vector<Include> includes = includes_of(source);
  for (const Include& include : includes) {
    if (!include.ours) continue;
    const Layer* below = layers.containing(include.name);
    if (below == nullptr) {
      findings.push_back({source.path, include.line, "names no layer: " + include.name});
    } else if (!layers.reaches(layer->name, below->name)) {
      findings.push_back(
          {source.path, include.line, layer->name + " does not stand on " + below->name});
    }
  }
  const std::string own = name.substr(0, name.rfind('.')) + ".hpp";
  for (const Include& include : includes)
    if (include.name == own && &include != &includes.front())
      findings.push_back({source.path, include.line, "its own header comes first"});
  return findings;
}

Findings check_libraries(const Source& source) {
  Findings findings;
  for (const Include& include : includes_of(source)) {
    for (const Library& library : kLibraries) {
      if (include.name.starts_with(library.prefix) && !source.path.starts_with(library.where))
        findings.push_back({source.path, include.line,
                            include.name + " belongs to " + std::string(library.where)});
    }
  }
  return findings;
}

}  // namespace tandemq::tidy

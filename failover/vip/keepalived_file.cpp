#include "failover/vip/keepalived_file.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace tandemq::doctor {
namespace {

constexpr std::size_t kDepthMax = 8;  // The deepest nesting of blocks; keepalived needs three.

// The words of one line, and the block that follows them.
struct Statement {
  std::vector<std::string> words;
  std::vector<Statement> block;
};

class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  // Parses statements up to the end of the block or of the text.
  std::vector<Statement> block(std::size_t depth) {
    std::vector<Statement> all;
    Statement one;
    while (!rest_.empty()) {
      const char c = rest_.front();
      if (c == '\n' || c == '{' || c == '}') {
        rest_.remove_prefix(1);
        if (c == '{' && depth < kDepthMax) one.block = block(depth + 1);
        if (!one.words.empty()) all.push_back(std::move(one));
        one = Statement();
        if (c == '}' && depth > 0) return all;
      } else if (c == '#' || c == '!') {
        rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      } else if (is_blank(c)) {
        rest_.remove_prefix(1);
      } else if (c == '"' || c == '\'') {
        one.words.push_back(in_quotes(c));
      } else {
        one.words.push_back(word());
      }
      open_below(one);
    }
    if (!one.words.empty()) all.push_back(std::move(one));
    return all;
  }

 private:
  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\r'; }

  // Skips to an opening brace that is on the following line.
  void open_below(const Statement& one) {
    if (one.words.empty()) return;
    const std::size_t next = rest_.find_first_not_of(" \t\r\n");
    if (next != std::string_view::npos && rest_[next] == '{') rest_.remove_prefix(next);
  }

  std::string word() {
    const std::size_t end = std::min(rest_.find_first_of(" \t\r\n{}\"'#!"), rest_.size());
    std::string text(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return text;
  }

  std::string in_quotes(char quote) {
    rest_.remove_prefix(1);
    const std::size_t end =
        std::min(rest_.find_first_of(std::string(1, quote) + "\n"), rest_.size());
    std::string text(rest_.substr(0, end));
    rest_.remove_prefix(end);
    if (!rest_.empty() && rest_.front() == quote) rest_.remove_prefix(1);
    return text;
  }

  std::string_view rest_;
};

// Finds a weight such as "weight 0 reverse" anywhere in `words`.
std::optional<TrackWeight> weight_in(const std::vector<std::string>& words) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (words[i] != "weight") continue;
    TrackWeight weight;
    weight.weight = leading_number<int>(words[i + 1]).value_or(weight.weight);
    weight.reverse = i + 2 < words.size() && words[i + 2] == "reverse";
    return weight;
  }
  return std::nullopt;
}

KeepalivedFile::TrackFile track_file_of(const Statement& statement) {
  KeepalivedFile::TrackFile one;
  if (statement.words.size() > 1) one.name = statement.words[1];
  for (const Statement& line : statement.block) {
    const std::string& key = line.words.front();
    if (key == "file" && line.words.size() > 1) one.file = line.words[1];
    if (key == "init_file") one.init_file = true;
    if (const auto weight = weight_in(line.words)) one.weight = *weight;
  }
  return one;
}

KeepalivedFile::Instance instance_of(const Statement& statement) {
  KeepalivedFile::Instance one;
  if (statement.words.size() > 1) one.name = statement.words[1];
  for (const Statement& line : statement.block) {
    const std::string& key = line.words.front();
    if (key == "nopreempt") one.nopreempt = true;
    if (key == "interface" && line.words.size() > 1) one.interface = line.words[1];
    if (key == "unicast_src_ip" && line.words.size() > 1) one.source = line.words[1];
    if (key == "virtual_router_id" && line.words.size() > 1) one.router_id = line.words[1];
    if (key == "track_file")
      for (const Statement& tracked : line.block)
        one.tracked.push_back({tracked.words.front(), weight_in(tracked.words)});
    if (key == "virtual_ipaddress" || key == "virtual_ipaddress_excluded")
      for (const Statement& address : line.block) one.addresses.push_back(address.words.front());
  }
  return one;
}

bool has_variable(const Statement& statement) {
  const auto is_special = [](const std::string& word) {
    return word.find_first_of("$@~") != std::string::npos || word == "include";
  };
  return std::any_of(statement.words.begin(), statement.words.end(), is_special) ||
         std::any_of(statement.block.begin(), statement.block.end(), has_variable);
}

std::string startup_script_in(const Statement& statement) {
  for (const Statement& line : statement.block)
    if (line.words.front() == "startup_script" && line.words.size() > 1) return line.words[1];
  return {};
}

}  // namespace

KeepalivedFile read_keepalived_file(std::string_view text) {
  KeepalivedFile file;
  for (const Statement& statement : Scanner(text).block(0)) {
    const std::string& key = statement.words.front();
    if (key == "track_file" || key == "vrrp_track_file")
      file.track_files.push_back(track_file_of(statement));
    if (key == "vrrp_instance") file.instances.push_back(instance_of(statement));
    if (key == "global_defs") file.startup_script = startup_script_in(statement);
    if (key != "global_defs" && has_variable(statement)) file.has_variables = true;
    if (key == "include") file.includes = true;
  }
  return file;
}

}  // namespace tandemq::doctor

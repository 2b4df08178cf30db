// Checks with generated edits that PasswordFile::edited() equals a parse of the whole text.
#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "base/base64.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace tandemq {
namespace {

constexpr unsigned kEditedUserCount = 60;

class PasswordTexts {
 public:
  explicit PasswordTexts(unsigned seed) : random_(seed) {}

  // Returns the text with up to four lines added, replaced, removed, moved or copied.
  std::string edit(std::string_view text) {
    std::vector<std::string> lines;
    for (const std::string_view line : split_lines(text)) lines.emplace_back(line);
    for (auto count = below(5); count > 0; --count) {
      std::string line = new_line();
      const auto choice = lines.empty() ? 9 : below(10);
      if (choice < 5) {
        const auto old = lines.begin() + below(lines.size());
        if (choice == 0) line = old->substr(0, old->find(':')) + ":" + new_hash();
        if (choice == 1 || choice == 2) line = *old;
        if (choice != 2) lines.erase(old);
        if (choice > 2) continue;
      }
      lines.insert(lines.begin() + below(lines.size() + 1), line);
    }
    return join(lines, "\n") + (below(4) == 0 ? "" : "\n");
  }

 private:
  unsigned below(std::size_t limit) { return static_cast<unsigned>(random_() % limit); }
  std::string bytes(std::size_t size) {
    return encode_base64(std::string(size, static_cast<char>(below(256))));
  }

  std::string new_hash() {
    const std::string salt = bytes(9 + 3 * below(4));
    const unsigned cost = kScramIterationsMin + below(100);
    const unsigned kind = below(4);
    if (kind == 0) return fmt::format("$6${}${}", salt, bytes(64));
    if (kind == 1) return fmt::format("$7${}${}${}", cost, salt, bytes(64));
    if (kind == 2) return fmt::format("$argon2id$v=19$m={},t=2,p=1${}${}", cost, salt, bytes(33));
    return fmt::format("$scram-sha-256${}${}${}${}", cost, salt, bytes(32), bytes(32));
  }

  std::string new_line() {
    const std::vector<std::string> others = {"", " \r", "# u1:note", "u1", "u2:plain"};
    if (below(6) == 0) return others[below(others.size())];
    const std::string line = fmt::format("u{}:{}", below(kEditedUserCount), new_hash());
    return below(6) == 0 ? " " + line + "\r" : line;
  }

  std::mt19937 random_;
};

std::string describe_entry(const PasswordEntry& entry) {
  return fmt::format("{} {} {} {} {}\n", entry.user, static_cast<int>(entry.kind), entry.iterations,
                     text_of(entry.cost),
                     encode_base64(entry.salt + entry.hash + entry.server_key));
}

// Returns everything that a caller can learn from the result.
std::string describe_passwords(Result<PasswordFile> file) {
  if (!file) return file.error().text;
  file->set_decoy_key("key");
  std::string text = fmt::format("{} {} {} {}\n", file->count(), file->work().users,
                                 file->work().argon2_kib, file->work().pbkdf2_iterations);
  for (unsigned i = 0; i < kEditedUserCount; ++i)
    if (const PasswordEntry* const entry = file->find(fmt::format("u{}", i)))
      text += describe_entry(*entry);
  for (const PasswordKind kind : {PasswordKind::sha512, PasswordKind::pbkdf2_sha512,
                                  PasswordKind::scram_sha_256, PasswordKind::argon2id})
    text += describe_entry(file->decoy("eve", kind)) +
            std::to_string(static_cast<int>(file->kind_of_decoy(text)));
  return text;
}

}  // namespace

TEST_CASE("an edited password file equals a parse of its text, and leaves the old one as it was") {
  int valid_count = 0;
  int invalid_count = 0;
  for (unsigned seed = 0; seed < 10; ++seed) {
    PasswordTexts texts(seed);
    std::string before;
    PasswordFile file;
    for (int round = 0; round < 100; ++round) {
      const std::string after = texts.edit(before);
      INFO(before, "\nbecomes\n", after);
      const auto edited = file.edited(before, after);
      REQUIRE(describe_passwords(edited) == describe_passwords(PasswordFile::parse(after)));
      REQUIRE(describe_passwords(file) == describe_passwords(PasswordFile::parse(before)));
      ++(edited ? valid_count : invalid_count);
      if (!edited) continue;
      file = *edited;
      before = after;
    }
  }
  CHECK(valid_count > 300);
  CHECK(invalid_count > 100);
}

TEST_CASE("of a long text, only the lines that differ count as changed, however far apart") {
  std::string middle;
  for (int i = 0; i < 5'000; ++i) middle += fmt::format("line {}\n", i);
  const std::string before = "gone\n" + middle + "old\nend\n";
  const std::string after = middle + "new\nend\nlast";
  const LineChangesView changes = changed_lines(before, after);
  CHECK(join(changes.removed) == "gone, old");
  CHECK(join(changes.added) == "new, last");
}

}  // namespace tandemq

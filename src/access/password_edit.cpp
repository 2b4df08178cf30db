#include "access/password_edit.hpp"

#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "base/text.hpp"

#include <utility>

namespace tandemq {
namespace {

// The name of each PasswordKind, in its order.
constexpr const char* kPasswordKindNames[] = {"sha512",       "pbkdf2-sha512", "scram-sha-256",
                                              "argon2id",     "bcrypt",        "pbkdf2-sha256",
                                              "pbkdf2-sha512"};

// Returns the user name of a valid line, or "" for a blank line or a comment.
std::string_view user_of_line(std::string_view line) {
  // Trimming every line would take most of the time of an edit.
  if (!line.empty() && line.front() <= ' ') line = trim(line);
  return line.starts_with('#') ? std::string_view() : take_until(line, ':');
}

// Returns the lines of those `users` that the file has, in its order and without line feeds.
std::vector<std::string_view> lines_of_users(std::string_view file, const UserLines& users) {
  std::vector<std::string_view> found;
  while (!file.empty() && found.size() < users.size()) {
    const std::string_view line = take_until(file, '\n');
    const std::string_view user = user_of_line(line);
    if (!user.empty() && users.contains(user)) found.push_back(line);
  }
  return found;
}

// Replaces each of the `old` lines with its user's line in `lines`, and appends the rest of
// `lines`. An empty replacement deletes the user.
std::string replace_lines(std::string_view file, const std::vector<std::string_view>& old,
                          UserLines lines) {
  std::size_t size_max = file.size() + 1;
  for (const auto& [user, line] : lines) size_max += line.size() + 1;
  std::string out;
  out.reserve(size_max);
  for (const std::string_view line : old) {
    const auto kept_size = static_cast<std::size_t>(line.data() - file.data());
    out.append(file.substr(0, kept_size));
    file.remove_prefix(kept_size);
    take_until(file, '\n');
    const auto replacement = lines.extract(std::string(user_of_line(line)));
    if (!replacement.mapped().empty()) out.append(replacement.mapped()).append("\n");
  }
  out.append(file);
  if (!out.empty() && out.back() != '\n') out.append("\n");
  for (const auto& [user, line] : lines) out.append(line).append("\n");
  return out;
}

}  // namespace

Result<std::vector<PasswordUser>> password_users(std::string_view file) {
  if (auto parsed = PasswordFile::parse(file); !parsed) return tl::unexpected(parsed.error());
  return users_of_valid_file(file);
}

std::vector<PasswordUser> users_of_valid_file(std::string_view file) {
  std::vector<PasswordUser> users;
  for (LinesView lines(file); lines.next();) {
    std::string_view rest = lines.line();
    const std::string_view user = take_until(rest, ':');
    users.push_back(
        {std::string(user), kPasswordKindNames[static_cast<std::size_t>(kind_of_hash(rest))]});
  }
  return users;
}

void keep_matching_users(std::vector<PasswordUser>& users, std::string_view search) {
  const std::string part = to_lower(search);
  std::erase_if(users, [&](const PasswordUser& one) {
    return to_lower(one.name).find(part) == std::string::npos;
  });
}

Result<PasswordEdit> change_user(std::string_view file, std::string_view user,
                                 std::string_view line) {
  const UserLines lines{{std::string(user), std::string(line)}};
  const std::vector<std::string_view> old = lines_of_users(file, lines);
  if (old.empty() && line.empty()) return failure("'{}' is not in the password file.", user);
  if (!old.empty() && trim(old.front()) == line)
    return PasswordEdit{std::string(file), "unchanged"};
  const char* const done = old.empty() ? "added" : line.empty() ? "deleted" : "replaced";
  return PasswordEdit{replace_lines(file, old, lines), done};
}

Result<std::string> add_users(std::string_view file, UserLines lines, bool replaces) {
  const std::vector<std::string_view> old = lines_of_users(file, lines);
  if (!replaces && !old.empty())
    return failure(
        "The user {} exists; nothing is changed. To replace its password, add --replace.",
        in_quotes(user_of_line(old.front())));
  return replace_lines(file, old, std::move(lines));
}

}  // namespace tandemq

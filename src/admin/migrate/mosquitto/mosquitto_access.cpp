#include "admin/migrate/mosquitto/mosquitto_access.hpp"

#include "access/acl.hpp"
#include "access/lines.hpp"
#include "access/password_file.hpp"
#include "admin/migrate/mosquitto/mosquitto_dynsec.hpp"
#include "base/checksum.hpp"
#include "base/fmt.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

namespace tandemq {
namespace {

using Kind = MosquittoNote::Kind;

constexpr std::string_view kPasswordPlugin = "mosquitto_password_file.so";
constexpr std::string_view kAclPlugin = "mosquitto_acl_file.so";
constexpr std::string_view kDynamicPlugin = "mosquitto_dynamic_security.so";
// These do not affect access rights.
constexpr std::array<std::string_view, 2> kOtherPlugins = {"mosquitto_persist_sqlite.so",
                                                           "mosquitto_sparkplug_aware.so"};

constexpr std::string_view kPasswordSuffix = ".passwd";
constexpr std::string_view kRuleSuffix = ".acl";

// Returns the valid lines of a password file, and adds the other users to `left_out`. Mosquitto
// skips invalid lines, but here they would be an error.
std::string valid_passwords(const std::string& text, std::vector<std::string>& left_out) {
  std::set<std::string> users;
  std::set<std::string> duplicates;
  const auto user_of = [](std::string_view line) {
    return std::string(trim(line.substr(0, line.find(':'))));
  };
  for (LinesView lines(text); lines.next();)
    if (!users.insert(user_of(lines.line())).second) duplicates.insert(user_of(lines.line()));
  std::string good;
  for (LinesView lines(text); lines.next();) {
    const std::string user = user_of(lines.line());
    if (!duplicates.contains(user) && PasswordFile::parse(lines.line()))
      good.append(lines.line()).append("\n");
    else
      left_out.push_back(user);
  }
  return good;
}

class AccessTranslator {
 public:
  AccessTranslator(const MosquittoSettings& settings, const MosquittoListener& listener,
                   MosquittoFiles& files)
      : settings_(settings), listener_(listener), files_(files) {}

  MosquittoAccess run() {
    collect(settings_.global);
    collect(listener_.own);
    // A client without a certificate must not get in by another kind of login.
    const bool needs_certificate = listener_.has_users_from_proxy();
    access_.anonymous = allows_anonymous() && !needs_certificate;
    if (passwords_.size() > 1 || rules_.size() > 1 || dynamics_.size() > 1) {
      access_.error =
          "its users or rules come from several files of one kind, which tandemq does not support. "
          "Put them into one password file and one ACL file, then add the listener.";
      return access_;
    }
    if (!passwords_.empty() && !needs_certificate) translate_passwords(*passwords_.front());
    if (!rules_.empty()) translate_rules(*rules_.front());
    if (!dynamics_.empty()) translate_dynamic(*dynamics_.front());
    if (needs_certificate) access_.password_file.clear();
    if (!unknown_.empty()) deny_all_for_plugin();
    return access_;
  }

 private:
  // listener_allow_anonymous takes precedence. Without a configured listener, all local clients may
  // connect.
  [[nodiscard]] bool allows_anonymous() const {
    for (const char* option : {"listener_allow_anonymous", "allow_anonymous"})
      if (listener_.own.find(option) != nullptr) return listener_.own.is_true(option);
    return settings_.global.find("allow_anonymous") == nullptr
               ? settings_.is_local_only
               : settings_.global.is_true("allow_anonymous");
  }

  // Collects the sources in the order in which Mosquitto asks them.
  void collect(const MosquittoScope& scope) {
    for (const auto& plugin : scope.plugins) {
      const auto add_file = [&](const char* option, std::vector<const MosquittoValue*>& to) {
        const auto found = plugin->options.find(option);
        if (found == plugin->options.end()) return unknown_.push_back(plugin.get());
        if (std::ranges::count(to, &found->second) == 0) to.push_back(&found->second);
      };
      if (plugin->file == kPasswordPlugin) {
        add_file("password_file", passwords_);
      } else if (plugin->file == kAclPlugin) {
        add_file("acl_file", rules_);
      } else if (plugin->file == kDynamicPlugin) {
        add_file("config_file", dynamics_);
        plugin_decides_logins_ = passwords_.empty();
        plugin_decides_rights_ = rules_.empty();
      } else if (std::ranges::count(kOtherPlugins, plugin->file) == 0) {
        unknown_.push_back(plugin.get());
      }
    }
    if (const MosquittoValue* value = scope.find("password_file")) passwords_.push_back(value);
    if (const MosquittoValue* value = scope.find("acl_file")) rules_.push_back(value);
  }

  // Returns whether the file could be read. If not, the listener is left out.
  bool is_readable(const Result<std::string>& text, const MosquittoValue& value) {
    if (text) return true;
    access_.error = "a file with access rules cannot be read. " + text.error().text;
    files_.note(Kind::left_out, value.place + text.error().text);
    return false;
  }

  void translate_passwords(const MosquittoValue& file) {
    const auto text = files_.read(file.value);
    if (!is_readable(text, file)) return;
    std::vector<std::string> left_out;
    host_.passwords = PasswordFile::parse(*text) ? *text : valid_passwords(*text, left_out);
    if (!plugin_decides_logins_)
      access_.password_file = host_.passwords == *text
                                  ? *files_.copy(file.value, kPasswordSuffix, true)
                                  : files_.add(host_.passwords, kPasswordSuffix, file.value, true);
    if (left_out.empty()) return;
    files_.note(Kind::left_out,
                fmt::format("{}these users have no password that can be checked, or are listed "
                            "twice: {}. Add them with 'tandemqctl passwd set'.",
                            file.place, join(left_out)));
  }

  void translate_rules(const MosquittoValue& file) {
    auto text = files_.read(file.value);
    if (!is_readable(text, file)) return;
    if (const auto parsed = Acl::parse(*text); !parsed) {
      access_.error = "its access rules cannot be parsed. " + parsed.error().text;
      return;
    }
    host_.rules = *text;
    host_.has_acl_file = true;
    if (plugin_decides_rights_) return;
    access_.acl_file = *files_.copy(file.value, kRuleSuffix, false);
    const auto has = [&](std::string_view word) { return text->find(word) != std::string::npos; };
    if (has("pattern deny"))
      files_.note(
          Kind::differs,
          file.place +
              "a 'pattern deny' overrides a user's own rule; in Mosquitto the user's rule wins.");
    if (has("user ") && passwords_.empty() && dynamics_.empty() && access_.anonymous)
      files_.note(Kind::differs,
                  file.place +
                      "without a password file a user name proves nothing: clients that "
                      "send one have the rights of anonymous clients.");
  }

  void translate_dynamic(const MosquittoValue& file) {
    const auto text = files_.read(file.value);
    if (!is_readable(text, file)) return;
    host_.is_2_1 = settings_.is_2_1;
    auto users = translate_dynamic_security(text->empty() ? "{}" : *text, host_);
    if (!users) {
      access_.error = fmt::format("'{}' cannot be parsed: {}.", file.value, users.error().text);
      return;
    }
    if (plugin_decides_logins_)
      access_.password_file = files_.add(users->passwords, kPasswordSuffix, file.value, true);
    if (plugin_decides_rights_)
      access_.acl_file = files_.add(users->rules, kRuleSuffix, file.value, false);
    for (const std::string& note : users->notes) files_.note(Kind::left_out, file.place + note);
    files_.note(
        Kind::differs,
        file.place +
            "rules apply to a shared subscription without its $share/GROUP/, and unsubscribing is "
            "always allowed. The default access covers no $ topics except $SYS and those that a "
            "rule names. In a pattern, a name with '/' matches several levels.");
  }

  void deny_all_for_plugin() {
    access_.anonymous = false;
    const std::string& name = unknown_.front()->file;
    const std::string unused_rules = access_.acl_file;
    // The operator may copy the unused rules over this file. The checksum makes a later import
    // notice that such a copy is out of date.
    access_.acl_file =
        files_.add(fmt::format("# Mosquitto got access rights from its plugin {}. Until you write "
                               "rules here, all access is refused.\n# Unused rules: {:x}\n",
                               name, checksum(files_.text_of(unused_rules))),
                   kRuleSuffix, name, false);
    files_.note(Kind::left_out,
                fmt::format("{}the plugin {} is not translated, and it may have controlled logins "
                            "and access rights. So clients need a password (auth.password_file or "
                            "auth.http_url), and have no rights until you add rules to {}.",
                            unknown_.front()->place, name, access_.acl_file));
    if (unused_rules.empty()) return;
    const MosquittoValue& source = *(rules_.empty() ? dynamics_ : rules_).front();
    files_.note(
        Kind::left_out,
        fmt::format(
            "{}your access rules in {} are left out: NONE of them is in effect, and all access is "
            "refused. If the plugin {} does not restrict access, activate them with: cp {} {}",
            source.place, source.value, name, unused_rules, access_.acl_file));
  }

  const MosquittoSettings& settings_;
  const MosquittoListener& listener_;
  MosquittoFiles& files_;
  MosquittoAccess access_;
  std::vector<const MosquittoValue*> passwords_;  // This and the next two are paths of files.
  std::vector<const MosquittoValue*> rules_;
  std::vector<const MosquittoValue*> dynamics_;
  std::vector<const MosquittoPlugin*> unknown_;
  DynamicSecurityHost host_;
  // Whether Mosquitto asks the dynamic security plugin. A file before it leaves nothing open.
  bool plugin_decides_logins_ = false;
  bool plugin_decides_rights_ = false;
};

}  // namespace

Result<std::string> MosquittoFiles::read(const std::string& path) {
  return target_.read ? target_.read(path) : std::string();
}

std::string MosquittoFiles::text_of(const std::string& path) const {
  const auto file = std::ranges::find(conf_.files, path, &MosquittoCopy::path);
  return file == conf_.files.end() ? std::string() : file->text;
}

Result<std::string> MosquittoFiles::copy(const std::string& path, std::string_view suffix,
                                         bool is_secret) {
  auto text = read(path);
  if (!text) return text;
  return target_.files.empty() ? path : add(std::move(*text), suffix, path, is_secret);
}

std::string MosquittoFiles::add(std::string text, std::string_view suffix, const std::string& from,
                                bool is_secret) {
  std::string& path = paths_[from + std::string(suffix) + text];
  if (!path.empty()) return path;
  const std::string stem =
      target_.files.empty() ? "/etc/tandemq/conf.d/60-mosquitto" : target_.files;
  path = stem + std::string(suffix);
  for (int number = 2; std::ranges::count(conf_.files, path, &MosquittoCopy::path) > 0; ++number)
    path = fmt::format("{}-{}{}", stem, number, suffix);
  conf_.files.push_back({path, std::move(text), from, is_secret});
  return path;
}

MosquittoAccess translate_access(const MosquittoSettings& settings,
                                 const MosquittoListener& listener, MosquittoFiles& files) {
  return AccessTranslator(settings, listener, files).run();
}

}  // namespace tandemq

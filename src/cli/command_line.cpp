#include "cli/command_line.hpp"

#include "admin/commands/command.hpp"
#include "base/edit_distance.hpp"
#include "base/fmt.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"
#include "base/units.hpp"
#include "config/renames.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

namespace tandemq {
namespace {

using Kind = CommandArgument::Kind;
using Type = CommandArgument::Type;

constexpr std::size_t kEditDistanceMax = 3;  // The largest edit distance of a suggestion.

struct Option {
  std::string name;  // The name as typed, without the dashes.
  std::optional<std::string> value;
};

struct SplitWords {
  std::vector<std::string> positional;
  std::vector<Option> options;
  std::vector<std::string> short_options;  // Words such as "-r", which are refused.
};

bool is_typed_option(const CommandArgument& argument) {
  return !argument.is_positional() && !argument.api_only;
}

// Returns null if the command has no such option. `option` is written without its dashes.
const CommandArgument* option_named(const Command& command, std::string_view option) {
  for (const CommandArgument& argument : command.arguments)
    if (is_typed_option(argument) && option_of(argument.name).substr(2) == option) return &argument;
  return nullptr;
}

// Returns whether the option takes a value. That is the same in every command, so an option may
// come before the command.
bool takes_value(std::string_view option) {
  for (const Command& command : commands())
    if (const auto* argument = option_named(command, option)) return argument->kind == Kind::option;
  return option == "socket";
}

Result<SplitWords> split_arguments(const std::vector<std::string>& words) {
  SplitWords parts;
  bool options_ended = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const bool is_option = !options_ended && word.size() > 1 && word.starts_with("-");
    const bool has_value = i + 1 < words.size() && !words[i + 1].starts_with("-");
    // After a command, "-h HOST" comes from mosquitto_pub. The help would look like success.
    if (word == "-h" && is_option && (!has_value || parts.positional.empty())) {
      parts.options.push_back({"help", {}});
    } else if (word == "-n" && is_option && has_value) {
      parts.options.push_back({"limit", words[++i]});
    } else if (is_option && std::isalpha(static_cast<unsigned char>(word[1])) != 0) {
      parts.short_options.push_back(word);
    } else if (!is_option || !word.starts_with("--")) {
      parts.positional.push_back(word);
    } else if (word == "--") {
      options_ended = true;
    } else if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      parts.options.push_back({word.substr(2, equals - 2), word.substr(equals + 1)});
    } else if (!takes_value(word.substr(2))) {
      parts.options.push_back({word.substr(2), {}});
    } else if (i + 1 < words.size()) {
      parts.options.push_back({word.substr(2), words[++i]});
    } else {
      return failure("{} needs a value: {}=VALUE.", word, word);
    }
  }
  return parts;
}

// Returns whether `candidate` is the best match so far, and then lowers `best_distance`. At most a
// third of its letters may differ, or it would be a different word.
bool is_near(std::string_view typed, std::string_view candidate, std::size_t& best_distance) {
  const std::size_t distance = edit_distance(typed, candidate);
  if (distance == 0 || distance >= best_distance || distance * 3 > candidate.size()) return false;
  best_distance = distance;
  return true;
}

// Returns the command that the first one or two words resemble or mean, or an empty string.
std::string nearest_command(const std::vector<std::string>& positional) {
  // Meaning comes before spelling, or "cert list" would become "alert list".
  if (std::string meant = command_by_meaning(positional); !meant.empty()) return meant;
  std::size_t best_distance = kEditDistanceMax + 1;
  std::string nearest;
  const std::string two =
      positional.size() > 1 ? fmt::format("{} {}", positional[0], positional[1]) : positional[0];
  for (const Command& command : public_commands()) {
    const std::string_view first = command.name.substr(0, command.name.find(' '));
    // A correct first word must not make any second word a near miss, as in "passwd alice".
    const std::size_t verb_size = command.name.size() - first.size();
    if (first == positional.front() && edit_distance(two, command.name) > verb_size / 2) continue;
    if (is_near(two, command.name, best_distance)) nearest = command.name;
    if (is_near(positional.front(), first, best_distance)) nearest = first;
  }
  if (find_command(nearest) != nullptr) return nearest;
  if (std::string meant = command_by_noun(positional); !meant.empty()) return meant;
  if (!nearest.empty()) return nearest;
  for (const Command& command : public_commands())
    if (command.name.ends_with(" " + positional.front())) return std::string(command.name);
  return {};
}

// Returns the longest command that the first words name, and removes them. Returns null if there is
// none.
const Command* take_name(std::vector<std::string>& positional) {
  constexpr std::ptrdiff_t kNameWordsMax = 2;
  for (auto count = std::min(std::ssize(positional), kNameWordsMax); count > 0; --count) {
    const Command* command =
        find_command(join(std::span(positional.begin(), positional.begin() + count), " "));
    if (command == nullptr) continue;
    positional.erase(positional.begin(), positional.begin() + count);
    return command;
  }
  return nullptr;
}

std::string commands_starting_with(const std::string& words) {
  std::string names;
  for (const Command& command : public_commands())
    if (command.name.starts_with(words + " ")) append_item(names, command.name);
  return names;
}

Result<const Command*> take_command(std::vector<std::string>& positional) {
  if (positional.empty())
    return failure("No command is given. Run 'tandemqctl --help' for a list.");
  if (const Command* command = take_name(positional)) return command;
  if (const std::string longer = commands_starting_with(join(positional, " ")); !longer.empty())
    return failure("'{}' needs one more word: {}.", join(positional, " "), longer);
  return failure(unknown_command_error(positional));
}

// Converts the text to the argument's type. An invalid number stays text, so that check_arguments()
// reports the allowed values.
Json value_of(const CommandArgument& argument, const std::string& text) {
  if (argument.type != Type::number) return text;
  const auto number = parse_named_number(argument.name, text);
  return number ? Json(*number) : Json(text);
}

std::string nearest_option(const Command& command, std::string_view typed) {
  std::size_t best_distance = kEditDistanceMax + 1;
  std::string nearest;
  for (const CommandArgument& argument : command.arguments)
    if (is_typed_option(argument) && is_near(typed, name_of(argument).substr(2), best_distance))
      nearest = name_of(argument);
  return nearest.empty() ? "" : fmt::format(" Did you mean {}?", nearest);
}

Result<void> apply_option(Request& request, const Option& option) {
  const CommandArgument* const argument = option_named(*request.command, option.name);
  const std::string name(typed_name(*request.command));
  if (argument == nullptr)
    return failure("'{}' has no option --{}.{}", name, option.name,
                   nearest_option(*request.command, option.name));
  if (argument->kind == Kind::flag && option.value)
    return failure("--{} takes no value.", option.name);
  if (argument->name == "file") {
    request.file = *option.value;
  } else if (argument->name == "stdin") {
    request.payload_stdin = true;
  } else if (argument->name == "name" && request.arguments.contains("name")) {  // Repeatable.
    request.arguments["name"] =
        fmt::format("{},{}", text_of(request.arguments, "name"), *option.value);
  } else {
    request.arguments[std::string(argument->name)] =
        argument->kind == Kind::flag ? Json(true) : value_of(*argument, *option.value);
  }
  return {};
}

// Returns the advice for an option such as "-r", with the meaning that Mosquitto's tools give it.
std::string short_option_advice(const Command& command, const std::string& word) {
  if (word == "-h" || word == "-p" || word == "-P")
    return " tandemqctl uses the admin socket, and needs no host, port or login.";
  std::string similar;
  for (const CommandArgument& argument : command.arguments) {
    const bool is_meant = argument.name.starts_with(word.substr(1)) ||
                          (word == "-m" && argument.name == "payload") ||
                          (word == "-t" && argument.name == "filter");
    if (!is_meant || argument.api_only) continue;
    if (argument.is_positional())
      return fmt::format(" Give {} without an option.", name_of(argument));
    append_item(similar, name_of(argument), " or ");
  }
  return similar.empty() ? "" : fmt::format(" Did you mean {}?", similar);
}

// A dash and a letter must never become a payload, a topic or a name by mistake.
Result<void> refuse_short_options(const Command& command, const std::vector<std::string>& words) {
  if (words.empty()) return {};
  return failure("'{}' has no option {}.{} If it is an argument, put -- before it.",
                 typed_name(command), words.front(), short_option_advice(command, words.front()));
}

Result<void> apply_positional(Request& request, const std::vector<std::string>& positional) {
  std::size_t used = 0;
  for (const CommandArgument& argument : request.command->arguments) {
    if (used >= positional.size()) break;
    if (argument.kind == Kind::word) {
      request.arguments[std::string(argument.name)] = value_of(argument, positional[used++]);
    } else if (argument.kind == Kind::words) {
      Json list = Json::array();
      while (used < positional.size()) list.push_back(positional[used++]);
      request.arguments[std::string(argument.name)] = std::move(list);
    }
  }
  if (used < positional.size() && find_argument(*request.command, "password") != nullptr)
    return failure("A password cannot be an argument.");
  if (used < positional.size() && request.command->name == "acl set")
    return failure(
        "'acl set' replaces all rules. Save the output of 'tandemqctl acl show', edit it as a "
        "Mosquitto ACL file, and give it with --file.");
  if (used < positional.size()) return failure("'{}' is one word too many.", positional[used]);
  return {};
}

// Returns the end of an error about the command's arguments.
std::string usage_hint(const Command& command) {
  std::string advice;
  if (find_argument(command, "password") != nullptr)
    advice = "The password is read from the terminal or the standard input. ";
  else if (command.name == "acl check")
    advice = "To test a user's rights, use 'acl test ACTION TOPIC --user=USER'. ";
  return fmt::format("{}Usage: tandemqctl {}", advice, usage_of(command));
}

Result<void> check(const Request& request) {
  const int payloads = (request.arguments.contains("payload") ? 1 : 0) +
                       (request.arguments.contains("payload_base64") ? 1 : 0) +
                       (request.file.empty() ? 0 : 1) + (request.payload_stdin ? 1 : 0);
  if (payloads > 1)
    return failure("PAYLOAD, --payload-base64, --file and --stdin exclude each other.");
  return check_arguments(*request.command, request.arguments, ArgumentSource::command_line);
}

// Fails with the new name if the words begin with an old command.
Result<void> check_not_renamed(const std::vector<std::string>& positional) {
  std::string typed;
  for (const std::string& word : positional) {
    if (typed.empty() && word == "help") continue;
    typed += typed.empty() ? word : " " + word;
    if (std::string error = old_command_error(typed); !error.empty())
      return failure(std::move(error));
  }
  return {};
}

// Returns the form of `command` that a flag selects, and removes that flag; or else `command`.
// Fails if an option is old, or belongs to another form.
Result<const Command*> take_form(const Command& command, std::vector<Option>& options) {
  const auto forms = forms_of(command);
  const Command* chosen = &command;
  const auto selector = std::ranges::find_if(options, [&](const Option& given) {
    return !given.value && forms.contains("--" + given.name);
  });
  if (selector != options.end()) {
    chosen = forms.at("--" + selector->name);
    options.erase(selector);
  }
  for (const Option& option : options) {
    if (option_named(*chosen, option.name) != nullptr) continue;
    if (const Rename* old = find_rename(NameKind::option, "--" + option.name, typed_name(*chosen)))
      return failure("{} is now {}. Usage: tandemqctl {}", old->old_name, old->new_name,
                     usage_of(*chosen));
    for (const auto& form : forms)
      if (option_named(*form.second, option.name) != nullptr)
        return failure("--{} needs {}. Usage: tandemqctl {}", option.name, form.first,
                       usage_of(*form.second));
  }
  return chosen;
}

// Extracts the options that are common to all commands.
Request take_common_options(std::vector<Option>& options) {
  Request request;
  std::vector<Option> others;
  for (Option& option : options) {
    if (option.name == "socket" && option.value) {
      request.socket = std::move(*option.value);
    } else if (option.name == "json" && !option.value) {
      request.json = true;
    } else if (option.name == "help" && !option.value) {
      request.action = Request::Action::help;
    } else if (option.name == "version" && !option.value) {
      request.action = Request::Action::version;
    } else {
      others.push_back(std::move(option));
    }
  }
  options = std::move(others);
  return request;
}

// ---------------------------------------------------------------- synonyms

// Both fields are lists with commas. A typed word also matches with an added "s".
struct Synonyms {
  std::string_view typed;
  std::string_view meant;  // The most likely one comes first.
};

constexpr Synonyms kNounSynonyms[] = {
    {"user,password,passwd,pw,dynsec", "passwd"},
    {"client,connection,conn,device,session,who", "clients,sessions,passwd"},
    {"queue,queued,backlog", "queue,clients"},
    {"cert,certificate,ssl,tls", "tls"},
    {"acl,rule,role,group,permission", "acl"},
    {"config,conf,configuration,setting,option,listener,port", "config"},
    {"retain,retained", "retained"},
    {"subs,subscription,subscriber", "subscriptions"},
    {"sub,listen", "subscribe,subscriptions"},
    {"topic", "topics"},
    {"bridge", "bridge"},
    {"account,admin", "admin"},
    {"backup,snapshot", "backup"},
    {"db,database,persistence", "store"},
    {"log,tail", "events"},
    {"status,stat,statistic,info,metric,uptime,cluster,node", "status"},
};

constexpr Synonyms kVerbSynonyms[] = {
    {"list,ls,count,status", "list,show,status"},
    {"show,get,info,view,print,dump", "show,get,list,info"},
    {"add,create,new,set,edit,change,update,install,password,passwd", "set,add,create"},
    {"delete,del,remove,rm,clear,flush,purge", "delete,remove,purge,unset"},
    {"check,test,validate", "check,test,verify"},
    {"renew,generate", "issue,generate"},
    {"stop,disable", "pause"},
    {"start,enable", "resume"},
};

// The words and phrases that name a whole task.
constexpr Synonyms kTaskSynonyms[] = {
    {"pub,send", "publish"},
    {"reload", "config reload"},
    {"kick,disconnect,kill", "clients kick"},
    {"adduser,useradd", "passwd set"},
    {"deluser,userdel", "passwd delete"},
    {"debug,loglevel,log set", "log level"},
    {"save", "backup create"},
    {"ping", "health"},
    {"failover", "switchover"},
    {"dashboard,web,ui", "console"},
    {"migrate", "import mosquitto"},
    {"version", "tandemqctl --version"},
    {"config check,config test,config validate,check config,configtest", "tandemqd --check-config"},
};

// Returns the meanings from the first row that has the word, or an empty list.
std::vector<std::string_view> meanings_in(std::span<const Synonyms> table, std::string_view word) {
  for (const Synonyms& row : table)
    for (const std::string_view typed : split(row.typed, ','))
      if (word == typed || word == std::string(typed).append("s")) return split(row.meant, ',');
  return {};
}

bool can_be_suggested(std::string_view words) {
  return std::ranges::count(public_commands(), words, &Command::name) > 0;
}

std::string command_for_verb(std::string_view noun, std::string_view verb) {
  std::vector<std::string_view> actions = meanings_in(kVerbSynonyms, verb);
  actions.insert(actions.begin(), verb);
  for (const std::string_view subject : meanings_in(kNounSynonyms, noun)) {
    for (const std::string_view action : actions) {
      std::string command = fmt::format("{} {}", subject, action);
      if (can_be_suggested(command)) return command;
    }
  }
  return {};
}

// Returns the command that the noun itself names, or else the one that lists such things.
std::string command_for_noun(std::string_view noun) {
  for (const std::string_view subject : meanings_in(kNounSynonyms, noun))
    if (can_be_suggested(subject)) return std::string(subject);
  return command_for_verb(noun, "list");
}

// Returns the command line that starts or stops the broker, if the words ask for that.
std::string command_for_service(std::string_view verb, std::string_view noun) {
  if (!noun.empty() && noun != "broker" && !noun.starts_with("tandemq")) return {};
  if (verb == "start") return advice_for(Advice::start_command);
  return verb == "stop" || verb == "shutdown" ? advice_for(Advice::stop_command) : "";
}

// Returns two words in lower case, which may be empty. "list-users" and "listUsers" count as two.
std::vector<std::string> first_two_words(const std::vector<std::string>& words) {
  std::string spaced;
  for (const char c : join(words, " ")) {
    if (c >= 'A' && c <= 'Z' && !spaced.empty() && spaced.back() >= 'a') spaced += ' ';
    spaced += c;
  }
  std::vector<std::string> parts = split_words(to_lower(spaced), " -_");
  parts.resize(2);
  return parts;
}

}  // namespace

std::string unknown_command_error(const std::vector<std::string>& words) {
  const std::string choices = commands_starting_with(words.front());
  const std::string nearest = nearest_command(words);
  const std::string guess = nearest.empty() ? "" : fmt::format(" Did you mean '{}'?", nearest);
  if (!choices.empty() && words.size() > 1)
    return fmt::format("Unknown command '{} {}'.{} These exist: {}.", words[0], words[1], guess,
                       choices);
  // The arguments probably follow the habits of another tool too.
  if (words.size() > 1 && can_be_suggested(nearest))
    return fmt::format("Unknown command '{}'.{} {}", words.front(), guess,
                       usage_hint(*find_command(nearest)));
  return fmt::format("Unknown command '{}'.{} Run 'tandemqctl --help' for a list.", words.front(),
                     guess);
}

Result<Request> parse_request(const std::vector<std::string>& words) {
  TRY(parts, split_arguments(words));
  std::vector<std::string>& positional = parts->positional;
  Request request = take_common_options(parts->options);
  const bool is_bare =
      positional.empty() && parts->options.empty() && parts->short_options.empty() && !request.json;
  const bool asks_help = request.action == Request::Action::help || is_bare;
  if (request.action == Request::Action::version) {
    for (const Option& option : parts->options) request.verbose |= option.name == "verbose";
    return request;
  }
  TRY(current, check_not_renamed(positional));
  if (asks_help || (!positional.empty() && positional.front() == "help")) {
    if (!asks_help) positional.erase(positional.begin());
    request.action = Request::Action::help;
    const Command* command = take_name(positional);
    if (positional.size() > 2) positional.resize(2);
    request.topic = command != nullptr ? std::string(command->name) : join(positional, " ");
    return request;
  }
  Result<const Command*> command = take_command(positional);
  if (command) command = take_form(**command, parts->options);
  if (!command) return tl::unexpected(command.error());
  request.command = *command;
  Result<void> result = refuse_short_options(**command, parts->short_options);
  if (result) result = apply_positional(request, positional);
  for (const Option& option : parts->options)
    if (result) result = apply_option(request, option);
  if (result) result = check(request);
  if (result) return request;
  return failure("{} {}", result.error().text, usage_hint(*request.command));
}

std::string command_by_meaning(const std::vector<std::string>& words) {
  const std::vector<std::string> parts = first_two_words(words);
  for (const std::string& phrase : {join(parts, " "), parts[0], parts[1]})
    if (const auto tasks = meanings_in(kTaskSynonyms, phrase); !tasks.empty())
      return std::string(tasks.front());
  std::string command = command_for_verb(parts[0], parts[1]);
  // The verb may come first, but "passwd admin" is about a user with that name.
  if (command.empty() && parts[0] != "passwd") command = command_for_verb(parts[1], parts[0]);
  return command.empty() ? command_for_service(parts[0], parts[1]) : command;
}

std::string command_by_noun(const std::vector<std::string>& words) {
  const std::vector<std::string> parts = first_two_words(words);
  // In "client queue meter7", the second noun is the subject.
  if (words.size() > 2 && command_for_noun(parts[0]) == "clients list" &&
      !meanings_in(kNounSynonyms, parts[1]).empty())
    return command_by_noun({words.begin() + 1, words.end()});
  // The verb may be missing before an argument, as in "passwd anna" or "backup /mnt/nas".
  for (const std::string_view subject : meanings_in(kNounSynonyms, parts[0])) {
    for (const char* const verb : {"get", "show", "peek", "set", "create"}) {
      std::string with_verb = fmt::format("{} {}", subject, verb);
      if (words.size() > 1 && can_be_suggested(with_verb)) return with_verb;
    }
  }
  const std::string command = command_for_noun(parts[0]);
  return command.empty() ? command_for_noun(parts[1]) : command;
}

}  // namespace tandemq

#include "cli/command_hints.hpp"

#include "admin/commands/command.hpp"
#include "base/fmt.hpp"
#include "base/platform.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <span>
#include <string_view>

namespace tandemq {
namespace {

// Both fields are lists with commas. A typed word also matches with an added "s".
struct Synonyms {
  std::string_view typed;
  std::string_view meant;  // The most likely one comes first.
};

constexpr Synonyms kNounSynonyms[] = {
    {"user,password,passwd,pw,dynsec", "passwd"},
    {"client,connection,conn,device,session,who", "clients,sessions,passwd"},
    {"queue,backlog", "queue,clients"},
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

std::string command_by_meaning(const std::vector<std::string>& words) {
  const std::vector<std::string> parts = first_two_words(words);
  for (const std::string& phrase : {join(parts, " "), parts[0], parts[1]})
    if (const auto tasks = meanings_in(kTaskSynonyms, phrase); !tasks.empty())
      return std::string(tasks.front());
  std::string command = command_for_verb(parts[0], parts[1]);
  if (command.empty()) command = command_for_verb(parts[1], parts[0]);
  return command.empty() ? command_for_service(parts[0], parts[1]) : command;
}

std::string command_by_noun(const std::vector<std::string>& words) {
  const std::vector<std::string> parts = first_two_words(words);
  // The verb may be missing before an argument, as in "passwd anna" or "backup /mnt/nas".
  for (const std::string_view subject : meanings_in(kNounSynonyms, parts[0])) {
    for (const char* const verb : {"get", "show", "set", "create"}) {
      std::string with_verb = fmt::format("{} {}", subject, verb);
      if (words.size() > 1 && can_be_suggested(with_verb)) return with_verb;
    }
  }
  const std::string command = command_for_noun(parts[0]);
  return command.empty() ? command_for_noun(parts[1]) : command;
}

}  // namespace tandemq

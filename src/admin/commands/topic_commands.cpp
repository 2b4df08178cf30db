// The commands that browse the tree of topics.
#include "admin/commands/command_table.hpp"

namespace tandemq::command_table {
namespace {

constexpr CommandArgument kTopicStarts = optional(
    words("start",
          "Up to 64 branches, each with a final '/' (default: the root, which is ''). A name after "
          "the '/' begins the list there: 'hall/m'."));

constexpr Command kTopicCommands[] = {
    {.name = "topics list",
     .group = Group::messages,
     .description = "Lists one level of the topic tree, with message rates. Each rate includes all "
                    "subtopics. A topic without a retained message appears only when a message is "
                    "published to it. $SYS is listed only if you give it as BRANCH.",
     .effect = Effect::reads,
     .response = Response::rows,
     .arguments = {optional(word("branch", "The parent topic (default: the root).")),
                   number("limit", UINT32_MAX,
                          "The maximum number of rows, up to 1,000 (default: 100).")},
     .columns = {{"topic", "TOPIC"},
                 {"has_more", "MORE BELOW"},
                 {"retained", "RETAINED", Show::text, 1},
                 {"in_per_s", "MESSAGES/S", Show::count},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"last_at", "LAST", Show::age, 3}}},

    {.name = "topics watch",
     .api_only = true,
     .group = Group::messages,
     .description = "Shows branches of the topic tree and their changes, until interrupted. It "
                    "lists 100 children of each branch, and repeats a row within a second if it "
                    "changes.",
     .effect = Effect::reads,
     .response = Response::live,
     .arguments = {kTopicStarts},
     .columns = {{"last_at", "LAST", Show::time},
                 {"in_per_s", "MESSAGES/S", Show::count},
                 {"topics_below", "TOPICS BELOW", Show::count, 1},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"topic", "TOPIC"}}},

    {.name = "topics values",
     .api_only = true,
     .group = Group::messages,
     .description =
         "Shows the last values in branches of the topic tree, until interrupted. It works like "
         "'topics watch', but adds the first 256 bytes of each topic's last payload.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {kTopicStarts},
     .columns = {{"last_at", "LAST", Show::time},
                 {"in_per_s", "MESSAGES/S", Show::count, 1},
                 {"payload_bytes", "SIZE", Show::bytes, 2},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},

    {.name = "topics follow",
     .api_only = true,
     .group = Group::messages,
     .description =
         "Shows a sample of the messages to a topic and below it, until interrupted. It begins "
         "with the topic's last value. After a burst of 50, it shows 20 messages per second from "
         "the topic, truncated to 256 KB, and 5 from its subtopics, truncated to 256 bytes. Unlike "
         "'subscribe', it is not a client, and is cheap on a busy branch.",
     .effect = Effect::reads_sensitive,
     .response = Response::live,
     .arguments = {word("topic", "The topic or branch, without wildcards.")},
     .columns = {{"at", "TIME", Show::time},
                 {"qos", "QOS", Show::text, 2},
                 {"publisher", "PUBLISHER", Show::text, 1},
                 {"topic", "TOPIC"},
                 {"payload", "PAYLOAD", Show::payload}}},
};

}  // namespace

std::span<const Command> topic_commands() {
  return kTopicCommands;
}

}  // namespace tandemq::command_table

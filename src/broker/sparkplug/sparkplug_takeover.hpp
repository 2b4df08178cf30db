// Keeps the view of Sparkplug hosts true through a takeover or a restart. Hosts and edge nodes have
// clean sessions, so the log alone cannot do that. docs/SPARKPLUG.md explains the five rules:
//
//   1. A host's will is published before the first client is served.
//   2. An NDEATH waits, and is dropped when its node is back (broker/clients/will.hpp).
//   3. A host that returns gets each NDEATH that it has missed.
//   4. A node whose birth that host has missed is asked for a rebirth.
//   5. Hosts are served first.
//
// The hosts that are away, and the news that they have missed, are in the log (SparkplugNoted).
#pragma once

#include "broker/step.hpp"
#include "topic/sparkplug_topic.hpp"

namespace tandemq {

// At the start of a term, for each stored will. Returns true for a host's will, which must not
// wait.
bool resume_sparkplug_will(Step& step, const WillSet& will);
// At the start of a term, before those calls.
void resume_sparkplug(Step& step);
// Returns whether this CONNECT goes to the front of the queues. Its login is not checked yet, so
// each host has only a few such places.
bool claim_host_priority(BrokerContext& context, const mqtt::Connect& packet);

// A waiting will was dropped. If it is an NDEATH, hosts still need it if the node dies unborn.
void note_dropped_death(Step& step, const WillSet& dropped);
// These two need the targets of the message in BrokerContext::routing. `is_seen`: by any host.
void note_birth_for_hosts(Step& step, const SparkplugTopic& birth, bool is_seen);
void note_death_for_hosts(Step& step, const Message& death);
// A connection has ended. If it was that of a node whose NDEATH was dropped, and it has left no
// NDEATH of its own, the dropped one is published after all.
void publish_owed_death(Step& step, const Connection& ended);

// The handler of Due::Kind::sparkplug: applies rules 3 and 4 to a page of notes, and removes notes
// that no host needs.
void catch_up_hosts(Step& step);

}  // namespace tandemq

// Keeps what Sparkplug hosts know correct across a takeover or a restart. Hosts and edge nodes have
// clean sessions, so the log alone cannot do that. docs/SPARKPLUG.md explains the five rules:
//
//   1. A host's will is published before the first client is served.
//   2. An NDEATH waits, and is dropped when its node is back (broker/clients/will.hpp).
//   3. A host that returns gets each NDEATH that it has missed.
//   4. A node whose birth that host has missed is asked for a rebirth.
//   5. Hosts are served first.
//
// The hosts that are away, and the events that they have missed, are in the log
// (SparkplugNoted). Core thread.
#pragma once

#include "broker/step.hpp"
#include "topic/sparkplug_topic.hpp"

namespace tandemq {

// Adds the node or host of a stored will to the view at the start of a term. Returns true for a
// host's will, which must not wait.
bool resume_sparkplug_will(Step& step, const WillSet& will);
// Restores the offline hosts from the log at the start of a term, before resume_sparkplug_will().
void resume_sparkplug(Step& step);
// Returns whether this CONNECT is from an awaited host and goes to the front of the queues. Its
// login is not checked yet, so each host gets this priority only a few times.
bool claim_host_priority(BrokerContext& context, const mqtt::Connect& packet);

// Keeps a waiting will that was dropped if it is an NDEATH. Hosts still need it if the node dies
// before its next birth.
void note_dropped_death(Step& step, const WillSet& dropped);
// These two record a birth or death that an offline host has missed. They need the targets of the
// message in BrokerContext::routing. `is_seen` says whether any host has received the birth.
void note_birth_for_hosts(Step& step, const SparkplugTopic& birth, bool is_seen);
void note_death_for_hosts(Step& step, const Message& death);
// Publishes a node's dropped NDEATH after all, if its connection has ended without a new one.
void publish_owed_death(Step& step, const Connection& ended);

// Applies rules 3 and 4 to a page of notes, and removes notes that no host needs. It is the handler
// of Due::Kind::sparkplug.
void catch_up_hosts(Step& step);

}  // namespace tandemq

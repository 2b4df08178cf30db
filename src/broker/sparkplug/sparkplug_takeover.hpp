// Keeps what Sparkplug hosts know correct across a takeover or a restart. Hosts and edge nodes have
// clean sessions, so the log alone cannot do that. docs/guides/sparkplug.md explains the five
// rules:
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
#include "mqtt/topic/sparkplug_topic.hpp"

namespace tandemq {

// Adds the node or host of a stored will to the SparkplugView after a takeover or a restart.
// Returns true for a host's will, which the caller must publish at once.
bool resume_sparkplug_will(Step& step, const WillSet& will);
// Restores the offline hosts from the log at the start of a term, before resume_sparkplug_will().
void resume_sparkplug(Step& step);
// Returns whether this CONNECT is from an awaited host and goes to the front of the queues. Its
// login is not checked yet, so each host gets this priority only a few times.
bool claim_host_priority(BrokerContext& context, const mqtt::Connect& packet);

// Saves the payload of a will in the log if it is an NDEATH that was dropped because its node has
// returned. Hosts still need it if the node dies before its next birth.
void note_dropped_death(Step& step, const WillSet& dropped);
// Records in the log whether a host has missed this birth since the takeover. Needs the receivers
// of the message in BrokerContext::routing. `is_seen` says whether any host is among them.
void note_birth_for_hosts(Step& step, const SparkplugTopic& birth, bool is_seen);
// Records in the log whether a host has missed this NDEATH since the takeover, and republishes the
// node's earlier saved ones. Needs the receivers of the message in BrokerContext::routing.
void note_death_for_hosts(Step& step, const Message& death);
// Publishes the NDEATH that was dropped when this node returned after a takeover, if its connection
// has now ended without a will or another NDEATH.
void publish_owed_death(Step& step, const Connection& ended);

// Sends hosts that have returned after a takeover the next page of NDEATHs that they have missed,
// and asks nodes whose birth they have missed for a rebirth. Removes the notes that no host needs,
// and sets its own timer (Due::Kind::sparkplug).
void catch_up_hosts(Step& step);

}  // namespace tandemq

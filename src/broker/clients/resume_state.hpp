// Resumes a State after a restart or a takeover. All its clients have just lost their connections,
// so their sessions are suspended, their wills wait for mqtt.will_grace_s, and everything that
// expires gets a timer. The work is done in pages, so that a broker with a million sessions serves
// at once, and a client that connects meanwhile is resumed first. Data that no client could have
// stored, such as from an edited backup, are removed and reported as ProblemKind::invalid_data.
// Core thread.
#pragma once

#include "mqtt/topic/topic_tree.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

class Step;

// The progress of the resumption. Part of OngoingWork.
struct StateResumption {
  bool wills_done = false;
  std::string will_from;    // The client id of the next will.
  std::size_t session = 0;  // The next session.
  TopicCursor retained;
};

// Starts suspending the stored sessions and setting the timers of wills, sessions and retained
// messages after a restart or a takeover. Does the first page; timers do the rest.
void resume_state(Step& step);
// Resumes the next page of stored wills, sessions and retained messages, and sets a timer if more
// remain.
void resume_page(Step& step);
// Resumes the will and the session of this client ahead of their turn, before it is served.
void resume_client(Step& step, std::string_view client_id);

}  // namespace tandemq

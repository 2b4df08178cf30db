// A State that was recovered or taken over is resumed. All its clients have lost their connections
// just now: their sessions are suspended, their wills wait for mqtt.will_grace_s, and what expires
// gets its timer. This goes in pages, so that a broker of a million sessions serves at once. A
// client that connects meanwhile comes first. Data that no client could have stored, such as from
// an edited backup, are removed on the way, and reported as ProblemKind::invalid_data. Core thread.
#pragma once

#include "topic/topic_tree.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace tandemq {

class Step;

// The progress of this.
struct StateResumption {
  bool wills_done = false;
  std::string will_from;    // Client id of the next will.
  std::size_t session = 0;  // The next session.
  TopicCursor retained;
};

// Does the first page.
void resume_state(Step& step);
// Does the next page, and sets the timer for the one after it.
void resume_page(Step& step);
// Does what is left for this client, before it is served.
void resume_client(Step& step, std::string_view client_id);

}  // namespace tandemq

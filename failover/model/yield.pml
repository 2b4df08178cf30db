/* Two nodes without a witness meet again after a split. Node 0 leads in the older term and has
 * acknowledged a message alone. Node 1 leads in the newer term, and a client may reach it at any
 * moment. See docs/internals/failover-model.md. A macro selects a wrong order of steps. */

#define STARTS_MAX 2 /* Restarts after which the lead counts as flapping. */

byte term[2];
bool leads[2] = true;
bool stopping[2];  /* A restart has begun; the node still acknowledges. */
bool acknowledged; /* Node 1 has acknowledged something since the fork. */
bool yielded;      /* Node 1 has recorded that it is outdated. */
bool knows;        /* Node 0 has learned that since its last start. */
bool deposed;
bool first_look;   /* WITHOUT_SECOND_LOOK: node 1 had served nobody when it began to stop. */
byte starts;

inline begin_term(node, above) {
  term[node] = above + 1;
  leads[node] = true;
  printf("node %d leads in term %d\n", node, term[node]);
  starts++;
  assert(starts <= STARTS_MAX)
}

active proctype pair() {
  term[0] = 1;
  term[1] = 2;
end:
  do
  :: atomic { leads[1] && !acknowledged && !deposed ->
       acknowledged = true;
       printf("node 1 acknowledges a message\n") }

  /* Node 1 hears of node 0 while it leads, and steps aside. */
  :: atomic { leads[1] && !stopping[1] && !acknowledged && !deposed ->
       stopping[1] = true;
       first_look = true }
  :: atomic { stopping[1] -> stopping[1] = false; leads[1] = false; printf("node 1 stops\n") }

  /* Node 1 has restarted, and looks at its log again. */
#ifdef WITHOUT_SECOND_LOOK
  :: atomic { !leads[1] && !yielded && first_look -> yielded = true; assert(!acknowledged) }
#else
  :: atomic { !leads[1] && !yielded && !acknowledged -> yielded = true }
  :: atomic { !leads[1] && !yielded && acknowledged -> begin_term(1, term[1]) }
#endif

  /* Node 0 restarts for a term above both. */
#ifdef TERM_BEFORE_YIELD
  :: atomic { leads[0] && term[0] < term[1] && !acknowledged -> leads[0] = false; knows = true }
  :: atomic { leads[1] && term[1] < term[0] && acknowledged -> leads[1] = false }
#else
  :: atomic { leads[0] && term[0] < term[1] && yielded -> leads[0] = false; knows = true }
#endif
#ifdef TERM_NOT_ABOVE_BOTH
  :: atomic { !leads[0] && knows -> knows = false; begin_term(0, 0) }
#else
  :: atomic { !leads[0] && knows -> knows = false; begin_term(0, term[1]) }
#endif

  /* Both have acknowledged something, so the term decides. */
  :: atomic { leads[0] && acknowledged && !yielded && term[0] < term[1] ->
       leads[0] = false;
       deposed = true }

  :: timeout -> break
  od;
  assert(leads[0] != leads[1]);
  assert(leads[0] == !acknowledged)
}

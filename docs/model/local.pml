/*
 * A model of local transactions: two actors of one group, and two transactions that visit them in opposite orders.
 * See README.md and actors/replica/internal/master/segments.go.
 *
 * The transactions hold turns in memory, and build on uncommitted entries. Two masters fail at any step.
 */
#ifndef TURNS_APART
#define TURNS_APART 0
#endif
#ifndef HELD_UNLOCKED
#define HELD_UNLOCKED 0
#endif
#ifndef CYCLE_UNNOTICED
#define CYCLE_UNNOTICED 0
#endif

/* A state is the set of the transactions that took effect at an actor. Transaction t starts at actor t; 0 is older. */
#define has(state, t) ((state) >> (t) & 1)

/* The stages of the pipeline. Each has the states after its last turn, and the transactions that are answered by then. */
typedef Stage { byte state[2], answered }
Stage open, proposed, committed;

/* The state after a held turn; 0: the actor has none. */
byte held[2];
byte failovers = FAILOVERS;

#define differ(a, b) (a.state[0] != b.state[0] || a.state[1] != b.state[1] || a.answered != b.answered)

inline copy(to, from) { to.state[0] = from.state[0]; to.state[1] = from.state[1]; to.answered = from.answered }

/* The last handler has returned, and the master records both turns. */
inline record(t) {
  assert(!has(open.state[1 - t], t)); /* a transaction takes effect once */
  open.state[1 - t] = open.state[1 - t] | 1 << t;
  if
  :: TURNS_APART -> copy(proposed, open)
  :: else
  fi;
  open.state[t] = held[t]
}

inline answer(t) { open.answered = open.answered | 1 << t; held[t] = 0 }

#define mayRun(t) (held[t] && (!held[1 - t] || HELD_UNLOCKED))

#define transaction(t) \
  /* The caller repeats its request until it has an answer. */ \
  :: d_step { !has(open.answered, t) && !held[t] -> held[t] = open.state[t] | 1 << t } \
  :: d_step { mayRun(t) -> record(t); answer(t) } \
  /* The receiver rejects. */ \
  :: d_step { mayRun(t) -> answer(t) }

init {
  do
  transaction(0)
  transaction(1)
  :: d_step { held[0] && held[1] && !CYCLE_UNNOTICED -> held[1] = 0 }
  :: d_step { differ(proposed, open) -> copy(proposed, open) }
  :: d_step {
    differ(committed, proposed) ->
    assert((committed.state[0] & proposed.state[0]) == committed.state[0]); /* no effect is lost */
    copy(committed, proposed);
    assert(committed.state[0] == committed.state[1]) /* each entry leaves whole transactions */
  }
  :: d_step { failovers > 0 -> failovers--; copy(proposed, committed); copy(open, committed); held[0] = 0; held[1] = 0 }
  :: timeout ->
    assert(committed.answered == 3); /* nothing stays blocked */
    break
  od
}

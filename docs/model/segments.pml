/*
 * A model of transactions that take their commits per group: four actors, in every division into groups.
 * See README.md, and segments.go, route.go, forwards.go and hurry.go in actors/replica/internal/master.
 *
 * A transaction's first actor sorts its sends by group, and forwards the reply of one of them. Any set of the receivers may reject.
 * A second transaction visits three of the actors in the opposite order, and either of the two is older.
 * A transaction starts again as often as necessary. A log entry is one step, and sends arrive late and repeatedly.
 * FAULTS limits the sum of failovers, splits, errors of handlers, and segments that end early. Each may happen at any step.
 *
 * A hurry always arrives, so patienceMax can't hide a missing one. The model leaves out receivers that add sends, and erasures.
 * local.pml has uncommitted entries. transaction.pml has readers, low-water marks and unavailable receivers.
 */
#define ACTORS 4
#define TXS 2

#ifndef DECIDED_APART
#define DECIDED_APART 0
#endif
#ifndef INNER_SEND_DELIVERED
#define INNER_SEND_DELIVERED 0
#endif
#ifndef HELD_REFUSAL_UNLOGGED
#define HELD_REFUSAL_UNLOGGED 0
#endif
#ifndef FORWARD_NOT_STORED
#define FORWARD_NOT_STORED 0
#endif
#ifndef OVERTAKER_REJECTS
#define OVERTAKER_REJECTS 0
#endif
#ifndef ORDER_IGNORED
#define ORDER_IGNORED 0
#endif
#ifndef HURRY_STOPS_AT_LOGGED
#define HURRY_STOPS_AT_LOGGED 0
#endif
#ifndef HURRY_STOPS_AT_HELD
#define HURRY_STOPS_AT_HELD 0
#endif

/* In the order of their sends, transaction 0 has the actors 0, 1, 2 and 3. Transaction 1 has 3, 2 and 0. */
#define actorAt(t, place) (t == 0 -> place : (place == 2 -> 0 : 3 - place))
#define last(t) (3 - (t))
#define members(t) (t == 0 -> 15 : 13)
/* The place of the send whose reply the first actor forwards. */
#define forwardPlace(t) (t == 0 -> forwardTo : 2)

/* Turns are numbered by their transaction and their position on its route. So turn s handles the send of turn s - 1. */
#define tx(s) ((s) / ACTORS)
#define position(s) ((s) % ACTORS)
#define first(t) ((t) * ACTORS)

/* The stages of a turn. The last two lock its actor. */
#define IDLE 0
#define HELD 1
#define LOGGED 2

/* Results. The rejection of actor a is REJECTED + a, and its reply is a + 1; 0 is an empty reply. */
#define NONE 0
#define OK 1
#define CONFLICT 2
#define OUT_OF_ORDER 3
#define FAILED 4
#define REJECTED 5

typedef Turn {
  /* The route. */
  byte actor;
  bool overtakes;
  byte stage;
  /* In the master's memory: the sender is in the same segment; something older waits; the next actor's answer. */
  bool inner, hurried;
  byte decision, forwarded;
  /* In the network, for good: the send for this turn, and the abort with which its sender has given it up. */
  bool sent;
  byte givenUp;
  /* The stored answer to that send. */
  byte answer, reply
}
Turn turn[TXS * ACTORS];

/* lock is 1 + the turn that locks an actor, or 0. */
byte group[ACTORS], lock[ACTORS];

/* applied is the set of actors at which a transaction took effect. forwardAt is the turn whose reply its caller wants. */
byte applied[TXS], outcome[TXS], forwardAt[TXS];
bool inOrder[TXS];

/* rejecting is the set of actors that reject transaction 0. */
byte oldest, rejecting, forwardTo = 1, faults = FAULTS;
hidden byte i, k, rank, lastGroup, unrouted, result, value, wasHeld;

#define has(set, a) ((set) >> (a) & 1)
#define rejects(s) (tx(s) == 0 && has(rejecting, turn[s].actor))
#define firstRejecting (has(rejecting, 1) -> 1 : (has(rejecting, 2) -> 2 : 3))

#define locked(s) (lock[turn[s].actor] > 0)
#define holder(s) (lock[turn[s].actor] - 1)
/* The send of a held turn is only in its receiver's queue. Any other may arrive until it has an answer. */
#define isLocal(s) (turn[s - 1].stage == HELD)
#define arrives(s) (position(s) > 0 && turn[s].stage == IDLE && (isLocal(s) || turn[s].sent && turn[s].answer == NONE))

/* The master hurries a held segment only if it may be in a cycle: the other transaction is logged, or waits too. */
#define heldAndHurried(s) (turn[s].stage == HELD && turn[s].hurried)
#define segmentHurried(t) (heldAndHurried(first(t)) || heldAndHurried(first(t) + 1) || heldAndHurried(first(t) + 2))
#define waitsLocally(s) (isLocal(s) && turn[s].stage == IDLE && locked(s))
#define otherWaits (waitsLocally(first(oldest) + 1) || waitsLocally(first(oldest) + 2) || waitsLocally(first(oldest) + 3))
#define mayBeInCycle(s) (turn[holder(s)].stage == LOGGED || otherWaits)
/* A late duplicate may have been sent without patience. */
#define impatient(s) \
  (isLocal(s) -> segmentHurried(tx(s)) && mayBeInCycle(s) && !HURRY_STOPS_AT_HELD : turn[s - 1].stage == IDLE || turn[s - 1].hurried)

/* An attempt is over once none of its sends can run. The model then forgets it, and uses its turns for the next attempt. */
#define isOver(s) (turn[s].stage == IDLE && (!turn[s].sent || turn[s].answer != NONE))
#define attemptOver(t) (isOver(first(t) + 1) && isOver(first(t) + 2) && isOver(first(t) + 3))

inline forget(t) {
  for (i : first(t) .. first(t) + last(t)) {
    turn[i].actor = 0; turn[i].overtakes = false; turn[i].sent = false; turn[i].givenUp = NONE; turn[i].answer = NONE; turn[i].reply = 0
  }
  forwardAt[t] = 0
}

/* The master's own group comes first, and that of the last send to another group last. A busy last actor keeps its place. */
#define groupAt(t, place) group[actorAt(t, place)]
#define isOwn(t, place) (groupAt(t, place) == groupAt(t, 0))
#define rankOf(t, place, busy) \
  (inOrder[t] && !ORDER_IGNORED -> 0 : \
    (isOwn(t, place) -> (busy && place == last(t) -> 3 : 0) : (groupAt(t, place) == lastGroup -> 2 : 1)))

inline route(t, busy) {
  for (i : 1 .. last(t)) { lastGroup = (isOwn(t, i) -> lastGroup : groupAt(t, i)) }
  k = first(t);
  turn[k].actor = actorAt(t, 0);
  unrouted = 14;
  for (rank : 0 .. 3) {
    for (i : 1 .. last(t)) {
      if
      :: rankOf(t, i, busy) == rank ->
        k++; unrouted = unrouted - (1 << i);
        turn[k].actor = actorAt(t, i); turn[k].overtakes = unrouted % (1 << i) > 0;
        forwardAt[t] = (i == forwardPlace(t) -> k : forwardAt[t])
      :: else
      fi
    }
  }
  skip
}

/* logSegment prepares the held turns up to one in one entry, and delivers the send of that turn. */
inline logSegment(end) {
  for (i : first(tx(end)) .. end) {
    if
    :: turn[i].stage == HELD ->
      turn[i].stage = LOGGED;
      turn[i].hurried = turn[i].hurried || turn[i].inner && turn[i - 1].hurried;
      turn[i + 1].sent = i == end || INNER_SEND_DELIVERED
    :: else
    fi
  }
  skip
}

inline prepare(s) {
  lock[turn[s].actor] = s + 1;
  turn[s].stage = HELD;
  if
  :: group[turn[s + 1].actor] != group[turn[s].actor] -> logSegment(s)
  :: else
  fi
}

/* endTurn applies or discards a turn. The turns before the forwarded one pass its reply on. */
inline endTurn(s) {
  if
  :: result == OK ->
    assert(!has(applied[tx(s)], turn[s].actor)); /* a transaction takes effect once */
    applied[tx(s)] = applied[tx(s)] | 1 << turn[s].actor;
    value = (s < forwardAt[tx(s)] -> value : turn[s].actor + 1)
  :: else -> value = 0
  fi;
  lock[turn[s].actor] = (turn[s].stage == IDLE -> lock[turn[s].actor] : 0);
  wasHeld = turn[s].stage == HELD;
  turn[s].stage = IDLE; turn[s].hurried = false; turn[s].decision = NONE; turn[s].forwarded = 0
}

inline answerCaller(t) {
  assert(result != OK || (t == 1 || rejecting == 0) && value == actorAt(t, forwardPlace(t)) + 1); /* a success has the forwarded reply */
  assert(result < REJECTED || result == REJECTED + firstRejecting); /* a rejection is the first in the order of the sends */
  assert(result != CONFLICT || t != oldest); /* the oldest loses no conflict */
  assert(result != OUT_OF_ORDER || !inOrder[t]); /* the run after an early rejection is in order */
  outcome[t] = (result == CONFLICT || result == OUT_OF_ORDER -> NONE : result);
  inOrder[t] = outcome[t] == NONE && (inOrder[t] || result == OUT_OF_ORDER);
  if
  :: attemptOver(t) -> forget(t)
  :: else
  fi
}

inline answerSender(s) {
  if
  :: HELD_REFUSAL_UNLOGGED && wasHeld && result != OK && result < REJECTED
  :: else -> turn[s].answer = result; turn[s].reply = (s <= forwardAt[tx(s)] && !FORWARD_NOT_STORED -> value : 0)
  fi;
  if
  :: turn[s - 1].stage == LOGGED -> turn[s - 1].decision = result; turn[s - 1].forwarded = value
  :: else
  fi
}

/* A query waits for a prepared turn. So once one actor shows a transaction, each other shows it too, or has it in the log. */
#define preparedAt(t, a) (lock[a] > 0 && tx(lock[a] - 1) == t && turn[lock[a] - 1].stage == LOGGED)
inline checkAtomic(t) {
  for (i : 0 .. ACTORS - 1) {
    assert(applied[t] == 0 || !has(members(t), i) || has(applied[t], i) || preparedAt(t, i))
  }
  /* A caller who got a reply sees all effects. A caller who got an error sees none, now or later. */
  assert(outcome[t] == NONE || applied[t] == (outcome[t] == OK -> members(t) : 0))
}

/* endSegment ends a turn and the earlier turns of its segment with result, in one entry. Only the first gets a stored answer. */
inline endSegment(end) {
  k = end;
  do
  :: endTurn(k);
    if
    :: !turn[k].inner -> break
    :: else -> turn[k].inner = false; k--
    fi;
    if
    :: DECIDED_APART && turn[k].stage == LOGGED -> turn[k].decision = result; turn[k].forwarded = value; break
    :: else
    fi
  od;
  if
  :: turn[k].stage != IDLE
  :: turn[k].stage == IDLE && position(k) == 0 -> answerCaller(tx(end))
  :: else -> answerSender(k)
  fi;
  checkAtomic(tx(end))
}

/* A new master has the log, and nothing else. It delivers the send of each prepared turn, and the callers repeat their requests. */
inline failOver(g) {
  faults--;
  for (i : 0 .. ACTORS - 1) {
    if
    :: group[i] == g && lock[i] > 0 ->
      k = lock[i] - 1;
      turn[k].inner = false; turn[k].decision = NONE; turn[k].forwarded = 0;
      if
      :: turn[k].stage == HELD -> turn[k].stage = IDLE; turn[k].hurried = false; lock[i] = 0
      :: else -> turn[k].hurried = true; turn[k + 1].sent = true
      fi
    :: else
    fi
  }
  for (i : 0 .. TXS - 1) { inOrder[i] = inOrder[i] && groupAt(i, 0) != g }
  skip
}

#define mayBegin(s) (position(s) == 0 && turn[s].stage == IDLE && outcome[tx(s)] == NONE && lock[actorAt(tx(s), 0)] == 0)

inline begin(s, busy) {
  assert(attemptOver(tx(s))); /* no send of an earlier attempt can still run */
  route(tx(s), busy);
  prepare(s)
}

/* After an error, a local send discards its held segment. Any other is given up, because a duplicate could still succeed. */
inline fail(s) {
  result = (turn[s].overtakes -> OUT_OF_ORDER : FAILED);
  if
  :: isLocal(s) -> endSegment(s - 1)
  :: else -> turn[s].givenUp = result
  fi
}

/* The rejection of a send that overtakes another counts as an error. */
#define rejectsEarly(s) (rejects(s) && turn[s].overtakes && !OVERTAKER_REJECTS)

proctype steps(byte s) {
  do
  :: d_step { mayBegin(s) -> begin(s, false) }
  :: d_step { mayBegin(s) -> begin(s, true) }
  /* The handler runs. */
  :: d_step {
    arrives(s) && !locked(s) && !rejectsEarly(s) ->
    turn[s].inner = isLocal(s);
    if
    :: rejects(s) || position(s) == last(tx(s)) -> result = (rejects(s) -> REJECTED + turn[s].actor : OK); endSegment(s)
    :: else -> prepare(s)
    fi
  }
  :: d_step {
    arrives(s) && !locked(s) && !turn[s].givenUp && (rejectsEarly(s) || faults > 0) ->
    faults = (rejectsEarly(s) -> faults : faults - 1); fail(s)
  }
  /* The receiver refuses a send that was given up, or that meets an older lock without patience. */
  :: d_step { arrives(s) && turn[s].givenUp -> result = turn[s].givenUp; endSegment(s) }
  :: d_step { arrives(s) && locked(s) && tx(s) != oldest && impatient(s) -> result = CONFLICT; turn[s].inner = isLocal(s); endSegment(s) }
  /* The segment is full, or the receiver needs another master. */
  :: d_step { faults > 0 && arrives(s) && isLocal(s) -> faults--; logSegment(s - 1) }
  /* A repeated send gets the stored answer. */
  :: d_step {
    turn[s].answer != NONE && turn[s - 1].stage == LOGGED && turn[s - 1].decision == NONE ->
    turn[s - 1].decision = turn[s].answer; turn[s - 1].forwarded = turn[s].reply
  }
  :: d_step { turn[s].decision != NONE -> result = turn[s].decision; value = turn[s].forwarded; endSegment(s) }
  /* A send hurries the younger transaction that it waits for. A logged turn passes that on, within its segment and to the next. */
  :: d_step { arrives(s) && locked(s) && tx(s) == oldest && !turn[holder(s)].hurried -> turn[holder(s)].hurried = true }
  :: d_step {
    position(s) > 0 && turn[s].stage != IDLE && !turn[s].hurried && turn[s - 1].stage == LOGGED && turn[s - 1].hurried &&
    !(turn[s].inner && HURRY_STOPS_AT_LOGGED) -> turn[s].hurried = true
  }
  od
}

/* A group is named after its lowest actor. A split starts a new group at another, and both groups load their rows. */
inline split(a) {
  failOver(group[a]);
  k = group[a];
  for (i : a .. ACTORS - 1) { group[i] = (group[i] == k -> a : group[i]) }
  skip
}

#define master(a) \
  :: d_step { faults > 0 && group[a] == a -> failOver(a) } \
  :: d_step { faults > 0 && group[a] != a -> split(a) }

#define join(a, other) :: other == a || other < a && group[other] == other -> group[a] = other
#define chooseGroup(a) if join(a, 0) join(a, 1) join(a, 2) join(a, 3) fi

init {
  atomic {
    chooseGroup(1); chooseGroup(2); chooseGroup(3);
    select (oldest : 0 .. 1);
    if
    :: select (forwardTo : 1 .. 3)
    :: select (rejecting : 1 .. 7); rejecting = rejecting << 1
    fi;
    run steps(0); run steps(1); run steps(2); run steps(3); run steps(4); run steps(5); run steps(6)
  }
  do
  master(0) master(1) master(2) master(3)
  :: timeout ->
    assert(outcome[0] != NONE && outcome[1] != NONE && lock[0] + lock[1] + lock[2] + lock[3] == 0); /* nothing stays blocked */
    break
  od
}

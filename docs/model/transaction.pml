/*
 * A model of transactions: three actors in three partitions, two transactions that lock them in a
 * cycle, and a reader of all three. See README.md and actors/replica/internal/master/transactions.go.
 *
 * The transactions start in every order of age, and each has two attempts. A log entry is one step. Sends arrive
 * late and repeatedly, handlers may reject, and two masters fail at any step. A send waits at an older lock until
 * its transaction is hurried. The model also asserts that the oldest transaction never starts again.
 *
 * With DEADLINES, a receiver may refuse any send that has not run, because it is late. That also ends every deadlock, so the
 * model is checked without it too.
 *
 * It covers neither 'ringmaster recover', which loses committed entries, nor gates, which only delay a start.
 */
#define ACTORS 3
#define TXS 2
#define ATTEMPTS 2

#ifndef DEADLINES
#define DEADLINES 0
#endif
#ifndef LATE_UNLOGGED
#define LATE_UNLOGGED 0
#endif
#ifndef LATE_THOUGH_PREPARED
#define LATE_THOUGH_PREPARED 0
#endif
#ifndef CONFLICT_UNLOGGED
#define CONFLICT_UNLOGGED 0
#endif
#ifndef ALWAYS_WAIT
#define ALWAYS_WAIT 0
#endif
#ifndef ABORT_AFTER_FAILOVER
#define ABORT_AFTER_FAILOVER 0
#endif
#ifndef DECISION_FORGOTTEN
#define DECISION_FORGOTTEN 0
#endif
#ifndef QUERY_OVERTAKES
#define QUERY_OVERTAKES 0
#endif
#ifndef READ_UNCHECKED
#define READ_UNCHECKED 0
#endif
#ifndef HURRY_NOT_PASSED
#define HURRY_NOT_PASSED 0
#endif
#ifndef READER_NEVER_HURRIES
#define READER_NEVER_HURRIES 0
#endif

/* Transaction 0 visits the actors 0, 1 and 2. Transaction 1 visits 2 and 0. */
#define actorAt(t, p) (t == 0 -> p : 2 - 2 * p)
#define last(t) (2 - t)

/* Answers to an atomic send. */
#define NONE 0
#define OK 1
#define REJECTED 2
#define CONFLICT 3
#define LATE 4

/* The number of an atomic send: its transaction, its attempt from 1, and its receiver's position. */
#define id(t, n, p) (((t) * ATTEMPTS + (n) - 1) * ACTORS + (p))
#define SENDS (TXS * ATTEMPTS * ACTORS)

typedef Actor {
  /* The prepared turn, which is in the log; attempt is 0 without one. */
  byte tx, attempt, position;
  /* In the master's memory: no delivery of the next send can run; the actor has a read lock. */
  bool unsent, readLock;
  /* The next send has lost its patience. */
  bool hurried;
  /* How often each transaction took effect here, and what the reader saw of that. */
  byte applied[TXS], seen[TXS]
}
Actor actor[ACTORS];

/* A send stays in the network, so it may arrive late and often. reply is what its sender can learn. */
bool sent[SENDS];
byte answer[SENDS], reply[SENDS];
/* The receivers' low-water marks, in attempts. */
byte low[TXS * ACTORS];

byte attempt[TXS], outcome[TXS], failovers = FAILOVERS;
/* A lower value is older. The transactions and the reader get theirs in every order. */
byte began[TXS], oldest, readerBegan, readerLocked, readerUnlocked;
bool readerValid = true;
hidden byte i, j, result;

#define locked(a) (actor[a].attempt > 0)
#define nextSend(a) id(actor[a].tx, actor[a].attempt, actor[a].position + 1)
#define runs(t, n, p) (actor[actorAt(t, p)].tx == t && actor[actorAt(t, p)].attempt == n)
#define waits(t, a) (locked(a) && (began[t] < began[actor[a].tx] || ALWAYS_WAIT))
#define meetsOlder(t, a) (locked(a) || actor[a].readLock && readerBegan < began[t])
#define sender(t, p) actor[actorAt(t, (p - 1))]
/* A late duplicate may have been sent without patience. */
#define patient(t, n, p) (runs(t, n, (p - 1)) && !sender(t, p).hurried)
#define decided(t) (actor[actorAt(t, last(t))].applied[t] > 0)

inline prepare(t, n, p) {
  actor[actorAt(t, p)].tx = t; actor[actorAt(t, p)].attempt = n; actor[actorAt(t, p)].position = p;
  actor[actorAt(t, p)].unsent = true
}

inline apply(what, where) {
  actor[where].applied[what]++;
  assert(actor[where].applied[what] == 1) /* a transaction takes effect once */
}

inline logAnswer(s, what) { answer[s] = what; reply[s] = what }

/* decide ends the prepared turn of an actor, and passes the result on. */
inline decide(a) {
  if
  :: result == OK -> apply(actor[a].tx, a)
  :: else
  fi;
  if
  :: actor[a].position > 0 -> logAnswer(id(actor[a].tx, actor[a].attempt, actor[a].position), result)
  :: else ->
    outcome[actor[a].tx] = result;
    assert(result != CONFLICT || actor[a].tx != oldest || readerBegan < began[oldest]) /* the oldest never starts again */
  fi;
  actor[a].tx = 0; actor[a].attempt = 0; actor[a].position = 0; actor[a].unsent = false; actor[a].hurried = false
}

/* A query waits for a prepared turn, so it sees each transaction that another actor may have shown. */
inline checkQueries() {
  for (i : 0 .. TXS - 1) {
    for (j : 0 .. last(i)) {
      assert(!decided(i) || actor[actorAt(i, j)].applied[i] == 1 || locked(actorAt(i, j)) && !QUERY_OVERTAKES);
      assert(decided(i) || actor[actorAt(i, j)].applied[i] == 0)
    }
    /* A caller who got an error sees no effect, now or later. */
    assert(outcome[i] == NONE || (outcome[i] == OK) == decided(i))
  }
  skip /* a d_step must not end with a loop */
}

#define begins(t) \
  :: d_step { \
    (attempt[t] == 0 || (outcome[t] == CONFLICT || outcome[t] == LATE) && attempt[t] < ATTEMPTS) && \
    !locked(actorAt(t, 0)) && !actor[actorAt(t, 0)].readLock -> \
    attempt[t]++; outcome[t] = NONE; prepare(t, attempt[t], 0) \
  }

/* The send's handler accepts or rejects. Its answer is in the same entry as its effects. */
#define arrives(t, n, p, accepts) \
  :: d_step { \
    sent[id(t, n, p)] && n >= low[t * ACTORS + p] && answer[id(t, n, p)] == NONE && !runs(t, n, p) && \
    !(patient(t, n, p) && meetsOlder(t, actorAt(t, p))) && \
    !waits(t, actorAt(t, p)) && (reply[id(t, n, p)] == NONE || !locked(actorAt(t, p))) -> \
    low[t * ACTORS + p] = n; \
    if \
    :: meetsOlder(t, actorAt(t, p)) -> \
      logAnswer(id(t, n, p), CONFLICT); \
      answer[id(t, n, p)] = (CONFLICT_UNLOGGED -> NONE : CONFLICT) \
    :: else -> \
      actor[actorAt(t, p)].readLock = false; \
      if \
      :: !accepts -> logAnswer(id(t, n, p), REJECTED) \
      :: accepts && p == last(t) -> apply(t, actorAt(t, p)); logAnswer(id(t, n, p), OK) \
      :: else -> prepare(t, n, p) \
      fi \
    fi; \
    checkQueries() \
  }

/* The receiver logs the refusal of a late send as its answer, whether or not its actor is locked. */
#define late(t, n, p) \
  :: d_step { \
    DEADLINES && sent[id(t, n, p)] && n >= low[t * ACTORS + p] && answer[id(t, n, p)] == NONE && reply[id(t, n, p)] == NONE && \
    (!runs(t, n, p) || LATE_THOUGH_PREPARED) -> \
    low[t * ACTORS + p] = n; \
    logAnswer(id(t, n, p), LATE); \
    answer[id(t, n, p)] = (LATE_UNLOGGED -> NONE : LATE); \
    checkQueries() \
  }

/* A send hurries the younger transaction that it waits for. A hurried turn passes that on to its transaction's next turn. */
#define hurries(t, p) \
  :: d_step { \
    sender(t, p).attempt > 0 && sender(t, p).tx == t && locked(actorAt(t, p)) && !actor[actorAt(t, p)].hurried && \
    sent[id(t, sender(t, p).attempt, p)] && answer[id(t, sender(t, p).attempt, p)] == NONE && \
    (began[t] < began[actor[actorAt(t, p)].tx] || actor[actorAt(t, p)].tx == t && sender(t, p).hurried && !HURRY_NOT_PASSED) -> \
    actor[actorAt(t, p)].hurried = true \
  }

#define receiver(t, p) \
  hurries(t, p) late(t, 1, p) late(t, 2, p) arrives(t, 1, p, 0) arrives(t, 1, p, 1) arrives(t, 2, p, 0) arrives(t, 2, p, 1)

#define master(a) \
  :: d_step { locked(a) && (!sent[nextSend(a)] || actor[a].unsent) -> sent[nextSend(a)] = true; actor[a].unsent = false } \
  :: d_step { locked(a) && reply[nextSend(a)] != NONE -> result = reply[nextSend(a)]; decide(a); checkQueries() } \
  /* The receiver is unavailable. */ \
  :: d_step { locked(a) && actor[a].unsent -> result = REJECTED; decide(a); checkQueries() } \
  /* The low-water mark passes a send whose sender is still prepared, which then finds no answer. */ \
  :: d_step { DECISION_FORGOTTEN && locked(a) && reply[nextSend(a)] == OK -> reply[nextSend(a)] = REJECTED } \
  /* A new master has the log, and nothing else. A read lock that times out has the same effect. */ \
  :: d_step { \
    failovers > 0 -> failovers--; \
    actor[a].readLock = false; actor[a].unsent = ABORT_AFTER_FAILOVER && locked(a); actor[a].hurried = locked(a) \
  } \
  :: d_step { \
    !(readerLocked & 1 << a) && locked(a) && !actor[a].hurried && readerBegan < began[actor[a].tx] && !READER_NEVER_HURRIES -> \
    actor[a].hurried = true \
  } \
  :: d_step { \
    !(readerLocked & 1 << a) && !locked(a) -> readerLocked = readerLocked | 1 << a; \
    actor[a].readLock = true; actor[a].seen[0] = actor[a].applied[0]; actor[a].seen[1] = actor[a].applied[1] \
  } \
  :: d_step { \
    readerLocked == 7 && !(readerUnlocked & 1 << a) -> readerUnlocked = readerUnlocked | 1 << a; \
    readerValid = readerValid && (actor[a].readLock || READ_UNCHECKED); actor[a].readLock = false; \
    /* The reader sees each transaction everywhere or nowhere. */ \
    assert(readerUnlocked != 7 || !readerValid || \
      actor[0].seen[0] == actor[1].seen[0] && actor[1].seen[0] == actor[2].seen[0] && actor[0].seen[1] == actor[2].seen[1]) \
  }

init {
  atomic {
    select (oldest : 0 .. 1);
    select (readerBegan : 0 .. 2);
    began[oldest] = (readerBegan == 0 -> 1 : 0);
    began[1 - oldest] = (readerBegan == 2 -> 1 : 2)
  }
  do
  begins(0) begins(1)
  receiver(0, 1) receiver(0, 2) receiver(1, 1)
  master(0) master(1) master(2)
  :: timeout ->
    assert(!locked(0) && !locked(1) && !locked(2) && readerUnlocked == 7); /* nothing stays blocked */
    break
  od
}

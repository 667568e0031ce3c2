package committed

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// The guarantees about the answers that clients get.
const (
	ackedIsCommitted   = "an acknowledged command is committed"
	replyIsOfTurn      = "a command gets the reply of its turn"
	commandRunsOnce    = "a command takes effect once"
	refusedHasNoEffect = "a refused command has no effect"
	outcomeIsCorrect   = "reported outcomes are correct"
	queryIsCurrent     = "a query sees a current state"
	queryIsStrict      = "a query sees every committed transaction"
	readIsOfOneMoment  = "a read of several actors shows one moment"
	storedIsLogged     = "the stored state is that of the log"
	staleIsRecent      = "a stale read returns a recent state"
	staleRespectsLag   = "a stale read respects its maximum lag"
	staleIsMonotonic   = "a session's reads do not go back"
	liveIsMonotonic    = "a live query never goes back in time"
	liveIsCommitted    = "a live query shows the committed state"
	liveMissesNoChange = "a live query misses no change"
)

// Answers compares the answers that clients got with the committed turns. Simulations and chaos runs both use it.
//
// A search for any order that explains a history takes exponential time in the worst case. The log already has an
// order, and the replay shows that the handlers, run in this order, do what the log says. Answers therefore fixes the
// moment of each turn: it is when the first replica applied the turn's entry. A history is linearizable if
//
//   - each acknowledged command has a turn of its own between its call and its return, with the same reply,
//   - no other turn of a client exists, except for commands whose outcome is unknown, and
//   - each query is explained by a state that its actor had between the query's call and its return.
//
// This takes linear time, needs only the turns since the oldest open call, and names the operation that does not fit.
//
// Op.Call, Op.Return and Entry.before are positions in one order of all events. Pass commands and turns to
// [Answers.Begin], [Answers.Committed] and [Answers.Command] in that order. A read may be checked at any time after
// its return. Each check reports whether the answer is correct; only the first violation of a guarantee reaches the World.
type Answers struct {
	log *Log
	// path returns the known turns of an actor, in log order.
	path func(actors.ActorID) []TurnState
	// A command whose request IDs are known has its own account, in byRequest. Equal commands without IDs share one, in byDigest.
	byRequest map[actorRequest]*account
	byDigest  map[uint64]*account
	// sessions are the IDs of the clients of which all commands are known.
	sessions map[string]bool
	violated map[string]bool
}

type actorRequest struct {
	actor    actors.ActorID
	client   string
	sequence uint64
}

func requestOf(actor actors.ActorID, id *messages.RequestID) actorRequest {
	return actorRequest{actor, string(id.GetClient()), id.GetSequence()}
}

// account matches commands with turns. The log may not say which of several equal commands caused a turn, but they
// cannot have more turns than calls: credit = calls - refusals - turns, and credit >= 0.
type account struct {
	credit int
	// turns are those that no answer has claimed yet.
	turns []*Turn
	// last is the newest of the commands.
	last *consistency.Op
}

// NewAnswers returns a checker of answers. path returns the turns of an actor with their states, as [Log.Replay] and
// [Stream.Recent] have them.
func NewAnswers(l *Log, path func(actors.ActorID) []TurnState) *Answers {
	return &Answers{
		log: l, path: path, byRequest: map[actorRequest]*account{}, byDigest: map[uint64]*account{},
		sessions: map[string]bool{}, violated: map[string]bool{},
	}
}

// violate reports a violation that showed at a time. It returns false, as the result of the check.
func (a *Answers) violate(guarantee string, actor actors.ActorID, at int64, format string, args ...any) bool {
	if !a.violated[guarantee] {
		a.violated[guarantee] = true
		a.log.World.Blame(at, actor)
		a.log.World.Violate(guarantee, format, args...)
	}
	return false
}

// History checks the commands and queries of one actor after the run.
func (a *Answers) History(ops []*consistency.Op) bool {
	type event struct {
		position int64
		check    func() bool
	}
	var events []event
	for _, op := range ops {
		switch {
		case op.Cause != nil: // the log has checked it
		case !op.Method.Query:
			begin := func() bool {
				a.Begin(op)
				return true
			}
			events = append(events, event{op.Call, begin}, event{op.Return, func() bool { return a.Command(op) }})
		case op.Outcome == consistency.Acked && !op.Failed:
			events = append(events, event{op.Return, func() bool { return a.Query(op) }})
		}
	}
	for _, t := range a.path(ops[0].Actor) {
		events = append(events, event{t.before, func() bool { return a.Committed(t.Turn) }})
	}
	slices.SortStableFunc(events, func(x, y event) int { return cmp.Compare(x.position, y.position) })
	return !slices.ContainsFunc(events, func(e event) bool { return !e.check() })
}

// Begin records the call of a command.
func (a *Answers) Begin(op *consistency.Op) {
	acc := a.accountOf(op)
	acc.credit++
	acc.last = op
}

// accountOf returns the account of a command, and opens it if necessary.
func (a *Answers) accountOf(op *consistency.Op) *account {
	if len(op.Requests) == 0 {
		digest := op.Digest()
		if a.byDigest[digest] == nil {
			a.byDigest[digest] = &account{}
		}
		return a.byDigest[digest]
	}
	acc := a.byRequest[requestOf(op.Actor, op.Requests[0])]
	if acc == nil {
		acc = &account{}
		for _, id := range op.Requests {
			a.byRequest[requestOf(op.Actor, id)] = acc
		}
	}
	return acc
}

// AddSession declares that every command with this client ID is passed to [Answers.Begin].
func (a *Answers) AddSession(client []byte) { a.sessions[string(client)] = true }

// Committed charges a turn to the commands that may have caused it.
func (a *Answers) Committed(t *Turn) bool {
	m := t.Message
	if m.GetCause() != nil || m.GetFenced() || t.ranBeforeBackup() {
		return true
	}
	switch acc := cmp.Or(a.byRequest[requestOf(t.Actor, m.GetRequest())], a.byDigest[m.GetDigest()]); {
	case acc != nil && acc.credit > 0:
		acc.credit--
		acc.turns = append(acc.turns, t)
	case acc != nil:
		return a.excess(acc.last, t)
	case t.Method != "" && a.sessions[string(m.GetRequest().GetClient())]: // the engine has turns of its own, such as upgrades
		return a.violate(commandRunsOnce, t.Actor, t.At, "no call explains %s", t.Place())
	}
	return true
}

// excess reports a turn for which the account of op has no credit.
func (a *Answers) excess(op *consistency.Op, t *Turn) bool {
	if op.Outcome == consistency.Refused {
		return a.violate(refusedHasNoEffect, op.Actor, max(t.At, op.ReturnTime), "%s, but the log has %s", op, t.Place())
	}
	return a.violate(commandRunsOnce, op.Actor, t.At, "%s{%s} of %s has more turns than calls; the last is %s",
		op.Method.Name, consistency.MessageText(op.Method.Request, op.Payload), op.Actor, t.Place())
}

// Command checks that an acknowledged command has a turn of its own, and that a refused one has none.
func (a *Answers) Command(op *consistency.Op) bool {
	acc := a.accountOf(op)
	switch {
	case op.Outcome == consistency.Unknown || op.Failed:
		return true
	case op.Outcome == consistency.Refused && acc.credit == 0 && len(acc.turns) > 0:
		return a.excess(op, acc.turns[len(acc.turns)-1])
	case op.Outcome == consistency.Refused:
		acc.credit = max(0, acc.credit-1)
		return true
	case acc.claim(op):
		return true
	}
	i := slices.IndexFunc(acc.turns, func(t *Turn) bool { return mayBeTurnOf(op, t) })
	if i < 0 {
		return a.violate(ackedIsCommitted, op.Actor, op.ReturnTime, "%s at entry %d, but the log had no such turn at that time",
			op, op.Index)
	}
	return a.violate(replyIsOfTurn, op.Actor, op.ReturnTime, "%s, which differs from %s. Log -> client:%s", op, acc.turns[i].Place(),
		answerDifferences(op.Method, acc.turns[i].answer(), answerOf(op)))
}

// Repeatable is [Answers.Command] for an acknowledged command whose idempotency key an earlier call may have used.
// Such a command needs no turn of its own. Repeatable reports whether it has one.
func (a *Answers) Repeatable(op *consistency.Op) bool {
	acc := a.accountOf(op)
	if acc.claim(op) {
		return true
	}
	acc.credit = max(0, acc.credit-1)
	return false
}

// claim removes a turn that explains an acknowledged command, and reports whether there was one.
func (acc *account) claim(op *consistency.Op) bool {
	i := slices.IndexFunc(acc.turns, func(t *Turn) bool { return mayBeTurnOf(op, t) && op.Matches(t.answer()) })
	if i >= 0 {
		acc.turns = slices.Delete(acc.turns, i, i+1)
	}
	return i >= 0
}

// mayBeTurnOf reports whether a turn of a command's account can be its own. Without request IDs, the receipt names the entry.
func mayBeTurnOf(op *consistency.Op, t *Turn) bool {
	return t.before > op.Call && (len(op.Requests) > 0 || t.Index == op.Index)
}

func (r *Turn) answer() consistency.Step {
	return consistency.Step{Reply: r.Message.GetReply(), Rejected: r.Message.GetRejection().GetCode()}
}

func answerOf(op *consistency.Op) consistency.Step {
	return consistency.Step{Reply: op.Reply, Rejected: op.Rejection.GetCode()}
}

// Forget forgets the commands without request IDs from before a time, unless one of them may still take effect.
func (a *Answers) Forget(before int64) {
	maps.DeleteFunc(a.byDigest, func(_ uint64, acc *account) bool {
		acc.turns = slices.DeleteFunc(acc.turns, func(t *Turn) bool { return t.At < before })
		return acc.credit == 0 && acc.last.CallTime < before
	})
}

// Outcome checks the reported outcome of one request of a command. Call it after the run, because a request that
// is reported as fenced must never run.
func (a *Answers) Outcome(op *consistency.Op, partition uint64, id *messages.RequestID, reported *messages.OutcomeOf) bool {
	t := a.log.Request(partition, id)
	ran := t != nil && !t.Message.GetFenced()
	correct := true // an unknown outcome always is
	switch reported.GetState() {
	case messages.OutcomeState_OUTCOME_STATE_FENCED:
		correct = t != nil && !ran
	case messages.OutcomeState_OUTCOME_STATE_REJECTED:
		correct = ran && t.Message.GetRejection().GetCode() == reported.GetRejection().GetCode()
	case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
		correct = ran && t.Message.GetRejection() == nil &&
			(reported.GetReplyDropped() || bytes.Equal(t.Message.GetReply(), reported.GetReply()))
	default:
	}
	if correct {
		return true
	}
	logged := "nothing"
	if t != nil {
		logged = t.Place()
	}
	return a.violate(outcomeIsCorrect, op.Actor, op.ReturnTime, "%s, number %d: reported %v, committed %s",
		op, id.GetSequence(), reported, logged)
}

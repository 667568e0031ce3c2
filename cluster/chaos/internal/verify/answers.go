package verify

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// answers compares the calls of clients with the committed turns.
type answers struct {
	stream *committed.Stream
	open   map[uint64]*call
	// accounts are by the digest of a command.
	accounts map[uint64]*account
	// sessions are the IDs of the clients whose calls are recorded.
	sessions map[string]bool

	calls, updates, states int
}

// call is a recorded call.
type call struct {
	*record.Call
	// op has no Method if the client reads the stored state.
	op *consistency.Op
}

// account counts equal commands. The log does not say which of them caused a turn, but they cannot have more
// turns than were called and not refused.
type account struct {
	// credit is the number of turns that may still come.
	credit int
	// turns are those that no answer has claimed yet.
	turns []*committed.Turn
	// last is the newest of the commands.
	last *consistency.Op
}

func newAnswers(stream *committed.Stream) *answers {
	return &answers{stream: stream, open: map[uint64]*call{}, accounts: map[uint64]*account{}, sessions: map[string]bool{}}
}

func (a *answers) violate(guarantee, format string, args ...any) {
	a.stream.World.Violate(guarantee, format, args...)
}

func (a *answers) begin(c *record.Call, m *actors.Method) {
	if m == nil && c.Method != "" {
		return // the node refuses it
	}
	op := &consistency.Op{Client: c.Client, Actor: c.Actor, Method: m, Payload: c.Payload, CallTime: a.stream.World.Now(), Caller: c.Caller, Claims: c.Claims}
	a.open[c.ID] = &call{c, op}
	if m == nil || m.Query {
		return
	}
	digest := op.Digest()
	if a.accounts[digest] == nil {
		a.accounts[digest] = &account{}
	}
	a.accounts[digest].credit++
	a.accounts[digest].last = op
}

// committed charges a turn to the commands that may have caused it.
func (a *answers) committed(t *committed.Turn) {
	m := t.Message
	if m.GetCause() != nil || m.GetFenced() || t.Method == "" {
		return
	}
	switch account := a.accounts[m.GetDigest()]; {
	case account != nil && account.credit > 0:
		account.credit, account.turns = account.credit-1, append(account.turns, t)
	case account != nil:
		a.excess(account.last, t)
	case a.sessions[string(m.GetRequest().GetClient())]: // the engine has turns of its own, such as upgrades
		a.violate("a command takes effect once", "no call explains %s", t.Place())
	}
}

// excess reports a turn that the commands which equal op do not explain.
func (a *answers) excess(op *consistency.Op, t *committed.Turn) {
	if op.Outcome == consistency.Refused {
		a.violate("a refused command has no effect", "%s, but the log has %s", op, t.Place())
	} else {
		a.violate("a command takes effect once", "%s{%s} of %s has more turns than calls; the last is %s",
			op.Method.Name, consistency.MessageText(op.Method.Request, op.Payload), op.Actor, t.Place())
	}
}

func (a *answers) end(answer *record.Answer) {
	c := a.open[answer.ID]
	if c == nil {
		return
	}
	delete(a.open, answer.ID)
	op := c.op
	op.ReturnTime, op.Reply, op.Rejection, op.Index = a.stream.World.Now(), answer.Reply, answer.Rejection, answer.Index
	switch {
	case answer.Acked:
		op.Outcome = consistency.Acked
	case answer.Refused:
		op.Outcome = consistency.Refused
	}
	switch {
	case op.Method != nil && !op.Method.Query:
		a.command(op, answer.Session)
	case !answer.Acked:
	case op.Method == nil:
		a.stored(op)
	case c.Live:
		a.update(op, c.Index)
	default:
		a.query(op)
	}
}

// command checks that an acknowledged command has a turn of its own, and a refused one has none.
func (a *answers) command(op *consistency.Op, session []byte) {
	account := a.accounts[op.Digest()]
	if op.Outcome == consistency.Refused {
		if account.credit > 0 {
			account.credit--
		} else if n := len(account.turns); n > 0 {
			a.excess(op, account.turns[n-1])
		}
	}
	if op.Outcome != consistency.Acked {
		return
	}
	inEntry := func(t *committed.Turn) bool { return t.Index == op.Index && t.At > op.CallTime }
	answered := func(t *committed.Turn) bool {
		return inEntry(t) && op.Matches(consistency.Step{Reply: t.Message.GetReply(), Rejected: t.Message.GetRejection().GetCode()})
	}
	if len(session) > 0 {
		a.sessions[string(session)] = true
	}
	if i := slices.IndexFunc(account.turns, answered); i >= 0 {
		account.turns = slices.Delete(account.turns, i, i+1)
		a.calls++
	} else if len(session) == 0 {
		account.credit = max(0, account.credit-1) // it repeats a command with the same idempotency key
	} else if i := slices.IndexFunc(account.turns, inEntry); i >= 0 {
		a.violate("a command gets the reply of its turn", "%s, which differs from %s", op, account.turns[i].Place())
	} else {
		a.violate("an acknowledged command is committed", "%s, but entry %d of its partition had no such turn at that time", op, op.Index)
	}
}

// during returns the states that an actor had between the start of a call and now.
func (a *answers) during(op *consistency.Op) (states []*consistency.ActorState) {
	path := a.stream.Recent(op.Actor)
	first := sort.Search(len(path), func(i int) bool { return path[i].At > op.CallTime })
	if first == 0 {
		states = append(states, &consistency.ActorState{})
	}
	for _, t := range path[max(first-1, 0):] {
		states = append(states, t.State)
	}
	return states
}

func (a *answers) query(op *consistency.Op) {
	states := a.during(op)
	if !slices.ContainsFunc(states, func(s *consistency.ActorState) bool { return a.stream.Explains(s, op) }) {
		a.violate("a query sees a current state", "%s, but no state that the actor had during the call gives that answer%s", op, a.newest(op.Actor))
		return
	}
	a.count(op)
}

// newest names the newest turn of an actor, for the end of a sentence.
func (a *answers) newest(id actors.ActorID) string {
	path := a.stream.Recent(id)
	if n := len(path); n > 0 && !path[n-1].Restored() {
		return fmt.Sprintf("; its newest turn is %s", path[n-1].Place())
	}
	return ""
}

func (a *answers) count(op *consistency.Op) {
	a.calls++
	a.stream.Coverage.Method(op.Method.String()).Answer(op.Rejection)
}

// update checks the reply of a live query against the state at its entry. had is the entry of the reply before it.
func (a *answers) update(op *consistency.Op, had uint64) {
	if op.Index < had {
		a.violate("a live query never goes back in time", "%s at entry %d, after a reply at entry %d", op, op.Index, had)
		return
	}
	path, state := a.stream.Recent(op.Actor), &consistency.ActorState{}
	seen := sort.Search(len(path), func(i int) bool { return path[i].Index > op.Index })
	if seen > 0 {
		state = path[seen-1].State
	} else if len(path) > 0 && path[0].Restored() {
		return // the state is forgotten
	}
	changes := func(t committed.TurnState) bool {
		return t.At < op.CallTime && (t.Message.GetState() != nil || len(t.Message.GetBuckets()) > 0)
	}
	if i := slices.IndexFunc(path[seen:], changes); had == 0 && i >= 0 {
		a.violate("a live query starts with a current state", "%s at entry %d, but %s was committed before the call", op, op.Index, path[seen+i].Place())
		return
	}
	op.CallTime = 0 // the master may have evaluated the query earlier, for another follower
	if !a.stream.Explains(state, op) {
		a.violate("a live query shows the committed state", "%s at entry %d, but the state at that entry gives another answer", op, op.Index)
		return
	}
	a.updates++
	a.count(op)
}

// stored compares the state that a node has stored with the log.
func (a *answers) stored(op *consistency.Op) {
	if slices.ContainsFunc(a.during(op), func(s *consistency.ActorState) bool { return bytes.Equal(s.State, op.Reply) }) {
		a.states++
		return
	}
	i := slices.IndexFunc(a.stream.Behaviors, func(b *actors.Behavior) bool { return b.Kind() == op.Actor.Kind })
	changes := schema.DiffEncoded(a.stream.Behaviors[i].State(), a.stream.State(op.Actor).State, op.Reply)
	a.violate("the stored state is that of the log", "%s, from the log to the store: %s%s", op.Actor, changes, a.newest(op.Actor))
}

// oldest returns the start of the oldest open call that needs the turns since then, or else the current time.
func (a *answers) oldest() int64 {
	oldest := a.stream.World.Now()
	for _, c := range a.open {
		if !c.Live {
			oldest = min(oldest, c.op.CallTime)
		}
	}
	return oldest
}

// forget forgets the commands from before a moment, unless one of them may still take effect.
func (a *answers) forget(before int64) {
	maps.DeleteFunc(a.accounts, func(_ uint64, account *account) bool {
		account.turns = slices.DeleteFunc(account.turns, func(t *committed.Turn) bool { return t.At < before })
		return account.credit == 0 && account.last.CallTime < before
	})
}

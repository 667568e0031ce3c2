package verify

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/messages"
)

// calls pairs the recorded calls with their answers, and passes them to the checker of answers.
type calls struct {
	stream  *committed.Stream
	answers *committed.Answers
	open    map[uint64]*call
	// seen has the newest entries that clients have seen in receipts and stale reads.
	seen map[clientPartition]uint64
	// checked counts the correct answers of methods, updates those of them for live queries, and states the stored states.
	checked, updates, states int
}

type clientPartition struct {
	client    int
	partition uint64
}

// call is a recorded call.
type call struct {
	*record.Call
	// op has no Method if the client reads the stored state, or several actors.
	op *consistency.Op
	// minIndex is the entry that the state of a stale read must include.
	minIndex uint64
}

func newCalls(stream *committed.Stream) *calls {
	return &calls{
		stream: stream, answers: committed.NewAnswers(stream.Log, stream.Recent),
		open: map[uint64]*call{}, seen: map[clientPartition]uint64{},
	}
}

func (cs *calls) begin(c *record.Call, m *actors.Method) {
	if m == nil && c.Method != "" {
		return // the node refuses it
	}
	now := cs.stream.World.Now()
	op := &consistency.Op{
		Client: c.Client, Actor: c.Actor, Method: m, Payload: c.Payload, Call: now, CallTime: now, Caller: c.Caller, Claims: c.Claims,
	}
	cs.open[c.ID] = &call{Call: c, op: op, minIndex: cs.seen[cs.partitionOf(op)]}
	if m != nil && !m.Query {
		cs.answers.Begin(op)
	}
}

// partitionOf returns the key of an operation in seen; the zero value if its actor has had no turn.
func (cs *calls) partitionOf(op *consistency.Op) clientPartition {
	if path := cs.stream.Recent(op.Actor); len(path) > 0 {
		return clientPartition{op.Client, path[0].Partition}
	}
	return clientPartition{}
}

func (cs *calls) end(answer *record.Answer) {
	c := cs.open[answer.ID]
	if c == nil {
		return
	}
	delete(cs.open, answer.ID)
	op := c.op
	now := cs.stream.World.Now()
	op.Return = now
	op.ReturnTime = now
	op.Reply = answer.Reply
	op.Rejection = answer.Rejection
	op.Index = answer.Index
	switch {
	case answer.Acked:
		op.Outcome = consistency.Acked
	case answer.Refused:
		op.Outcome = consistency.Refused
	}
	if op.Method != nil && !answer.Acked {
		cs.stream.CheckFailure(op.Actor, op.Method, op.Payload, cs.stream.CallFailed(op, answer.Code, answer.Error))
	}
	switch {
	case op.Method != nil && !op.Method.Query:
		cs.command(op, answer.Session)
	case !answer.Acked:
	case c.Together != nil:
		cs.together(c)
	case op.Method != nil:
		cs.query(c, answer.Lag)
	case cs.answers.StoredState(op):
		cs.states++
	}
	if key := cs.partitionOf(op); answer.Acked && !c.Live && key != (clientPartition{}) {
		cs.seen[key] = max(cs.seen[key], op.Index)
	}
}

// command checks the outcome of a command. session is empty if it has an idempotency key.
func (cs *calls) command(op *consistency.Op, session []byte) {
	acked, check := op.Outcome == consistency.Acked, cs.answers.Command
	if acked && len(session) == 0 {
		check = cs.answers.Repeatable
	} else if acked {
		cs.answers.AddSession(session)
	}
	if check(op) && acked {
		cs.checked++
	}
}

func (cs *calls) query(c *call, lag time.Duration) {
	var correct bool
	switch {
	case c.Live:
		correct = cs.answers.LiveUpdate(c.op, c.Index, c.Index == 0)
	case c.MaxLag > 0:
		correct = cs.answers.StaleRead(c.op, committed.Staleness{MaxLag: c.MaxLag, Lag: lag, MinIndex: c.minIndex})
	default:
		correct = cs.answers.Query(c.op)
	}
	if !correct {
		return
	}
	cs.checked++
	if c.Live {
		cs.updates++
	}
	cs.stream.Coverage.Method(c.op.Method.String()).Answer(c.op.Rejection)
}

// together checks a read of one moment.
func (cs *calls) together(c *call) {
	all := &messages.TogetherReplies{}
	_ = proto.Unmarshal(c.op.Reply, all) // the check reports missing replies
	if !cs.answers.Together(c.op, c.Together, all) {
		return
	}
	cs.checked++
	for i, q := range c.Together.GetQueries() {
		cs.stream.Coverage.Method(q.GetKind() + "." + q.GetMethod()).Answer(all.GetReplies()[i].GetRejection())
	}
}

// oldest returns the start of the oldest open call that needs the turns since then, or else the current time.
func (cs *calls) oldest() int64 {
	oldest := cs.stream.World.Now()
	for _, c := range cs.open {
		if !c.Live {
			oldest = min(oldest, c.op.CallTime)
		}
	}
	return oldest
}

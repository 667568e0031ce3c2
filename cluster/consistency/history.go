package consistency

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Outcome is what a client knows about an operation when it ends.
type Outcome uint8

// The outcomes of an operation.
const (
	// Unknown: the operation may have run, may still run, or may never run.
	Unknown Outcome = iota
	// Acked: the operation ran once, and its reply is known.
	Acked
	// Refused: the operation did not run and never will.
	Refused
)

// String returns the outcome's name.
func (o Outcome) String() string {
	switch o {
	case Acked:
		return "acked"
	case Refused:
		return "refused"
	default:
		return "unknown"
	}
}

// Op is one operation on one actor, from its invocation to its outcome.
type Op struct {
	Client  int
	Actor   actors.ActorID
	Method  *actors.Method
	Payload []byte
	// Call and Return are the positions of invocation and outcome in one order of all
	// operations. Return is the largest number while the outcome is unknown.
	Call, Return int64
	// CallTime and ReturnTime are nanoseconds since the start of the run.
	CallTime, ReturnTime int64
	Outcome              Outcome
	// Reply, Rejection and Failed are the answer to an acknowledged operation. Failed means
	// that the handler failed and changed nothing.
	Reply     []byte
	Rejection *messages.Rejection
	Failed    bool
	// Attempts counts how often the client sent it.
	Attempts int
	// Partition, Term and Index name the log entry that holds the effects.
	Partition, Term, Index uint64

	// Cause is the send, timer or task result that the actor handled; nil: a client's
	// request.
	Cause *messages.Cause
	// Requests are the request IDs that the client used.
	Requests []*messages.RequestID
	// Deletes: the operation deletes the actor, and Method is only a name.
	Deletes bool
	// Caller and Claims describe the client to the handler; see actors.Input.
	Caller string
	Claims *messages.CallerClaims
}

// History records operations in the order of their invocation.
type History struct {
	ops      []*Op
	internal []*Op
	next     int64
}

// Tick returns the next position in the order of all operations.
func (h *History) Tick() int64 {
	h.next++
	return h.next
}

// Begin records an invocation.
func (h *History) Begin(client int, actor actors.ActorID, m *actors.Method, payload []byte, now int64) *Op {
	op := &Op{
		Client: client, Actor: actor, Method: m, Payload: payload,
		Call: h.Tick(), Return: math.MaxInt64, CallTime: now, ReturnTime: -1,
	}
	h.ops = append(h.ops, op)
	return op
}

// End records the outcome of an operation. One that never ends is unknown.
func (h *History) End(op *Op, outcome Outcome, now int64) {
	returned := h.Tick()
	op.Outcome = outcome
	op.ReturnTime = now
	if outcome != Unknown {
		op.Return = returned
	}
}

// AddInternal adds an operation that no client requested; it has a Cause.
func (h *History) AddInternal(op *Op) { h.internal = append(h.internal, op) }

// Ops returns the operations of clients in the order of their invocation.
func (h *History) Ops() []*Op { return h.ops }

// Internal returns the operations that no client requested.
func (h *History) Internal() []*Op { return h.internal }

// ByActor returns the operations of clients on each actor, sorted by the actors' names.
func (h *History) ByActor() [][]*Op { return byActor(h.ops) }

// AllByActor is ByActor with the operations that no client requested.
func (h *History) AllByActor() [][]*Op {
	all := slices.Concat(h.ops, h.internal)
	slices.SortStableFunc(all, func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
	return byActor(all)
}

func byActor(list []*Op) [][]*Op {
	groups := map[actors.ActorID][]*Op{}
	for _, op := range list {
		groups[op.Actor] = append(groups[op.Actor], op)
	}
	all := make([][]*Op, 0, len(groups))
	for _, ops := range groups {
		all = append(all, ops)
	}
	slices.SortFunc(all, func(a, b []*Op) int {
		return cmp.Or(cmp.Compare(a[0].Actor.Kind, b[0].Actor.Kind), cmp.Compare(a[0].Actor.Key, b[0].Actor.Key))
	})
	return all
}

// Range is an amount with a lower and an upper limit, both included.
type Range struct{ Least, Most int64 }

// Sum adds up, for each actor of a kind, by how much the commands of one method should have
// changed it: at least by the acknowledged ones, at most by these and all of unknown outcome.
// Amounts must not be negative. It takes linear time, and finds lost and repeated commands
// as the [Checker] does.
func (h *History) Sum(kind, method string, amount func(op *Op) int64) map[actors.ActorID]Range {
	sums := map[actors.ActorID]Range{}
	for _, op := range h.ops {
		if op.Actor.Kind != kind || op.Method.Name != method {
			continue
		}
		r := sums[op.Actor]
		switch {
		case op.Outcome == Acked && op.Rejection == nil && !op.Failed:
			r.Least += amount(op)
			r.Most += amount(op)
		case op.Outcome == Unknown:
			r.Most += amount(op)
		}
		sums[op.Actor] = r
	}
	return sums
}

// MethodName is the method's name in the log; a deletion has none.
func (op *Op) MethodName() string {
	if op.Deletes {
		return ""
	}
	return op.Method.Name
}

// Digest is the hash of the request that the log keeps.
func (op *Op) Digest() uint64 {
	var d xxhash.Digest
	d.Reset()
	for _, part := range []string{op.Actor.Kind, op.Actor.Key, op.MethodName()} {
		_, _ = d.WriteString(part)
		_, _ = d.Write([]byte{0})
	}
	_, _ = d.Write(op.Payload)
	return d.Sum64()
}

// String describes the operation on one line.
func (op *Op) String() string {
	source := fmt.Sprintf("client %d", op.Client)
	if op.Cause != nil {
		source = CauseText(op.Cause)
	}
	return fmt.Sprintf("%s %s %s -> %s", source, op.Actor, op.request(), op.Answer())
}

// CauseText names what a turn handled.
func CauseText(cause *messages.Cause) string {
	switch {
	case cause.GetDelivery() != nil:
		d := cause.GetDelivery()
		return fmt.Sprintf("send %d of partition %d by %s/%s", d.GetSequence(), d.GetSource(), d.GetFromKind(), d.GetFromKey())
	case cause.GetAtomic() != nil:
		return fmt.Sprintf("an atomic send of %s/%s", cause.GetAtomic().GetFromKind(), cause.GetAtomic().GetFromKey())
	case cause.GetFired() != nil:
		return fmt.Sprintf("timer %q", cause.GetFired().GetName())
	case cause.GetWork() != nil:
		return fmt.Sprintf("task %d", cause.GetWork().GetId())
	case cause.GetReport() != nil:
		return fmt.Sprintf("a report of task %d", cause.GetReport().GetId())
	}
	return "a client"
}

// request returns method and request message as text.
func (op *Op) request() string {
	return op.Method.Name + "{" + MessageText(op.Method.Request, op.Payload) + "}"
}

// Answer returns the outcome as text.
func (op *Op) Answer() string {
	switch {
	case op.Outcome != Acked:
		return op.Outcome.String()
	case op.Failed:
		return "failed"
	case op.Rejection != nil:
		return "rejected " + op.Rejection.GetCode()
	default:
		return "{" + MessageText(op.Method.Reply, op.Reply) + "}"
	}
}

// bytesShown limits the text of a message that does not decode.
const bytesShown = 80

// MessageText returns an encoded message as one short line, in which long strings and lists are clipped.
func MessageText(t protoreflect.MessageType, encoded []byte) string {
	m := t.New().Interface()
	if err := proto.Unmarshal(encoded, m); err != nil {
		return schema.Clip(fmt.Sprintf("%x", encoded), bytesShown)
	}
	if info, ok := m.(*runpb.Info); ok { // the reply of most methods of a run; its times would fill the line
		m = &runpb.Info{Status: info.GetStatus(), Result: info.GetResult(), Failure: info.GetFailure()}
	}
	text := schema.Text(m)
	if inner, ok := strings.CutPrefix(text, "{"); ok {
		return strings.TrimSuffix(inner, "}")
	}
	return text
}

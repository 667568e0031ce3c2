package committed

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// CheckOverflows reports turns whose state, reply, sends or steps have a number that overflowed.
func (l *Log) CheckOverflows(paths map[actors.ActorID][]TurnState) {
	buckets := map[*actors.Behavior]map[string]schema.Bucket{}
	for _, id := range sortedActors(paths) {
		before := &consistency.ActorState{}
		copied := record.Numbers{}
		for _, r := range paths[id] {
			l.addAnswers(copied, r.Turn, before)
			l.checkOverflow(r, before.State, copied)
			before = r.State
			b := l.BehaviorOf(r.Turn)
			if buckets[b] == nil {
				buckets[b] = schema.Buckets(b)
			}
			for _, w := range r.Message.GetBuckets() {
				if t := buckets[b][w.GetBucket()].TypeOf(w.GetValue()); t != nil {
					copied.Add(record.CheckedMessage{Type: t, Encoded: w.GetValue()})
				}
			}
		}
	}
}

// addAnswers adds the numbers in the answers to a turn's asks.
func (l *Log) addAnswers(numbers record.Numbers, r *Turn, before *consistency.ActorState) {
	in, _ := l.InputOf(r, before)
	for _, q := range in.Answers.Asks {
		if m := l.method(q.Kind, q.Method); m != nil {
			numbers.Add(record.CheckedMessage{Type: m.Reply, Encoded: q.Reply.GetPayload()})
		}
	}
}

// checkOverflow checks one turn. before is the actor's earlier state, and copied has the numbers of its buckets and its asks' answers.
func (l *Log) checkOverflow(r TurnState, before []byte, copied record.Numbers) {
	b := l.BehaviorOf(r.Turn)
	m := l.methodOf(r.Turn)
	if m == nil || r.Message.GetRejection() != nil {
		return
	}
	outputs := []record.CheckedMessage{{Type: b.State(), Encoded: r.State.State}, {Type: m.Reply, Encoded: r.handled().GetReply()}}
	for _, s := range r.Message.GetSends() {
		if to := l.method(s.GetKind(), s.GetMethod()); to != nil {
			outputs = append(outputs, record.CheckedMessage{Type: to.Request, Encoded: s.GetPayload()})
		}
		item := new(runpb.StartItem)
		if s.GetMethod() == protocol.StartMapItemMethod && proto.Unmarshal(s.GetPayload(), item) == nil {
			if request, _ := TaskTypes(b, item.GetTask()); request != nil {
				outputs = append(outputs, record.CheckedMessage{Type: request, Encoded: item.GetRequest()})
			}
		}
	}
	for _, w := range r.Message.GetBuckets() {
		if w.GetBucket() == protocol.JournalBucket && runlist.IsWorkflow(b) { // what a function computes is in its steps
			outputs = append(outputs, record.CheckedMessage{Type: (*runpb.Step)(nil).ProtoReflect().Type(), Encoded: w.GetValue()})
		}
	}
	inputs := []record.CheckedMessage{{Type: b.State(), Encoded: before}, {Type: m.Request, Encoded: r.payload}}
	if text := record.Overflow(inputs, outputs, copied, time.Unix(0, r.time)); text != "" {
		l.Mistake(NumbersDoNotOverflow, r.Actor, r.Method, r.At,
			"after %s of %s, %s. Reject such requests, or allow overflows (docs/guides/simulate.md)", r.Method, r.Actor, text)
	}
}

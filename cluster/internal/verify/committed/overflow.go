package committed

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// CheckOverflows reports turns whose state, reply, sends or steps have a number that overflowed.
func (l *Log) CheckOverflows(paths map[actors.ActorID][]TurnState) {
	for _, id := range sortedActors(paths) {
		var state record.CheckedMessage
		for _, r := range paths[id] {
			b := l.BehaviorOf(r.Turn)
			m := l.methodOf(r.Turn)
			before := record.CheckedMessage{Type: b.State(), Encoded: state.Encoded}
			state = record.CheckedMessage{Type: b.State(), Encoded: r.State.State}
			if m == nil || r.Message.GetRejection() != nil {
				continue
			}
			outputs := []record.CheckedMessage{state, {Type: m.Reply, Encoded: r.handled().GetReply()}}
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
			inputs := []record.CheckedMessage{before, {Type: m.Request, Encoded: r.payload}}
			if text := record.Overflow(inputs, outputs, time.Unix(0, r.time)); text != "" {
				l.Mistake(NumbersDoNotOverflow, id, r.Method, r.At,
					"after %s of %s, %s. Reject such requests, or allow overflows (docs/guides/simulate.md)", r.Method, id, text)
			}
		}
	}
}

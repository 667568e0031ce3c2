package committed

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

func answerEffect(m *actors.Method, s consistency.Step) schema.Effect {
	if s.Rejected != "" {
		return schema.Effect{Path: "reply", Target: fmt.Sprintf("rejected %q", s.Rejected)}
	}
	return schema.Effect{Path: "reply", Type: m.Reply, Message: s.Reply}
}

// effectsOf lists the outcome of a turn that outward encoded. before is the state that the turn found.
func (l *Log) effectsOf(r *Turn, t *messages.Turn, before []byte) (list []schema.Effect) {
	b := l.BehaviorOf(r)
	request := func(kind, method string) protoreflect.MessageType {
		if m := l.method(kind, method); m != nil {
			return m.Request
		}
		return nil
	}
	if m := l.methodOf(r); m != nil {
		list = append(list, answerEffect(m, consistency.Step{Reply: t.GetReply(), Rejected: t.GetRejection().GetCode()}))
	}
	if t.GetState() != nil {
		before = t.GetState().GetWhole()
	}
	list = append(list, schema.Effect{Path: "state", Type: b.State(), Message: before})
	for _, w := range t.GetBuckets() {
		if w.GetDeleted() {
			list = append(list, schema.Effect{Path: entryName(w), Target: "a deletion"})
		} else {
			list = append(list, schema.Effect{Path: entryName(w), Type: bucketType(b, w.GetBucket()), Message: w.GetValue()})
		}
	}
	for i, s := range t.GetSends() {
		target := fmt.Sprintf("%s of %s/%s", s.GetMethod(), s.GetKind(), s.GetKey())
		list = append(list, schema.Effect{
			Path: fmt.Sprintf("sends[%d]", i), Target: target, Type: request(s.GetKind(), s.GetMethod()), Message: s.GetPayload(),
		})
	}
	for i, w := range t.GetWorks() {
		typ, _ := TaskTypes(b, w.GetName())
		list = append(list, schema.Effect{Path: fmt.Sprintf("tasks[%d]", i), Target: w.GetName(), Type: typ, Message: w.GetPayload()})
	}
	for _, c := range t.GetTimers() {
		e := schema.Effect{Path: fmt.Sprintf("timers[%q]", c.GetName()), Target: "a cancellation"}
		if timer := c.GetTimer(); timer != nil {
			e.Target = timer.GetMethod()
			e.Type = request(b.Kind(), timer.GetMethod())
			e.Message = timer.GetPayload()
		}
		list = append(list, e)
	}
	for i, e := range t.GetEvents() {
		list = append(list, schema.Effect{
			Path: fmt.Sprintf("events[%d]", i), Target: e.GetType(), Type: schema.EventType(e), Message: e.GetPayload(),
		})
	}
	return list
}

// differences returns the lines that follow a violation about two outcomes of a turn.
func (l *Log) differences(r *Turn, before []byte, first, second result) string {
	a, b := &messages.Turn{}, &messages.Turn{}
	if first.failure != "" || second.failure != "" ||
		proto.Unmarshal(first.effects, a) != nil || proto.Unmarshal(second.effects, b) != nil {
		return indented(schema.Differences{{Path: "outcome", Before: first.String(), After: second.String()}})
	}
	changes := schema.CompareEffects(l.effectsOf(r, a, before), l.effectsOf(r, b, before))
	if len(changes) == 0 { // an option of an effect, or the message of a rejection
		changes = schema.Diff(a, b)
	}
	return indented(changes)
}

// String tells a failure from a success.
func (r result) String() string {
	const failureShown = 150
	if r.failure == "" {
		return "success"
	}
	return fmt.Sprintf("%q", schema.Clip(r.failure, failureShown))
}

// answerDifferences is differences for two answers of a method.
func answerDifferences(m *actors.Method, first, second consistency.Step) string {
	return indented(schema.CompareEffects([]schema.Effect{answerEffect(m, first)}, []schema.Effect{answerEffect(m, second)}))
}

// indented returns changes as lines to append to a text.
func indented(changes schema.Differences) string {
	return strings.Join(append([]string{""}, changes.Lines(changesShown)...), "\n    ")
}

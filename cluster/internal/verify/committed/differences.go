package committed

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// effect is one part of a turn's outcome.
type effect struct {
	// path names the part. Two effects with one path and one target differ only in their messages.
	path, target string
	typ          protoreflect.MessageType
	message      []byte
}

func (e effect) String() string {
	if e.typ == nil && len(e.message) == 0 && e.target != "" {
		return e.target
	}
	return strings.TrimSpace(e.target + " " + schema.TextOf(e.typ, e.message))
}

func answerEffect(m *actors.Method, s consistency.Step) effect {
	if s.Rejected != "" {
		return effect{path: "reply", target: fmt.Sprintf("rejected %q", s.Rejected)}
	}
	return effect{path: "reply", typ: m.Reply, message: s.Reply}
}

// effectsOf lists the outcome of a turn that outward encoded. before is the state that the turn found.
func (l *Log) effectsOf(r *Turn, t *messages.Turn, before []byte) (list []effect) {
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
	list = append(list, effect{path: "state", typ: b.State(), message: before})
	for _, w := range t.GetBuckets() {
		if w.GetDeleted() {
			list = append(list, effect{path: entryName(w), target: "a deletion"})
		} else {
			list = append(list, effect{entryName(w), "", bucketType(b, w.GetBucket()), w.GetValue()})
		}
	}
	for i, s := range t.GetSends() {
		target := fmt.Sprintf("%s of %s/%s", s.GetMethod(), s.GetKind(), s.GetKey())
		list = append(list, effect{fmt.Sprintf("sends[%d]", i), target, request(s.GetKind(), s.GetMethod()), s.GetPayload()})
	}
	for i, w := range t.GetWorks() {
		typ, _ := TaskTypes(b, w.GetName())
		list = append(list, effect{fmt.Sprintf("tasks[%d]", i), w.GetName(), typ, w.GetPayload()})
	}
	for _, c := range t.GetTimers() {
		e := effect{path: fmt.Sprintf("timers[%q]", c.GetName()), target: "a cancellation"}
		if timer := c.GetTimer(); timer != nil {
			e.target = timer.GetMethod()
			e.typ = request(b.Kind(), timer.GetMethod())
			e.message = timer.GetPayload()
		}
		list = append(list, e)
	}
	for i, e := range t.GetEvents() {
		list = append(list, effect{fmt.Sprintf("events[%d]", i), e.GetType(), eventType(e), e.GetPayload()})
	}
	return list
}

func eventType(e *messages.Emitted) protoreflect.MessageType {
	t, _ := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(e.GetType())) // nil prints as bytes
	return t
}

func compareEffects(first, second []effect) (changes schema.Differences) {
	for _, a := range first {
		i := slices.IndexFunc(second, func(b effect) bool { return b.path == a.path })
		switch {
		case i < 0:
			changes = append(changes, schema.Difference{Path: a.path, Before: a.String()})
		case a.target == second[i].target:
			changes = append(changes, schema.DiffEncoded(a.typ, a.message, second[i].message).Under(a.path)...)
		default:
			changes = append(changes, schema.Difference{Path: a.path, Before: a.String(), After: second[i].String()})
		}
	}
	for _, b := range second {
		if !slices.ContainsFunc(first, func(a effect) bool { return a.path == b.path }) {
			changes = append(changes, schema.Difference{Path: b.path, After: b.String()})
		}
	}
	return changes
}

// differences returns the lines that follow a violation about two outcomes of a turn.
func (l *Log) differences(r *Turn, before []byte, first, second result) string {
	a, b := &messages.Turn{}, &messages.Turn{}
	if first.failure != "" || second.failure != "" ||
		proto.Unmarshal(first.effects, a) != nil || proto.Unmarshal(second.effects, b) != nil {
		return indented(schema.Differences{{Path: "outcome", Before: first.String(), After: second.String()}})
	}
	changes := compareEffects(l.effectsOf(r, a, before), l.effectsOf(r, b, before))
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
	return indented(compareEffects([]effect{answerEffect(m, first)}, []effect{answerEffect(m, second)}))
}

// indented returns changes as lines to append to a text.
func indented(changes schema.Differences) string {
	return strings.Join(append([]string{""}, changes.Lines(changesShown)...), "\n    ")
}

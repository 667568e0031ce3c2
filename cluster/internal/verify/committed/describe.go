package committed

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// changesShown limits the lines about the fields of a state, and those about buckets.
const changesShown = 8

// Call describes the request and the reply of a turn, and names its caller, if it has one.
func (l *Log) Call(r *Turn, before *consistency.ActorState) (text, caller string) {
	t := r.handled()
	m := l.methodOf(r)
	if m == nil || r.OfEngine() {
		return r.Name() + " of " + r.Actor.String(), t.GetCaller()
	}
	in, ran := l.inputOf(r, before)
	request := consistency.MessageText(m.Request, in.Payload)
	if !ran && !r.known && t.GetCause() == nil {
		request = "..." // no client's request has the turn's digest
	}
	text = fmt.Sprintf("%s of %s {%s}", m.Name, r.Actor, request)
	if answer := answerText(m, consistency.Step{Reply: t.GetReply(), Rejected: t.GetRejection().GetCode()}); answer != "{}" {
		text += " -> " + answer
	}
	return text, in.Caller
}

// inputOf returns what the handler of a turn got. If that run was not recorded, it returns what the log has.
func (l *Log) inputOf(r *Turn, before *consistency.ActorState) (in actors.Input, ran bool) {
	for x := range l.executionsOf(r, r.whole(before)) {
		return x.input, true
	}
	return actors.Input{Payload: r.payload, Caller: r.Message.GetCaller()}, false
}

// Name is the turn's method, or what it does without one.
func (r *Turn) Name() string {
	if r.Method == "" && r.Message.GetState().GetDeleted() {
		return "delete"
	}
	return cmp.Or(r.Method, "a turn without a handler")
}

// OfEngine reports whether the turn's actor is one of the engine's, such as a lease or a topic.
func (r *Turn) OfEngine() bool { return protocol.PropertiesOf(r.Actor.Kind).Reserved }

// Interactions lists the turn's asks, publishes, subscriptions, watches and members in the words of an actor's history.
func (r *Turn) Interactions() []string { return turnview.Interactions(r.Message) }

// Effects returns a line for each field and bucket entry that a turn changed, and for each of its other effects.
func (l *Log) Effects(r *Turn, before, after *consistency.ActorState) (effects []string) {
	t := r.handled()
	kind := r.Actor.Kind
	b := l.BehaviorOf(r)
	if t.GetState().GetDeleted() {
		effects = append(effects, "deletes the actor")
	} else if b != nil && !r.OfEngine() {
		effects = append(schema.DiffEncoded(b.State(), before.State, after.State).Lines(changesShown),
			bucketChanges(b, before, protocol.DataWrites(t)).Lines(changesShown)...)
	}
	effects = slices.Concat(effects, r.Interactions(), l.answersTo(r, before))
	for _, s := range r.Message.GetSends() {
		if !protocol.IsAboutRelation(s) {
			effects = append(effects, l.sendText(s))
		}
	}
	for _, s := range r.atomicSends() {
		if r.Actor == (actors.ActorID{Kind: s.GetFromKind(), Key: s.GetFromKey()}) && !protocol.IsAboutRelation(s) {
			effects = append(effects, "atomically "+l.sendText(s))
		}
	}
	if r.discarded() {
		effects = append(effects, "a later actor rejected the transaction, so nothing changed")
	}
	if r.LosesRejection() {
		effects = append(effects, "the sender is not informed: the send has neither Atomic nor IfRejected")
	}
	for _, c := range t.GetTimers() {
		if protocol.IsRuntimeTimer(c) {
			continue
		}
		if timer := c.GetTimer(); timer != nil {
			effects = append(effects,
				fmt.Sprintf("sets timer %q: %s in %v", c.GetName(), l.requestText(kind, timer.GetMethod(), timer.GetPayload()),
					time.Duration(timer.GetDue()-r.time).Round(10*time.Millisecond)))
		} else if c.GetName() != r.timer.GetName() {
			effects = append(effects, fmt.Sprintf("cancels timer %q", c.GetName()))
		}
	}
	for _, id := range t.GetStoppedTasks() {
		if record := l.tasks[taskID{r.Partition, id}]; record != nil {
			effects = append(effects, "stops "+TaskName(record.task.GetName(), record.task.GetUid()))
		}
	}
	for _, id := range t.GetCanceledTasks() {
		if record := l.tasks[taskID{r.Partition, id}]; record != nil {
			effects = append(effects, "cancels "+TaskName(record.task.GetName(), record.task.GetUid()))
		}
	}
	for _, w := range t.GetWorks() {
		request, _ := TaskTypes(b, w.GetName())
		effects = append(effects, "starts "+TaskName(w.GetName(), w.GetUid())+" "+schema.TextOf(request, w.GetPayload()))
	}
	for _, e := range t.GetEvents() {
		effects = append(effects, "emits "+e.GetType())
	}
	return effects
}

// answersTo describes the answers to the asks of a turn.
func (l *Log) answersTo(r *Turn, before *consistency.ActorState) (lines []string) {
	in, _ := l.inputOf(r, before)
	for _, q := range in.Answers.Asks {
		if m := l.method(q.Kind, q.Method); m != nil && q.Reply.GetCode() == actors.CodeOK {
			lines = append(lines, fmt.Sprintf("%s/%s answered %s with %s",
				q.Kind, q.Key, l.requestText(q.Kind, q.Method, q.Payload), schema.TextOf(m.Reply, q.Reply.GetPayload())))
		}
	}
	return lines
}

// TaskName returns a task's name with the start of its ID, which tells it from others of that name.
func TaskName(name, id string) string {
	const idShown = 6
	if id == "" {
		return "task " + name
	}
	return "task " + name + "#" + id[:min(len(id), idShown)]
}

// TaskTypes returns the types of a task's request and result; nil if the behavior is nil or lacks the task.
func TaskTypes(b *actors.Behavior, name string) (request, result protoreflect.MessageType) {
	if b != nil {
		if task, ok := b.Work(name); ok {
			return task.Request, task.Result
		}
	}
	return nil, nil
}

func (l *Log) sendText(s *messages.Send) string {
	if b := l.behavior(s.GetKind()); b != nil && runlist.IsWorkflow(b) && s.GetMethod() == "StepEnded" {
		return fmt.Sprintf("answers %s/%s", s.GetKind(), s.GetKey()) // only the step knows the payload's type
	}
	return fmt.Sprintf("sends %s to %s/%s", l.requestText(s.GetKind(), s.GetMethod(), s.GetPayload()), s.GetKind(), s.GetKey())
}

func (l *Log) requestText(kind, method string, payload []byte) string {
	if m := l.method(kind, method); m != nil {
		return method + "{" + consistency.MessageText(m.Request, payload) + "}"
	}
	return method
}

func bucketChanges(b *actors.Behavior, before *consistency.ActorState, writes []*messages.BucketWrite) (changes schema.Differences) {
	for _, w := range writes {
		path := entryName(w)
		t := bucketType(b, w.GetBucket())
		switch old, found, _ := before.Get(w.GetBucket(), w.GetKey()); { // it never fails
		case found && w.GetDeleted():
			changes = append(changes, schema.Difference{Path: path, Before: schema.TextOf(t, old)})
		case found:
			changes = append(changes, schema.DiffEncoded(t, old, w.GetValue()).Under(path)...)
		case !w.GetDeleted():
			changes = append(changes, schema.Difference{Path: path, After: schema.TextOf(t, w.GetValue())})
		}
	}
	return changes
}

// entryName names a bucket entry. It shows the number of a key that looks like an [actors.OrderedKey].
func entryName(w *messages.BucketWrite) string {
	const keyShown = 60
	key := string(w.GetKey())
	if len(key) == len(actors.OrderedKey(0)) && key[0] < ' ' {
		return fmt.Sprintf("bucket %s[%d]", w.GetBucket(), actors.KeyNumber(key))
	}
	return fmt.Sprintf("bucket %s[%q]", w.GetBucket(), schema.Clip(key, keyShown))
}

// bucketType returns the type of a bucket's values; nil if it is unknown.
func bucketType(b *actors.Behavior, bucket string) protoreflect.MessageType {
	md := protocol.BucketsOf(b.Kind(), b.State().Descriptor(), func(protoreflect.MessageDescriptor) bool { return true })[bucket].Own
	if md == nil {
		return nil
	}
	return dynamicpb.NewMessageType(md)
}

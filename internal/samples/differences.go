package samples

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// The starts of the paths that concern stored data.
const (
	outcomePath = "outcome"
	statePath   = "state"
	bucketsPath = "buckets"
	atomicPath  = "atomic"
)

// Deletion is the value of a difference in which a bucket entry is deleted.
const Deletion = "a deletion"

// Outcome describes how a turn ended.
func Outcome(r *messages.TurnResult) string {
	const failureShown = 200
	switch {
	case r.GetFailure() != "":
		return "failed " + strconv.Quote(schema.Clip(r.GetFailure(), failureShown))
	case r.GetRejection() != nil:
		return "rejected " + strconv.Quote(r.GetRejection().GetCode())
	case r.GetErased():
		return "erased the actor"
	case r.GetDeleted():
		return "deleted the actor"
	}
	return "ok"
}

// compareOutcomes compares how two turns ended. Another outcome implies other differences, so it hides them.
func compareOutcomes(recorded, result *messages.TurnResult) Comparison {
	c := Comparison{Result: result, RecordedFailure: recorded.GetFailure()}
	bothFail := recorded.GetFailure() != "" && result.GetFailure() != ""
	if !bothFail && Outcome(recorded) != Outcome(result) {
		c.Differences = schema.Differences{{Path: outcomePath, Before: Outcome(recorded), After: Outcome(result)}}
	}
	return c
}

// differences compares the effects of two turns with the same outcome.
func (p *Program) differences(s *messages.TurnSample, recordedState []byte, result *messages.TurnResult) schema.Differences {
	before := p.effectsOf(s, s.GetResult(), recordedState)
	after := p.effectsOf(s, result, result.GetState())
	changes := schema.CompareEffects(before.all, after.all)
	if len(changes) == 0 && !slices.Equal(before.order, after.order) {
		return schema.Differences{{Path: "order", Before: strings.Join(before.order, ", "), After: strings.Join(after.order, ", ")}}
	}
	return changes
}

// effectList has the effects of a turn. Their paths count each method or type separately, so one more effect shifts no others.
type effectList struct {
	all    []schema.Effect
	counts map[string]int
	// order has the paths of the effects whose order matters.
	order []string
}

func (l *effectList) add(e schema.Effect) { l.all = append(l.all, e) }

func (l *effectList) addNumbered(e schema.Effect) {
	number := l.counts[e.Path]
	l.counts[e.Path]++
	e.Path += "[" + strconv.Itoa(number) + "]"
	l.add(e)
}

func (l *effectList) addOrdered(e schema.Effect) {
	l.order = append(l.order, e.Path)
	l.addNumbered(e)
}

func (p *Program) effectsOf(s *messages.TurnSample, r *messages.TurnResult, state []byte) *effectList {
	b := p.behaviors[s.GetKind()]
	method, _ := b.Method(s.GetMethod())
	l := &effectList{counts: map[string]int{}}
	l.add(schema.Effect{Path: statePath, Type: b.State(), Message: state})
	atomicSends := ownAtomicSends(s, r)
	l.add(replyEffect(method.Reply, r.GetReply(), protocol.ForwardIn(atomicSends)))
	l.add(schema.Effect{Path: "rejection", Message: []byte(r.GetRejection().GetMessage())})
	for _, w := range r.GetBuckets() {
		e := schema.Effect{Path: fmt.Sprintf("%s.%s[%q]", bucketsPath, w.GetBucket(), w.GetKey()), Target: Deletion}
		if !w.GetDeleted() {
			e.Target = ""
			e.Type = p.buckets[b.Kind()][w.GetBucket()]
			e.Message = w.GetValue()
		}
		l.add(e)
	}
	for _, send := range atomicSends {
		l.addOrdered(p.sendEffect(atomicPath, send))
	}
	for _, send := range r.GetSends() {
		l.addOrdered(p.sendEffect("sends", send))
	}
	for _, c := range r.GetTimers() {
		l.addNumbered(p.timerEffect(s, c))
	}
	for _, e := range r.GetEvents() {
		l.addOrdered(schema.Effect{Path: "events." + e.GetType(), Type: schema.EventType(e), Message: e.GetPayload()})
	}
	for _, e := range r.GetBroadcasts() {
		l.addOrdered(broadcastEffect(b.Broadcasts()[e.GetName()], e))
	}
	for _, task := range r.GetTasks() {
		options := proto.CloneOf(task)
		options.Payload = nil
		e := schema.Effect{Path: "tasks." + task.GetName(), Message: task.GetPayload(), Options: options}
		if defined, ok := b.Work(task.GetName()); ok {
			e.Type = defined.Request
		}
		l.addNumbered(e)
	}
	for _, task := range r.GetCanceledTasks() {
		l.addNumbered(schema.Effect{Path: "tasks." + task.GetName() + ".canceled", Target: strconv.Quote(task.GetLabel())})
	}
	for _, task := range r.GetStoppedTasks() {
		l.addNumbered(schema.Effect{Path: "tasks." + task.GetName() + ".stopped", Target: strconv.Quote(task.GetLabel())})
	}
	return l
}

// ownAtomicSends omits the sends of earlier actors, which a turn only passes on. Their order and marks are the master's choice.
func ownAtomicSends(s *messages.TurnSample, r *messages.TurnResult) []*messages.Send {
	sends := r.GetAtomicSends()
	return sends[:max(len(sends)-len(s.GetAtomic().GetRest()), 0)]
}

// replyEffect describes a turn's reply. forward is nil unless the turn answers with the reply to that send.
func replyEffect(t protoreflect.MessageType, reply []byte, forward *messages.Send) schema.Effect {
	if forward == nil {
		return schema.Effect{Path: "reply", Type: t, Message: reply}
	}
	target := fmt.Sprintf("that of %s.%s at %q", forward.GetKind(), forward.GetMethod(), forward.GetKey())
	return schema.Effect{Path: "reply", Target: target}
}

func (p *Program) sendEffect(part string, s *messages.Send) schema.Effect {
	options := proto.CloneOf(s)
	options.Payload = nil
	options.Forward = false // it changes only the reply, and no data
	return schema.Effect{
		Path: part + "." + s.GetKind() + "." + s.GetMethod(), Target: "to " + strconv.Quote(s.GetKey()),
		Type: p.request(s.GetKind(), s.GetMethod()), Message: s.GetPayload(), Options: options,
	}
}

func (p *Program) timerEffect(s *messages.TurnSample, c *messages.TimerChange) schema.Effect {
	timer := c.GetTimer()
	if timer == nil {
		return schema.Effect{Path: "timers.canceled", Target: strconv.Quote(c.GetName())}
	}
	e := schema.Effect{Path: "timers.expiry", Target: "in " + time.Duration(timer.GetDue()-s.GetTime()).String()}
	if !protocol.IsExpiry(c) {
		options := proto.CloneOf(c)
		options.Timer.Payload = nil
		e.Path = "timers." + timer.GetMethod()
		e.Options = options
		e.Type = p.request(s.GetKind(), timer.GetMethod())
		e.Message = timer.GetPayload()
	}
	return e
}

// broadcastEffect converts a broadcast from JSON, whose spaces differ between builds.
func broadcastEffect(t protoreflect.MessageType, b *messages.Broadcast) schema.Effect {
	e := schema.Effect{Path: "broadcasts." + b.GetName(), Message: b.GetJson()}
	if t == nil {
		return e
	}
	if m := t.New().Interface(); protojson.Unmarshal(b.GetJson(), m) == nil {
		e.Type = t
		e.Message, _ = proto.Marshal(m) // it has just been decoded
	}
	return e
}

// request returns nil for a method that the program lacks.
func (p *Program) request(kind, method string) protoreflect.MessageType {
	switch {
	case kind == protocol.TopicKind && method == protocol.TopicPublish:
		return (&messages.TopicMessage{}).ProtoReflect().Type()
	case kind == protocol.TopicKind && (method == protocol.TopicSubscribe || method == protocol.TopicUnsubscribe):
		return (&messages.Relation{}).ProtoReflect().Type()
	}
	if b := p.behaviors[kind]; b != nil {
		if m, ok := b.Method(method); ok {
			return m.Request
		}
	}
	return nil
}

// RequestJSON returns the whole request of a turn; nil if the program cannot decode it.
func (p *Program) RequestJSON(s *messages.TurnSample) json.RawMessage {
	_, text := schema.Readable(p.request(s.GetKind(), s.GetMethod()), s.GetPayload(), protojson.MarshalOptions{})
	return text
}

// Request describes the request of a turn in one line.
func (p *Program) Request(s *messages.TurnSample) string {
	return schema.TextOf(p.request(s.GetKind(), s.GetMethod()), s.GetPayload())
}

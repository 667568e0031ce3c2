package consistency

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/btree"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// ActorState is everything that an actor has: its state, its timers and its buckets. The
// handlers run on it without a cluster, and the turns of a log can be applied to it. The
// zero value is an actor that has nothing.
type ActorState struct {
	// State is the encoded state message.
	State []byte
	// Version is that of the behavior that wrote State in a committed turn; 0: unknown.
	Version uint64
	// Timers are sorted by name.
	Timers []*messages.TimerChange

	buckets *btree.BTreeG[bucketEntry] // nil: none
}

type bucketEntry struct {
	bucket string
	key    []byte
	value  []byte
}

func bucketEntryLess(a, b bucketEntry) bool {
	if a.bucket != b.bucket {
		return a.bucket < b.bucket
	}
	return bytes.Compare(a.key, b.key) < 0
}

var _ actors.Buckets = (*ActorState)(nil)

// encode returns the state as a string. Equal states have equal strings, and that of the zero
// value is empty.
func (s *ActorState) encode() string {
	if len(s.State) == 0 && len(s.Timers) == 0 && (s.buckets == nil || s.buckets.Len() == 0) {
		return ""
	}
	b := appendBytes(nil, s.State)
	timers, err := proto.MarshalOptions{Deterministic: true}.Marshal(&messages.Turn{Timers: s.Timers})
	if err != nil {
		panic(fmt.Sprintf("encode timers: %v", err)) // they were decoded or made by a handler
	}
	b = appendBytes(b, timers)
	s.Buckets(func(bucket string, key, value []byte) {
		b = appendBytes(appendBytes(appendBytes(b, []byte(bucket)), key), value)
	})
	return string(b)
}

func appendBytes(b, part []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(part))), part...)
}

// decodeState decodes the output of encode.
func decodeState(encoded string) *ActorState {
	s := &ActorState{}
	b := []byte(encoded)
	next := func() []byte {
		n, size := binary.Uvarint(b)
		part := b[size : size+int(n) : size+int(n)]
		b = b[size+int(n):]
		return part
	}
	if len(b) > 0 {
		s.State = next()
		t := &messages.Turn{}
		if err := proto.Unmarshal(next(), t); err != nil {
			panic(fmt.Sprintf("decode timers: %v", err)) // encode made them
		}
		s.Timers = t.GetTimers()
	}
	for len(b) > 0 {
		s.put(bucketEntry{bucket: string(next()), key: next(), value: next()})
	}
	return s
}

func (s *ActorState) put(e bucketEntry) {
	if s.buckets == nil {
		s.buckets = btree.NewG(8, bucketEntryLess)
	}
	s.buckets.ReplaceOrInsert(e)
}

// Clone returns an independent copy.
func (s *ActorState) Clone() *ActorState {
	c := &ActorState{State: s.State, Version: s.Version, Timers: s.Timers}
	if s.buckets != nil {
		c.buckets = s.buckets.Clone()
	}
	return c
}

// Stored returns what a behavior activates the actor with. It upgrades the state of an older version.
func (s *ActorState) Stored(b *actors.Behavior) actors.Stored {
	return actors.Stored{State: s.State, Version: cmp.Or(s.Version, b.Version()), Timers: s.Timers}
}

// Buckets visits all bucket entries in order.
func (s *ActorState) Buckets(visit func(bucket string, key, value []byte)) {
	if s.buckets == nil {
		return
	}
	s.buckets.Ascend(func(e bucketEntry) bool {
		visit(e.bucket, e.key, e.value)
		return true
	})
}

// Get implements actors.Buckets.
func (s *ActorState) Get(bucket string, key []byte) ([]byte, bool, error) {
	if s.buckets == nil {
		return nil, false, nil
	}
	e, found := s.buckets.Get(bucketEntry{bucket: bucket, key: key})
	return bytes.Clone(e.value), found, nil
}

// Scan implements actors.Buckets.
func (s *ActorState) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	var found []bucketEntry
	if s.buckets != nil {
		s.buckets.AscendGreaterOrEqual(bucketEntry{bucket: bucket, key: from}, func(e bucketEntry) bool {
			if e.bucket != bucket || (len(to) > 0 && bytes.Compare(e.key, to) >= 0) {
				return false
			}
			found = append(found, e)
			return true
		})
	}
	if reverse {
		slices.Reverse(found)
	}
	for _, e := range found {
		if !visit(e.key, e.value) {
			break
		}
	}
	return nil
}

// bucketsText returns the bucket entries as text.
func (s *ActorState) bucketsText() string {
	var b strings.Builder
	s.Buckets(func(bucket string, key, value []byte) { fmt.Fprintf(&b, " %s[%q]=%x", bucket, key, value) })
	return b.String()
}

// Apply applies a committed turn. It reports false when the turn has a delta that does not
// fit the state.
func (s *ActorState) Apply(t *messages.Turn) bool {
	change := t.GetState()
	if change.GetDeleted() {
		*s = ActorState{
			Timers: slices.DeleteFunc(slices.Clone(s.Timers), func(c *messages.TimerChange) bool {
				return !protocol.IsScheduleTimer(c.GetName())
			}),
		}
		s.changeTimers(t.GetTimers())
		return true
	}
	if d := change.GetDelta(); d != nil {
		if d.GetPrefix()+d.GetSuffix() > uint64(len(s.State)) {
			return false
		}
		s.State = slices.Concat(s.State[:d.GetPrefix()], d.GetMiddle(), s.State[uint64(len(s.State))-d.GetSuffix():])
	} else if change != nil {
		s.State = change.GetWhole()
	}
	if change != nil {
		s.Version = t.GetBehaviorVersion()
	}
	s.writeBuckets(t.GetBuckets())
	s.changeTimers(t.GetTimers())
	return true
}

func (s *ActorState) writeBuckets(writes []*messages.BucketWrite) {
	for _, w := range writes {
		e := bucketEntry{bucket: w.GetBucket(), key: w.GetKey(), value: w.GetValue()}
		switch {
		case !w.GetDeleted():
			s.put(e)
		case s.buckets != nil:
			s.buckets.Delete(e)
		}
	}
}

// changeTimers omits the timer of an expiry, which handlers can't observe.
func (s *ActorState) changeTimers(changes []*messages.TimerChange) {
	s.Timers = slices.Clone(s.Timers)
	for _, c := range changes {
		if protocol.IsExpiry(c) {
			continue
		}
		i, found := slices.BinarySearchFunc(s.Timers, c.GetName(), func(t *messages.TimerChange, name string) int {
			return strings.Compare(t.GetName(), name)
		})
		if found {
			s.Timers = slices.Delete(s.Timers, i, i+1)
		}
		if c.GetTimer() != nil {
			s.Timers = slices.Insert(s.Timers, i, &messages.TimerChange{Name: c.GetName(), Timer: c.GetTimer()})
		}
	}
}

// Step is the result of running one operation on an ActorState.
type Step struct {
	Reply []byte
	// Rejected is the code of a rejection.
	Rejected string
	// Failed: the handler returned an error or panicked.
	Failed bool

	changed bool
	state   string
}

// Run runs the operation's handler and changes the state as it does. A handler that fails
// or panics changes nothing.
func (s *ActorState) Run(b *actors.Behavior, actor actors.ActorID, op *Op) (result Step) {
	failed := Step{Failed: true}
	defer func() {
		if recover() != nil {
			result = failed
		}
	}()
	if op.Deletes {
		*s = ActorState{}
		return Step{changed: true}
	}
	stored := s.Stored(b)
	stored.Timers = op.timers(s)
	a, err := b.Activate(actor, stored, s)
	if err != nil || !op.timerSet(s) {
		return failed
	}
	run := a.Command
	if op.Method.Query {
		run = a.Query
	}
	effects, err := run(op.Input())
	if err != nil {
		return failed
	}
	result = Step{Reply: effects.Reply}
	if effects.Rejection != nil {
		result.Rejected = effects.Rejection.GetCode()
	}
	result.changed = s.apply(effects)
	return result
}

// apply applies the effects of a handler. It reports whether there were any.
func (s *ActorState) apply(e actors.Effects) bool {
	e.Timers = slices.DeleteFunc(slices.Clone(e.Timers), protocol.IsExpiry)
	switch {
	case e.Deleted:
		*s = ActorState{}
		return true
	case !e.Changed && len(e.Buckets)+len(e.Timers) == 0:
		return false
	case e.Changed:
		s.State, s.Version = e.State, 0
	}
	s.writeBuckets(e.Buckets)
	s.changeTimers(withoutTimes(e.Timers))
	return true
}

// timerDue is when every timer of the model is due. Its states have no times: two orders of
// operations that differ only in time must lead to equal states.
const timerDue = 1

// withoutTimes returns changes of timers without their times. It omits declared schedules, which no
// operation starts or ends.
func withoutTimes(changes []*messages.TimerChange) []*messages.TimerChange {
	var list []*messages.TimerChange
	for _, c := range changes {
		if protocol.IsScheduleTimer(c.GetName()) {
			continue
		}
		without := proto.CloneOf(c)
		without.WasDue = 0
		if without.GetTimer() != nil {
			without.Timer.Due = timerDue
		}
		list = append(list, without)
	}
	return list
}

// Input is what the handler gets in the model.
func (op *Op) Input() actors.Input {
	in := actors.Input{Method: op.Method, Payload: op.Payload, Now: time.Unix(0, op.CallTime), Caller: op.Caller, Claims: op.Claims}
	if d := op.Cause.GetDelivery(); d != nil {
		in.From = actors.ActorID{Kind: d.GetFromKind(), Key: d.GetFromKey()}
		in.CorrelationID = d.GetCorrelationId()
	}
	if f := op.Cause.GetFired(); f != nil {
		in.Fired = &messages.Fired{Name: f.GetName(), Due: timerDue}
		in.Now = time.Unix(0, timerDue)
	}
	return in
}

// timers returns the timers that the operation finds in a state. A declared schedule is always set.
func (op *Op) timers(s *ActorState) []*messages.TimerChange {
	name := op.Cause.GetFired().GetName()
	if !protocol.IsScheduleTimer(name) {
		return s.Timers
	}
	timer := &messages.Timer{Due: timerDue, Every: 1, Method: op.Method.Name, Payload: op.Payload}
	return append(slices.Clip(s.Timers), &messages.TimerChange{Name: name, Timer: timer})
}

// timerSet reports whether the operation can run in a state: a timer fires only while it is
// set.
func (op *Op) timerSet(s *ActorState) bool {
	f := op.Cause.GetFired()
	return f == nil || slices.ContainsFunc(op.timers(s), func(t *messages.TimerChange) bool {
		return t.GetName() == f.GetName() && t.GetTimer().GetMethod() == op.Method.Name &&
			bytes.Equal(t.GetTimer().GetPayload(), op.Payload)
	})
}

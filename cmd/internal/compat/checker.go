package compat

import (
	"fmt"
	"iter"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Checker compares two programs, and the new one with stored data. All its methods but Findings and
// Unchecked may be called concurrently.
type Checker struct {
	pairing *pairing
	// events maps each type of event to its scanner.
	events sync.Map

	mu      sync.Mutex
	tallies map[Key]*tally
	// untyped describes the buckets and events whose types are unknown.
	untyped map[untyped]bool
}

// Key identifies a change within a kind.
type Key struct {
	Kind   string
	change *change
}

// Hit is a change that affects the data of an actor.
type Hit struct {
	Key
	// Where names the first affected message, such as `in the timer "expire"`.
	Where string
}

// Actor is the data of one actor.
type Actor struct {
	Kind   string
	Row    *messages.ActorRow
	Timers []*messages.TimerChange
	Tasks  []*messages.Work
	// Entries visits the entries of its buckets. It is nil if there are none.
	Entries func(visit func(bucket string, key, value []byte) bool) error
	// Run is the decoded state of a workflow's run. Steps, Signals and the Items of a map are read only for an open run.
	Run     *runpb.Run
	Steps   iter.Seq[*runpb.Step]
	Signals iter.Seq[*runpb.Signal]
	Items   func(of *runpb.Items) iter.Seq[*runpb.Item]
}

// place is what stores a message.
type place int

const (
	inState place = iota
	inEntry
	inTimer
	inTask
	inSend
	inEvent
	inInput
	inStep
	inSignal
	inResult
	places
)

var placeNouns = [places]string{
	"state", "bucket value", "timer", "task", "undelivered send", "undelivered event", "run input", "step", "queued signal", "run result",
}

// tally counts the stored messages that a change affects.
type tally struct {
	byPlace [places]int
	// upgraded counts the states among them that the new program upgrades, and overdue those that even
	// the old program has yet to upgrade.
	upgraded, overdue int
}

type untyped struct{ kind, what, name string }

// untypedMax limits the memory for a program that computes the names of its buckets.
const untypedMax = 1000

// NewChecker returns a checker. old is nil if the old program is unknown.
func NewChecker(old, now *schema.Program) *Checker {
	return &Checker{pairing: newPairing(old, now), tallies: map[Key]*tally{}, untyped: map[untyped]bool{}}
}

// visit collects the hits of one actor, send or event.
type visit struct {
	*Checker
	kind string
	hits []Hit
}

// scan counts the changes that affect one message, and returns their tallies.
func (v *visit) scan(s scanner, data []byte, in place, name string) (counted []*tally) {
	if s == nil {
		return nil
	}
	for _, c := range s.scan(data, 0, nil) {
		key := Key{v.kind, c}
		if !slices.ContainsFunc(v.hits, func(h Hit) bool { return h.Key == key }) {
			v.hits = append(v.hits, Hit{key, in.describe(name)})
		}
		v.mu.Lock()
		if v.tallies[key] == nil {
			v.tallies[key] = &tally{}
		}
		v.tallies[key].byPlace[in]++
		counted = append(counted, v.tallies[key])
		v.mu.Unlock()
	}
	return counted
}

func (in place) describe(name string) string {
	switch in {
	case inState:
		return "in the state"
	case inInput, inResult:
		return "in the " + placeNouns[in]
	case inEntry:
		return fmt.Sprintf("in the bucket %q", name)
	case inSend:
		return "in an undelivered send of " + name
	case inEvent:
		return "in an event " + name
	default:
		return fmt.Sprintf("in the %s %q", placeNouns[in], name)
	}
}

// Actor checks the data of an actor.
func (c *Checker) Actor(a Actor) []Hit {
	k := c.pairing.kinds[a.Kind]
	version := max(a.Row.GetBehaviorVersion(), 1)
	if k == nil || version > k.now.GetVersion() || (k.old != nil && version > k.old.GetVersion()) {
		return nil // a third program wrote it
	}
	v := &visit{Checker: c, kind: a.Kind}
	if a.Row != nil {
		v.state(k, a.Row.GetState(), version)
	}
	for _, t := range a.Timers {
		if !protocol.IsScheduleTimer(t.GetName()) { // the program replaces those
			v.scan(k.requests[t.GetTimer().GetMethod()], t.GetTimer().GetPayload(), inTimer, t.GetName())
		}
	}
	for _, t := range a.Tasks {
		v.scan(k.taskRequests[t.GetName()], t.GetPayload(), inTask, t.GetName())
		v.scan(k.requests[t.GetIfFailed().GetMethod()], t.GetIfFailed().GetPayload(), inTask, t.GetName())
	}
	if a.Run != nil {
		v.run(k, a)
	} else if a.Entries != nil && k.now.GetWorkflow() == nil {
		v.buckets(k, a)
	}
	return v.hits
}

func (v *visit) state(k *kindRoles, state []byte, version uint64) {
	counted := v.scan(k.state, state, inState, "")
	if len(counted) == 0 || version == k.now.GetVersion() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, t := range counted {
		t.upgraded++
		if version < k.old.GetVersion() {
			t.overdue++
		}
	}
}

func (v *visit) buckets(k *kindRoles, a Actor) {
	noted := ""
	_ = a.Entries(func(bucket string, _, value []byte) bool { // a failed read ends the rehearsal
		if k.buckets[bucket] == nil && bucket != noted {
			noted = bucket
			v.noteUntyped(untyped{a.Kind, "bucket", bucket})
		}
		v.scan(k.buckets[bucket], value, inEntry, bucket)
		return true
	})
}

// run checks what the function or a caller can still read of a run.
func (v *visit) run(k *kindRoles, a Actor) {
	if info := a.Run.GetInfo(); info.GetEnded() {
		if info.GetResult() != nil {
			v.scan(k.result, info.GetResult().GetValue(), inResult, "")
		}
		return
	}
	replays := !a.Run.GetFunctionEnded()
	if replays {
		v.scan(k.requests[startMethod], a.Run.GetInput().GetValue(), inInput, "")
		for s := range a.Signals {
			v.scan(k.requests[s.GetName()], s.GetMessage().GetValue(), inSignal, s.GetName())
		}
	}
	for s := range a.Steps {
		if status := s.GetStatus(); replays && s.GetItems() != nil && (status == "open" || status == "done") {
			for item := range a.Items(s.GetItems()) {
				if item.GetFailure() == nil {
					v.scan(k.taskResult[s.GetMethod()], item.GetResult(), inStep, s.GetName())
				}
			}
		}
		if replays && s.GetResult() != nil {
			v.scan(v.resultOf(k, s), s.GetResult().GetValue(), inStep, s.GetName())
		}
		if undo := s.GetUndo(); undo != nil && undo.GetKind() == "" {
			v.scan(k.taskRequests[undo.GetMethod()], undo.GetRequest().GetValue(), inStep, "undo "+s.GetName())
		} else if other := v.pairing.kinds[undo.GetKind()]; other != nil {
			v.scan(other.requests[undo.GetMethod()], undo.GetRequest().GetValue(), inStep, "undo "+s.GetName())
		}
	}
}

// resultOf returns the scanner for the result of a step.
func (v *visit) resultOf(k *kindRoles, s *runpb.Step) scanner {
	switch other := v.pairing.kinds[s.GetKind()]; {
	case s.GetType() == "task":
		return k.taskResult[s.GetMethod()]
	case s.GetType() == "signal":
		return k.requests[s.GetMethod()]
	case other == nil:
		return nil
	case s.GetType() == "child":
		return other.result
	default:
		return other.replies[s.GetMethod()]
	}
}

// Send checks an undelivered send. Each hit is for the receiver, or else for the sender, which gets a
// message if the send is rejected.
func (c *Checker) Send(s *messages.Send) (receiver, sender []Hit) {
	to := &visit{Checker: c, kind: s.GetKind()}
	from := &visit{Checker: c, kind: s.GetFromKind()}
	if k := c.pairing.kinds[to.kind]; k != nil {
		method := s.GetMethod()
		payload := s.GetPayload()
		if launch := new(runpb.Launch); k.now.GetWorkflow() != nil && method == launchMethod && proto.Unmarshal(payload, launch) == nil {
			method = startMethod
			payload = launch.GetInput()
		}
		to.scan(k.requests[method], payload, inSend, method)
		if item := new(runpb.StartItem); k.now.GetWorkflow() != nil && method == startItemMethod && proto.Unmarshal(payload, item) == nil {
			to.scan(k.taskRequests[item.GetTask()], item.GetRequest(), inSend, item.GetTask())
		}
	}
	k := c.pairing.kinds[from.kind]
	if rejected := s.GetIfRejected(); k != nil && rejected != nil {
		from.scan(k.requests[rejected.GetMethod()], rejected.GetPayload(), inSend, s.GetMethod()+", for "+rejected.GetMethod())
	}
	return to.hits, from.hits
}

// Event checks an event that a subscription has yet to deliver.
func (c *Checker) Event(e *messages.EventRow) []Hit {
	if c.pairing.kinds[e.GetKind()] == nil {
		return nil
	}
	cached, ok := c.events.Load(e.GetType())
	if !ok {
		cached, _ = c.events.LoadOrStore(e.GetType(), c.pairing.pair(e.GetType(), e.GetType()))
	}
	s, _ := cached.(scanner)
	if s == nil {
		c.noteUntyped(untyped{e.GetKind(), "events", e.GetType()})
	}
	v := &visit{Checker: c, kind: e.GetKind()}
	v.scan(s, e.GetPayload(), inEvent, e.GetType())
	return v.hits
}

func (c *Checker) noteUntyped(u untyped) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.untyped) < untypedMax {
		c.untyped[u] = true
	}
}

// Unchecked names the buckets and events with data whose types neither program reveals, sorted.
func (c *Checker) Unchecked() (list []string) {
	for u := range c.untyped {
		list = append(list, fmt.Sprintf("the %s %q of %s", u.what, u.name, u.kind))
	}
	slices.Sort(list)
	return list
}

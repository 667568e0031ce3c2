package compat

import (
	"fmt"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// A workflow's input is the request of its method Start. Other actors pass it through Launch.
const startMethod, launchMethod, startItemMethod = "Start", "Launch", protocol.StartMapItemMethod

// kindRoles holds a scanner for each role that a message can have in a kind. A scanner is nil if the
// new program lacks the role.
type kindRoles struct {
	// old is nil if the kind's old messages are unknown.
	old, now *messages.KindDescription

	state, result            scanner
	requests, replies        map[string]scanner
	taskRequests, taskResult map[string]scanner
	buckets                  map[string]scanner
	// uses names the roles in which each change occurs. Buckets are not among them, because a kind need
	// not use the buckets of its program.
	uses map[*change][]use
}

// use is a role in which a change occurs.
type use struct {
	name string
	// stored is set unless the role is a reply or a broadcast.
	stored bool
}

// pairing pairs the messages of two programs.
type pairing struct {
	old, now *schema.Program
	kinds    map[string]*kindRoles
	symptoms sync.Map

	// mu protects differ, because the types of events are paired during the scan.
	mu     sync.Mutex
	differ *differ
}

func newPairing(old, now *schema.Program) *pairing {
	p := &pairing{old: old, now: now, kinds: map[string]*kindRoles{}, differ: newDiffer()}
	for _, k := range now.GetKinds() {
		p.kinds[k.GetName()] = p.kind(old.Kind(k.GetName()), k)
	}
	return p
}

// pair returns the scanner for data that was written as one message, and is read as another.
func (p *pairing) pair(oldName, newName string) scanner {
	old := p.old.Message(oldName)
	now := p.now.Message(newName)
	switch {
	case now == nil:
		return nil
	case old == nil:
		return probe{now, &p.symptoms}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.differ.compare(old, now)
}

func (p *pairing) kind(old, now *messages.KindDescription) *kindRoles {
	k := &kindRoles{
		old: old, now: now, uses: map[*change][]use{}, buckets: map[string]scanner{},
		requests: map[string]scanner{}, replies: map[string]scanner{}, taskRequests: map[string]scanner{}, taskResult: map[string]scanner{},
	}
	role := func(u use, oldName, newName string) scanner {
		s := p.pair(oldName, newName)
		if d, ok := s.(*diff); ok {
			for _, c := range d.all {
				k.uses[c] = append(k.uses[c], u)
			}
		}
		return s
	}
	workflow := now.GetWorkflow()
	k.state = role(use{"the state", true}, old.GetState(), now.GetState())
	k.result = role(use{"the run's result", true}, old.GetWorkflow().GetResult(), workflow.GetResult())
	for _, m := range now.GetMethods() {
		name := m.GetName()
		was := schema.Method(old.GetMethods(), m.GetName())
		request := "the request of " + name
		switch {
		case workflow == nil:
		case name == startMethod:
			request = "the run's input"
		case slices.Contains(workflow.GetSignals(), name):
			request = "the signal " + name
		default:
			continue // a method that all workflows have
		}
		k.requests[name] = role(use{request, !m.GetQuery()}, was.GetRequest(), m.GetRequest())
		k.replies[name] = role(use{"the reply of " + name, false}, was.GetReply(), m.GetReply())
	}
	for _, t := range now.GetTasks() {
		name := t.GetName()
		was := schema.Method(old.GetTasks(), t.GetName())
		k.taskRequests[name] = role(use{"the request of task " + name, true}, was.GetRequest(), t.GetRequest())
		k.taskResult[name] = role(use{"the result of task " + name, workflow != nil}, was.GetReply(), t.GetReply())
	}
	if old != nil {
		for _, d := range p.now.GetDeclarations() {
			if d.GetKind() != now.GetName() || d.GetMessage() == "" {
				continue
			}
			for _, was := range schema.Declared(p.old.GetDeclarations(), d.GetSort(), d.GetKind(), d.GetName()) {
				role(use{"the " + d.GetSort() + " " + d.GetName(), d.GetSort() != schema.Broadcast}, was.GetMessage(), d.GetMessage())
			}
		}
	}
	for name, message := range now.GetBuckets() {
		k.buckets[name] = p.pair(old.GetBuckets()[name], message)
	}
	for name := range old.GetBuckets() {
		if k.buckets[name] == nil {
			k.buckets[name] = lostBucket(name, old, now)
		}
	}
	return k
}

// everywhere is a scanner for a change that affects all messages of a role.
type everywhere struct{ *change }

func (e everywhere) scan(_ []byte, _ int, found []*change) []*change {
	return including(found, e.change)
}

// lostBucket describes a bucket for which only the old program has a token. A program may create its
// tokens while it runs, so that breaks only if it looks like a rename.
func lostBucket(name string, old, now *messages.KindDescription) scanner {
	var successors []string
	for other, message := range now.GetBuckets() {
		if _, existed := old.GetBuckets()[other]; !existed && message == old.GetBuckets()[name] {
			successors = append(successors, other)
		}
	}
	c := &change{
		class: orphaned, subject: name,
		text: fmt.Sprintf("The program does not declare the bucket %q, or leaves its type open, "+
			"so its entries were not checked and may go unread.", name),
	}
	if len(successors) > 0 {
		c.class, c.advice = incompatible, "Keep the name in actors.NewBucket. Entries are stored under it."
		c.text = fmt.Sprintf("The program declares the bucket %q instead of %q, so it does not find the entries.",
			slices.Min(successors), name)
	}
	return everywhere{c}
}

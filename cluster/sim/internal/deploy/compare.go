package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
)

const forwardAdvice = "If you won't roll back, set Config.Plans to sim.ForwardOnly()"

// namesShown limits a list in a violation.
const namesShown = 5

// Compare reports the differences between the releases that are unsafe with any data. It reports
// whether there are none.
func (r *Rollout) Compare() (safe bool) {
	violations := len(r.Fleet.Journal.Violations)
	violate, changes := r.Fleet.Journal.Violate, messageChanges{}
	for _, old := range r.Log.Previous {
		now := r.Log.BehaviorsOf(committed.NewRelease)[old.Kind()]
		switch {
		case now == nil:
			continue
		case now.Version() < old.Version():
			violate("versions only rise",
				"%s has version %d in the previous release and %d in the new release, which therefore refuses its stored actors",
				old.Kind(), old.Version(), now.Version())
		case now.Version() > old.Version() && r.Plan.rollsBack():
			violate("a rollback is possible", "the new release raises the version of %s from %d to %d, "+
				"so the previous release refuses every actor that it has written. %s",
				old.Kind(), old.Version(), now.Version(), forwardAdvice)
		}
		for _, was := range old.Methods() {
			if m, ok := now.Method(was.Name); ok && m.Query != was.Query {
				violate("methods keep their type", "%s is a %s in the previous release and a %s in the new release. "+
					"Give the new method another name", m, typeOf(was), typeOf(m))
			}
		}
		changes.addKind(old, now)
		r.compareOffers(old, now, changes)
	}
	for _, change := range slices.Sorted(maps.Keys(changes)) {
		violate("both releases read the same data",
			"the new release would %s, so it misreads the data of the previous release in %s. Add a field with a new number instead",
			change, english.List(changes[change], namesShown))
	}
	return len(r.Fleet.Journal.Violations) == violations
}

// compareOffers compares what a kind offers to clients, because no simulated client may use it. A removal is only a warning,
// since a test has no way to accept one that is intended.
func (r *Rollout) compareOffers(old, now *actors.Behavior, changes messageChanges) {
	before := offersOf(old)
	after := offersOf(now)
	var e coverage.Evidence
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if message, kept := after[name]; kept {
			changes.add(name+" of "+old.Kind(), before[name], message)
			continue
		}
		e.Suspect(coverage.Suspicion{Warning: coverage.Warning{
			Code: "removed_for_clients", Kind: old.Kind(), Seed: r.Seed,
			Text: "the new release removes " + name + " of " + old.Kind(),
			Fix:  "If a client or a ticket still names it, keep it for one more release.",
		}})
	}
	r.Log.Coverage.Warn(e)
}

// offersOf maps each offer to its message, if no method has that. Names omit the proto package, which differs between the releases.
func offersOf(b *actors.Behavior) map[string]protoreflect.MessageDescriptor {
	offers := map[string]protoreflect.MessageDescriptor{}
	for _, name := range slices.Sorted(maps.Keys(b.PublicEvents())) {
		event := b.PublicEvents()[name].Descriptor()
		offers["the public event "+strings.TrimPrefix(name, string(event.ParentFile().Package())+".")] = event
	}
	for name, t := range b.Broadcasts() {
		offers["the broadcast "+name] = t.Descriptor()
	}
	if join := b.JoinMethod(); join != nil {
		offers["the join command "+join.Name] = nil
	}
	if s := b.Service(); s != nil {
		offers["the service "+string(protoreflect.FullName(s.Name).Name())] = nil
	}
	return offers
}

func typeOf(m *actors.Method) string {
	if m.Query {
		return "query"
	}
	return "command"
}

// messageChanges has the uses of the messages that each breaking change affects.
type messageChanges map[string][]string

func (c messageChanges) add(use string, old, now protoreflect.MessageDescriptor) {
	if old == now {
		return
	}
	found := schema.CompareMessages(old, now)
	for _, change := range found.Renumbered {
		found.Breaking = append(found.Breaking, "renumber "+change)
	}
	for _, change := range found.Breaking {
		if !slices.Contains(c[change], use) {
			c[change] = append(c[change], use)
		}
	}
}

func (c messageChanges) addKind(old, now *actors.Behavior) {
	var commands []string
	for _, m := range old.Methods() {
		if !m.Query {
			commands = append(commands, m.Name)
		}
	}
	c.add(fmt.Sprintf("the state of %s (%s)", old.Kind(), english.List(commands, namesShown)),
		old.State().Descriptor(), now.State().Descriptor())
	for _, was := range old.Methods() {
		if m, ok := now.Method(was.Name); ok {
			c.add("the request of "+m.String(), was.Request.Descriptor(), m.Request.Descriptor())
			c.add("the reply of "+m.String(), was.Reply.Descriptor(), m.Reply.Descriptor())
		}
	}
	for _, was := range old.Works() {
		if task, ok := now.Work(was.Name); ok {
			name := handler{kind: task.Kind, name: task.Name, task: true}.String()
			c.add("the request of "+name, was.Request.Descriptor(), task.Request.Descriptor())
			c.add("the result of "+name, was.Result.Descriptor(), task.Result.Descriptor())
			if was.Report != nil && task.Report != nil {
				c.add("the reports of "+name, was.Report.Descriptor(), task.Report.Descriptor())
			}
		}
	}
	was := old.Hints().Workflow
	if w := now.Hints().Workflow; was != nil && w != nil {
		c.add("the result of the workflow "+old.Kind(), was.Result.Descriptor(), w.Result.Descriptor())
	}
	before := buckets(old)
	after := buckets(now)
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if after[name] != nil {
			c.add("the bucket "+name, before[name], after[name])
		}
	}
}

// buckets returns the types of the buckets that are declared in the proto file of a kind's state.
func buckets(b *actors.Behavior) map[string]protoreflect.MessageDescriptor {
	file := b.State().Descriptor().ParentFile()
	inFile := func(m protoreflect.MessageDescriptor) bool { return m.ParentFile() == file }
	types := map[string]protoreflect.MessageDescriptor{}
	for name, bucket := range protocol.BucketsOf(b.Kind(), b.State().Descriptor(), inFile) {
		if bucket.Own != nil {
			types[name] = bucket.Own
		}
	}
	return types
}

package clienttypes

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

type message = protoreflect.MessageDescriptor

// model is what the files of all languages describe.
type model struct {
	kinds []kind
	// declared are the messages and enums that need a declaration, in the order of their full names.
	declared []protoreflect.Descriptor
	// names are their names in the file. Each starts with a capital letter.
	names map[protoreflect.FullName]string
}

// kind has what clients and workers can use of a behavior.
type kind struct {
	name string
	// A workflow has an input and a result, and any other kind a state.
	state, input, result              message
	commands, queries, signals, tasks []method
	// join is the request of a join; nil without presence.
	join               message
	broadcasts, events []method
}

// method is a command, a query, a task, a signal, a broadcast or a public event. The last three have no reply, and only a task
// may have a report.
type method struct {
	name                   string
	request, reply, report message
}

func (m method) messages() []message {
	return slices.DeleteFunc([]message{m.request, m.reply, m.report}, func(md message) bool { return md == nil })
}

func newModel(behaviors []*actors.Behavior) *model {
	m, found := &model{}, map[protoreflect.FullName]protoreflect.Descriptor{}
	for _, b := range behaviors {
		if actors.ReservedKind(b.Kind()) {
			continue
		}
		k := kindOf(b)
		m.kinds = append(m.kinds, k)
		own := []method{{request: k.input, reply: k.result, report: k.state}, {request: k.join}}
		for _, method := range slices.Concat(own, k.commands, k.queries, k.signals, k.tasks, k.broadcasts, k.events) {
			for _, md := range method.messages() {
				collect(md, found)
			}
		}
	}
	slices.SortStableFunc(m.kinds, func(a, b kind) int { return cmp.Compare(a.name, b.name) })
	for _, name := range slices.Sorted(maps.Keys(found)) {
		m.declared = append(m.declared, found[name])
	}
	m.names = namesOf(m.declared)
	return m
}

func kindOf(b *actors.Behavior) kind {
	k := kind{name: b.Kind(), broadcasts: methodsOf(b.Broadcasts()), events: methodsOf(b.PublicEvents())}
	if join := b.JoinMethod(); join != nil {
		k.join = join.Request.Descriptor()
	}
	workflow := b.Hints().Workflow
	if workflow == nil {
		k.state = b.State().Descriptor()
	}
	signals := runlist.Signals(b)
	for _, m := range b.Methods() {
		described := method{name: m.Name, request: m.Request.Descriptor(), reply: m.Reply.Descriptor()}
		switch {
		case m.Internal:
		case workflow != nil && m.Name == "Start":
			k.input = described.request
			k.result = workflow.Result.Descriptor()
		case workflow != nil && described.request.FullName().Parent() == "ringmaster.workflow": // the packages know these
		case workflow != nil && slices.Contains(signals, m):
			k.signals = append(k.signals, method{name: m.Name, request: described.request})
		case m.Query:
			k.queries = append(k.queries, described)
		default:
			k.commands = append(k.commands, described)
		}
	}
	for _, w := range b.Works() {
		task := method{name: w.Name, request: w.Request.Descriptor(), reply: w.Result.Descriptor()}
		if w.Report != nil {
			task.report = w.Report.Descriptor()
		}
		k.tasks = append(k.tasks, task)
	}
	return k
}

// methodsOf describes broadcasts or events, in the order of their names.
func methodsOf(types map[string]protoreflect.MessageType) (methods []method) {
	for _, name := range slices.Sorted(maps.Keys(types)) {
		methods = append(methods, method{name: name, request: types[name].Descriptor()})
	}
	return methods
}

// collect adds the declarations that a message needs.
func collect(md message, found map[protoreflect.FullName]protoreflect.Descriptor) {
	if messageShape(md) != shapeDeclared || found[md.FullName()] != nil {
		return
	}
	found[md.FullName()] = md
	for _, fd := range fieldsOf(md) {
		switch shape, d := valueOf(fd); {
		case shape != shapeDeclared:
		case fd.Enum() != nil || (fd.IsMap() && fd.MapValue().Enum() != nil):
			found[d.FullName()] = d
		default:
			collect(d.(message), found)
		}
	}
}

func fieldsOf(md message) (fields []protoreflect.FieldDescriptor) {
	for i := range md.Fields().Len() {
		fields = append(fields, md.Fields().Get(i))
	}
	return fields
}

// reservedNames mean something else in a generated file.
var reservedNames = []string{"Kinds", "Uint8Array", "Record", "None", "True", "False"}

// namesOf gives each type its name without the package, or with it if that is ambiguous.
func namesOf(all []protoreflect.Descriptor) map[protoreflect.FullName]string {
	short := func(d protoreflect.Descriptor) string {
		return capitalized(strings.TrimPrefix(string(d.FullName()), string(d.ParentFile().Package())+"."))
	}
	uses, taken := map[string]int{}, nameSet{}
	for _, name := range reservedNames {
		uses[name]++
		taken.add(name)
	}
	for _, d := range all {
		uses[short(d)]++
	}
	names := map[protoreflect.FullName]string{}
	for _, d := range all {
		name := short(d)
		if uses[name] > 1 {
			name = capitalized(string(d.FullName()))
		}
		names[d.FullName()] = taken.add(name)
	}
	return names
}

// capitalized turns shop.Cart.Item into ShopCartItem.
func capitalized(dotted string) (name string) {
	for part := range strings.SplitSeq(dotted, ".") {
		part = cmp.Or(strings.TrimLeft(part, "_0123456789"), "X")
		name += strings.ToUpper(part[:1]) + part[1:]
	}
	return name
}

// nameSet holds the names of one scope.
type nameSet map[string]bool

// add returns the name, with underscores at its end if it is taken.
func (s nameSet) add(name string) string {
	for s[name] {
		name += "_"
	}
	s[name] = true
	return name
}

package schema

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// ProgramPath is the route that returns the result of [Describe] for a node.
const ProgramPath = "/v1/backup/program"

// Describe describes the behaviors of a program, except the engine's own behaviors. The same program always
// gives the same description.
func Describe(behaviors []*actors.Behavior) (*messages.ProgramDescription, error) {
	behaviors = slices.SortedFunc(slices.Values(behaviors), func(a, b *actors.Behavior) int { return cmp.Compare(a.Kind(), b.Kind()) })
	program, all := &messages.ProgramDescription{Sorts: sorts}, &fileSet{}
	for _, b := range behaviors {
		if b.Kind() == actors.SystemKind || b.Kind() == actors.SubscriptionKind {
			continue
		}
		d := &describer{}
		program.Kinds = append(program.Kinds, d.kind(b))
		program.Declarations = append(program.Declarations, d.declarations(b)...)
		for _, f := range d.files.files {
			all.add(f)
		}
	}
	program.Declarations = distinct(program.GetDeclarations())
	var err error
	program.Files, err = all.encode()
	if err != nil {
		return nil, fmt.Errorf("encode the descriptors of the program: %w", err)
	}
	return program, nil
}

// GatherPrograms asks nodes for their programs, all at once. It returns each different answer once, with its nodes.
func GatherPrograms(names []string, ask func(node string) *messages.ProgramDescription) (programs []*messages.ProgramDescription) {
	answers := make([]*messages.ProgramDescription, len(names))
	sched.Each(names, func(i int, name string) { answers[i] = ask(name) })
	var nodes [][]string
	for i, answer := range answers {
		at := slices.IndexFunc(programs, func(p *messages.ProgramDescription) bool { return proto.Equal(p, answer) })
		if at < 0 {
			at = len(programs)
			programs = append(programs, answer)
			nodes = append(nodes, nil)
		}
		nodes[at] = append(nodes[at], names[i])
	}
	for i, p := range programs {
		p.Nodes = nodes[i]
	}
	return programs
}

// describer describes one kind, and collects the files of its messages.
type describer struct{ files fileSet }

func (d *describer) kind(b *actors.Behavior) *messages.KindDescription {
	k := &messages.KindDescription{
		Name: b.Kind(), Version: b.Version(), State: d.name(b.State().Descriptor()), ExpireAfter: int64(b.ExpireAfter()),
	}
	for _, m := range slices.SortedFunc(slices.Values(b.Methods()), func(a, b *actors.Method) int { return cmp.Compare(a.Name, b.Name) }) {
		k.Methods = append(k.Methods, &messages.MethodDescription{
			Name: m.Name, Request: d.name(m.Request.Descriptor()),
			Reply: d.name(m.Reply.Descriptor()), Query: m.Query, Internal: m.Internal,
		})
	}
	for _, t := range b.Works() {
		k.Tasks = append(k.Tasks,
			&messages.MethodDescription{Name: t.Name, Request: d.name(t.Request.Descriptor()), Reply: d.name(t.Result.Descriptor())})
	}
	if w := b.Hints().Workflow; w != nil {
		k.Workflow = &messages.WorkflowDescription{Version: w.Version, Versions: w.Versions, Result: d.name(w.Result.Descriptor())}
		for _, m := range runlist.Signals(b) {
			k.Workflow.Signals = append(k.Workflow.Signals, m.Name)
		}
		slices.Sort(k.GetWorkflow().GetSignals())
	} else {
		k.Buckets = d.buckets(b)
	}
	return k
}

// buckets returns the types that the program's buckets have in a kind.
func (d *describer) buckets(b *actors.Behavior) map[string]string {
	buckets := protocol.BucketsOf(b.Kind(), b.State().Descriptor(), func(md protoreflect.MessageDescriptor) bool { return !OfEngine(md) })
	names := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(buckets)) {
		if own := buckets[name].Own; own != nil {
			names[name] = d.name(own)
		}
	}
	return names
}

// OfEngine reports whether a message is one of Ringmaster's own, which a program cannot change.
func OfEngine(md protoreflect.MessageDescriptor) bool { return protocol.OfEngine(md) }

// name returns the full name of a message, and adds the files of its whole proto package. A behavior
// does not declare its events, but their types are usually there.
func (d *describer) name(md protoreflect.MessageDescriptor) string {
	file := md.ParentFile()
	d.files.add(file)
	if !strings.HasPrefix(string(file.Package()), "google.") {
		var siblings []protoreflect.FileDescriptor
		protoregistry.GlobalFiles.RangeFilesByPackage(file.Package(), func(f protoreflect.FileDescriptor) bool {
			siblings = append(siblings, f)
			return true
		})
		slices.SortFunc(siblings, func(a, b protoreflect.FileDescriptor) int { return cmp.Compare(a.Path(), b.Path()) })
		for _, f := range siblings {
			d.files.add(f)
		}
	}
	return string(md.FullName())
}

// Program is a description whose kinds and messages can be looked up. A nil Program has none.
type Program struct {
	*messages.ProgramDescription
	kinds map[string]*messages.KindDescription
	files *protoregistry.Files
}

// Load decodes the descriptors of a description, which may come from an untrusted file.
func Load(d *messages.ProgramDescription) (*Program, error) {
	set := &descriptorpb.FileDescriptorSet{}
	if err := proto.Unmarshal(d.GetFiles(), set); err != nil {
		return nil, fmt.Errorf("invalid descriptors: %w", err)
	}
	files, err := protodesc.FileOptions{AllowUnresolvable: true}.NewFiles(set)
	if err != nil {
		return nil, fmt.Errorf("invalid descriptors: %w", err)
	}
	p := &Program{ProgramDescription: d, kinds: map[string]*messages.KindDescription{}, files: files}
	for _, k := range d.GetKinds() {
		p.kinds[k.GetName()] = k
	}
	return p, nil
}

// Kind returns a kind, or nil.
func (p *Program) Kind(name string) *messages.KindDescription {
	if p == nil {
		return nil
	}
	return p.kinds[name]
}

// Message returns the message with a full name, or nil.
func (p *Program) Message(name string) protoreflect.MessageDescriptor {
	if p == nil {
		return nil
	}
	d, _ := p.files.FindDescriptorByName(protoreflect.FullName(name)) // nil if there is none
	md, _ := d.(protoreflect.MessageDescriptor)
	return md
}

// Method returns the method or task with a name, or nil.
func Method(list []*messages.MethodDescription, name string) *messages.MethodDescription {
	for _, m := range list {
		if m.GetName() == name {
			return m
		}
	}
	return nil
}

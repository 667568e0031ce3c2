package tidy

import (
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// Logs and rows have readers outside the engine, and nothing else tells their authors about new data. So the source of each
// reader must use every field of a log entry and every kind of row, unless readersFile says why it need not.
const (
	readersFile = "internal/dev/tidy/testdata/readers.txt"
	rowKeysFile = "actors/replica/rows/keys.go"
)

// A rowKind says how code tells a kind of row from the others: by rows.Parsed.Sort, or by the type of its value.
type rowKind struct{ sort, message string }

// rowKinds has an entry for each constant in rowKeysFile that rowConstant matches.
var rowKinds = map[string]rowKind{
	"rowActor":      {"actor", "ActorRow"},
	"rowBucket":     {"bucket", ""},
	"rowChange":     {"change", "Change"},
	"rowDue":        {"due", ""},
	"rowEvent":      {"event", "EventRow"},
	"rowIndex":      {"index", "IndexRow"},
	"rowIndexEntry": {"index entry", ""},
	"rowPrepared":   {"prepared", "PreparedTurn"},
	"rowReply":      {"reply", ""},
	"rowSend":       {"send", "Send"},
	"rowSession":    {"session", "SessionRow"},
	"rowTask":       {"work", "Work"},
	"rowTimer":      {"timer", "TimerChange"},
}

var rowConstant = regexp.MustCompile(`(?m)^(?:\t|const )(row[A-Z]\w*) .*=`)

// withoutEffects are the messages of an entry that only describe a request or its origin. Their fields need no decision.
var withoutEffects = []protoreflect.Name{
	"RequestID", "TraceContext", "Rejection", "LogPosition", "Delivery", "Fired", "WorkDone", "AtomicSend", "ReadLock",
}

// A reader is a section of readersFile.
type reader struct {
	name string
	uses *uses
	// ignored has fields as "Turn.kind", and kinds of rows as "row.rowActor".
	ignored map[string]bool
}

func TestReadersKnowAllData(t *testing.T) {
	keys, err := os.ReadFile(filepath.Join(testkit.Root, rowKeysFile))
	if err != nil {
		t.Fatal(err)
	}
	readers := loadReaders(t)
	for _, r := range readers {
		for _, problem := range r.problems(new(messages.Entry).ProtoReflect().Descriptor(), string(keys)) {
			t.Error(problem)
		}
	}
	if t.Failed() {
		return
	}

	// The check must notice new data.
	all := []string{"verification", "repartitioning", "replay", "export", "undo", "history", "rehearsal", "audit"}
	for _, trial := range []struct {
		message, row, want string
		readers            []string
	}{
		{message: "Turn", want: "Turn.trial", readers: all},
		{message: "Entry", want: "Entry.trial", readers: all},
		{message: "StateChange", want: "StateChange.trial", readers: []string{"export", "undo", "history", "audit"}},
		{row: "\trowTrial = 'z'\n", want: "row.rowTrial", readers: all},
	} {
		var got []string
		entry := entryWithTrialField(t, trial.message)
		for _, r := range readers {
			if p := r.problems(entry, string(keys)+trial.row); len(p) > 0 && strings.Contains(p[0], trial.want) {
				got = append(got, r.name)
			}
		}
		if !slices.Equal(got, trial.readers) {
			t.Errorf("%s fails for %v, want %v", trial.want, got, trial.readers)
		}
	}
}

// entryWithTrialField describes a log entry in which a message, if there is one of that name, has a further field.
func entryWithTrialField(t *testing.T, message string) protoreflect.MessageDescriptor {
	file := protodesc.ToFileDescriptorProto(new(messages.Entry).ProtoReflect().Descriptor().ParentFile())
	for _, m := range file.GetMessageType() {
		if m.GetName() == message {
			m.Field = append(m.Field, &descriptorpb.FieldDescriptorProto{
				Name: new("trial"), Number: new(int32(9999)), Type: descriptorpb.FieldDescriptorProto_TYPE_BYTES.Enum(),
			})
		}
	}
	changed, err := protodesc.NewFile(file, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}
	return changed.Messages().ByName("Entry")
}

// problems lists the data that a reader neither uses nor ignores, and what it ignores without need. keys is the text of rowKeysFile.
func (r *reader) problems(entry protoreflect.MessageDescriptor, keys string) (problems []string) {
	used := r.usedFields(entry)
	for _, match := range rowConstant.FindAllStringSubmatch(keys, -1) {
		kind, known := rowKinds[match[1]]
		if !known {
			problems = append(problems, fmt.Sprintf("%s: add row.%s to rowKinds", r.name, match[1]))
		}
		used["row."+match[1]] = known && (r.uses.sorts[kind.sort] || r.uses.asserted[kind.message])
	}
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if !used[name] && !r.ignored[name] {
			problems = append(problems, fmt.Sprintf("%s does not use %s: handle it, or give the reason in %s", r.name, name, readersFile))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.ignored)) {
		if isUsed, needed := used[name]; isUsed || !needed {
			problems = append(problems, fmt.Sprintf("%s uses %s, or never reaches it: delete it from %s", r.name, name, readersFile))
		}
	}
	return problems
}

// usedFields maps each field that needs a decision to whether the reader uses it. Those are the fields of Entry and Turn, and of
// each other message of an entry from which the reader takes a field. A message that it only counts or passes on needs none.
func (r *reader) usedFields(entry protoreflect.MessageDescriptor) map[string]bool {
	used := map[string]bool{}
	seen := slices.Clone(withoutEffects)
	var visit func(m protoreflect.MessageDescriptor)
	visit = func(m protoreflect.MessageDescriptor) {
		if m == nil || slices.Contains(seen, m.Name()) {
			return
		}
		seen = append(seen, m.Name())
		own := map[string]bool{}
		needed := m.Name() == "Entry" || m.Name() == "Turn"
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			name := fmt.Sprintf("%s.%s", m.Name(), f.Name())
			own[name] = r.uses.fields[fold(name)]
			needed = needed || own[name]
			visit(f.Message())
		}
		if needed {
			maps.Copy(used, own)
		}
	}
	visit(entry)
	return used
}

// loadReaders parses readersFile, which explains its form, and the readers' sources.
func loadReaders(t *testing.T) (readers []*reader) {
	text, err := os.ReadFile(filepath.Join(testkit.Root, readersFile))
	if err != nil {
		t.Fatal(err)
	}
	source := &typedSource{t, token.NewFileSet(), map[string]*types.Package{}}
	reason := ""
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0 || words[0] == "#":
		case words[0] == "reader":
			readers = append(readers, &reader{strings.TrimSuffix(words[1], ":"), source.usesIn(words[2:]), map[string]bool{}})
			reason = ""
		case !strings.HasPrefix(line, "\t"):
			reason = line
		case reason == "" || len(readers) == 0:
			t.Fatalf("%s: %q follows no reader with a reason", readersFile, line)
		default:
			for _, field := range words[1:] {
				readers[len(readers)-1].ignored[strings.TrimSuffix(words[0], ":")+"."+field] = true
			}
		}
	}
	return readers
}

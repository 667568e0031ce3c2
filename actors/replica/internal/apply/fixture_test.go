package apply

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	turn  = messages.Turn
	entry = messages.Entry
)

// fixture is the state of a group with the partitions 1 and 2. Its entries have the indexes 1, 2, ...
type fixture struct {
	*State
	t      *testing.T
	disk   *memstore.Store
	limits *shared.Limits
	table  *messages.Table
	// pt is partition 1.
	pt *Partition
	// time is that of the next entry. clock and steady are the node's clocks.
	time, clock, steady int64
	// eager writes the rows after each entry.
	eager bool
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, disk: memstore.New(), time: 1}
	node := shared.NewNode(shared.Config{
		Store: f.disk, Clock: func() int64 { return f.clock }, Steady: func() int64 { return f.steady },
		Table: func() *messages.Table { return f.table },
	})
	f.State = New(shared.NewEnv(node, 1, 1), &Buffers{})
	f.Reset(&messages.AppliedRow{Others: make([][]byte, 1)})
	f.limits, f.pt = &node.Cfg.Limits, f.partitions[0]
	return f
}

// atAnyPace runs a test on a replica that writes its rows after each entry, and on one that waits to be told.
// Both must end with the same rows.
func atAnyPace(t *testing.T, test func(*fixture)) {
	var results [2]map[string][]byte
	for i, name := range []string{"late", "eager"} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.eager = i == 1
			test(f)
			f.flush()
			results[i] = maps.Collect(f.disk.All())
			results[i]["applied"] = encoded(f.Base)
		})
	}
	if results[0] != nil && results[1] != nil && !maps.EqualFunc(results[0], results[1], bytes.Equal) {
		t.Errorf("the rows differ:\nlate  %q\neager %q", results[0], results[1])
	}
}

func encoded(m proto.Message) []byte { return rows.PutMessage(nil, m).Value }

func (f *fixture) add(e *entry) {
	e.Term = cmp.Or(e.GetTerm(), 1)
	e.Time, e.TagsAnswers = f.time, true
	f.Applied++
	f.Add(1, encoded(e), nil)
	if f.eager {
		f.flush()
	}
}

// commit adds an entry for each turn. The default actor is alice.
func (f *fixture) commit(turns ...*turn) {
	for _, t := range turns {
		t.Kind = cmp.Or(t.GetKind(), alice.Kind)
		t.Key = cmp.Or(t.GetKey(), alice.Key)
		f.add(&entry{Turns: []*turn{t}})
	}
}

// flush writes all rows, and returns the number of operations in each write.
func (f *fixture) flush() (counts []int) {
	for f.Stored < f.Applied || f.ReplacementDue() {
		ops := f.Prepare()
		if ops == nil {
			ops = f.Build(1)
		}
		f.check("writing", "true", f.Writing())
		f.disk.Edit(ops...)
		f.Written(f.Base.GetIndex())
		counts = append(counts, len(ops))
	}
	return counts
}

// aroundFlush calls read before and after the rows are written.
func (f *fixture) aroundFlush(read func()) {
	read()
	f.flush()
	read()
}

var alice, bob = actors.ActorID{Kind: "k", Key: "alice"}, actors.ActorID{Kind: "k", Key: "bob"}

func whole(state string) *messages.StateChange {
	return &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(state)}}
}

// appended keeps some bytes of a state, and adds a plus sign.
func appended(kept uint64) *messages.StateChange {
	return &messages.StateChange{Change: &messages.StateChange_Delta{Delta: &messages.StateDelta{Prefix: kept, Middle: []byte("+")}}}
}

var deleted = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}

func erasure() *turn { return &turn{State: deleted, Erasure: &messages.Erasure{}} }

// answered returns a turn that replies with its actor's key.
func answered(key, client string, sequence, lowWater uint64) *turn {
	return &turn{Key: key, Reply: []byte(key), Request: &messages.RequestID{Client: []byte(client), Sequence: sequence, LowWater: lowWater}}
}

// emits returns a turn whose events have their types as payloads.
func emits(key string, types ...string) *turn {
	t := &turn{Key: key}
	for _, name := range types {
		t.Events = append(t.Events, &messages.Emitted{Type: name, Payload: []byte(name)})
	}
	return t
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func fails[T any](_ T, err error) bool { return err != nil }

func panics(run func()) (did bool) {
	defer func() { did = recover() != nil }()
	run()
	return false
}

// stored writes the rows, and returns those of one type.
func stored[M proto.Message](f *fixture) (list []M) {
	f.flush()
	for key, value := range f.disk.All() {
		if m, ok := must(rows.Parse(&messages.Row{Key: rows.RelativeKey([]byte(key)), Value: value})).Value.(M); ok {
			list = append(list, m)
		}
	}
	return list
}

// session describes a stored session: its mark, and its answers.
func (f *fixture) session(client string) string {
	f.flush()
	s := must(f.pt.StoredSession(client))
	if s == nil {
		return "none"
	}
	text := fmt.Sprint("from ", s.LowWater)
	for _, a := range s.row().GetAnswers() {
		text += fmt.Sprintf(" %d=%s", a.GetSequence(), a.GetReply())
	}
	return text
}

func (f *fixture) events() (list []string) {
	for _, e := range stored[*messages.EventRow](f) {
		list = append(list, e.GetKey()+":"+string(e.GetPayload()))
	}
	return list
}

// check compares values with their text, separated by commas.
func (f *fixture) check(what, want string, values ...any) {
	f.t.Helper()
	got := strings.TrimSuffix(fmt.Sprintf(strings.Repeat("%v,", len(values)), values...), ",")
	if got != want {
		f.t.Errorf("%s: got %s, want %s", what, got, want)
	}
}

package consistency

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

// operation describes an Op of a test.
type operation struct {
	method     string
	request    proto.Message
	call, done int64 // done 0: the outcome is unknown
	reply      proto.Message
	rejected   string
	refused    bool
}

func add(delta, call, done, value int64) operation {
	o := operation{method: "Add", request: &counterpb.AddRequest{Delta: delta}, call: call, done: done}
	if done > 0 {
		o.reply = &counterpb.Count{Value: value}
	}
	return o
}

func get(call, done, value int64) operation {
	return operation{method: "Get", request: &counterpb.GetRequest{}, call: call, done: done, reply: &counterpb.Count{Value: value}}
}

func write(value string, call, done int64, version uint64) operation {
	return operation{
		method: "Write", request: &registerpb.WriteRequest{Value: value},
		call: call, done: done, reply: &registerpb.WriteReply{Version: version},
	}
}

func read(value string, version uint64, call, done int64) operation {
	return operation{
		method: "Read", request: &registerpb.ReadRequest{}, call: call, done: done,
		reply: &registerpb.ReadReply{Value: value, Version: version, Found: version > 0},
	}
}

func swap(expected, value string, call, done int64, swapped bool, now string) operation {
	return operation{
		method: "CompareAndSwap", request: &registerpb.CompareAndSwapRequest{Expected: expected, Value: value}, call: call, done: done,
		reply: &registerpb.CompareAndSwapReply{Swapped: swapped, Value: now},
	}
}

// The verdicts on these histories are known.
func TestChecker(t *testing.T) {
	tests := []struct {
		name string
		ops  []operation
		want bool
	}{
		{"counter: one after the other", []operation{add(1, 1, 2, 1), add(2, 3, 4, 3), get(5, 6, 3)}, true},
		{"counter: concurrent, in the other order", []operation{add(1, 1, 10, 3), add(2, 2, 9, 2), get(11, 12, 3)}, true},
		{"counter: an acknowledged add is lost", []operation{add(1, 1, 2, 1), get(3, 4, 0)}, false},
		{"counter: an add happened twice", []operation{add(1, 1, 2, 1), get(3, 4, 2)}, false},
		{"counter: two adds saw the same value", []operation{add(1, 1, 10, 1), add(1, 2, 9, 1)}, false},
		{"counter: unknown add happened", []operation{add(5, 1, 0, 0), get(2, 3, 5)}, true},
		{"counter: unknown add never happened", []operation{add(5, 1, 0, 0), get(2, 3, 0)}, true},
		{"counter: unknown add happens late", []operation{add(5, 1, 0, 0), get(2, 3, 0), get(4, 5, 5)}, true},
		{"counter: unknown add happened and disappears", []operation{add(5, 1, 0, 0), get(2, 3, 5), get(4, 5, 0)}, false},
		{"counter: unknown add happened twice", []operation{add(5, 1, 0, 0), get(2, 3, 10)}, false},
		{
			"counter: refused add did not happen",
			[]operation{{method: "Add", request: &counterpb.AddRequest{Delta: 1}, call: 1, done: 2, refused: true}, get(3, 4, 0)},
			true,
		},
		{
			"counter: refused add happened", []operation{
				{method: "Add", request: &counterpb.AddRequest{Delta: 1}, call: 1, done: 2, refused: true}, get(3, 4, 1),
			}, false,
		},
		{
			"counter: overflow is rejected", []operation{
				add(1<<62, 1, 2, 1<<62), {
					method: "Add", request: &counterpb.AddRequest{Delta: 1 << 62}, call: 3, done: 4, rejected: "overflow",
				}, get(5, 6, 1<<62),
			}, true,
		},
		{
			"counter: rejected without a reason",
			[]operation{{method: "Add", request: &counterpb.AddRequest{Delta: 1}, call: 3, done: 4, rejected: "overflow"}},
			false,
		},
		{"counter: stale read", []operation{add(1, 1, 2, 1), add(1, 3, 4, 2), get(5, 6, 1)}, false},
		{"counter: a read during the add may see either", []operation{add(1, 1, 10, 1), get(2, 3, 0), get(4, 5, 1)}, true},
		{"counter: a read during the add may not go back", []operation{add(1, 1, 10, 1), get(2, 3, 1), get(4, 5, 0)}, false},
		{"register: write, read", []operation{read("", 0, 1, 2), write("a", 3, 4, 1), read("a", 1, 5, 6)}, true},
		{"register: version skips", []operation{write("a", 1, 2, 1), write("b", 3, 4, 3)}, false},
		{"register: swap", []operation{write("a", 1, 2, 1), swap("a", "b", 3, 4, true, "b"), read("b", 2, 5, 6)}, true},
		{
			"register: two swaps of one value",
			[]operation{write("a", 1, 2, 1), swap("a", "b", 3, 10, true, "b"), swap("a", "c", 4, 9, true, "c")},
			false,
		},
		{
			"register: swap that lost saw what it lost to",
			[]operation{write("a", 1, 2, 1), swap("a", "b", 3, 10, true, "b"), swap("a", "c", 4, 9, false, "b")},
			true,
		},
		{"register: old value after a new one", []operation{write("a", 1, 2, 1), write("b", 3, 4, 2), read("a", 1, 5, 6)}, false},
		{"register: read from the future", []operation{read("a", 1, 1, 2), write("a", 3, 4, 1)}, false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			b := counter.Behavior()
			if strings.HasPrefix(test.name, "register") {
				b = register.Behavior()
			}
			v, err := NewChecker(b).Check(historyOf(t, b, test.ops))
			if err != nil {
				t.Fatal(err)
			}
			if v.OK != test.want || v.Undecided {
				t.Errorf("got linearizable %v, undecided %v, want %v", v.OK, v.Undecided, test.want)
			}
		})
	}
}

// Of several longest orders, Stuck always names the one whose calls began first.
func TestStuckRepeats(t *testing.T) {
	b := counter.Behavior()
	ops := historyOf(t, b, []operation{add(1, 1, 10, 1), add(1, 2, 11, 1), add(1, 3, 12, 1)})
	for range 100 {
		v, err := NewChecker(b).Check(ops)
		if err != nil {
			t.Fatal(err)
		}
		if last, unexplained := v.Stuck(ops); last != ops[0] || !slices.Equal(unexplained, ops[1:]) {
			t.Fatalf("stuck after client %d with %d calls left, want client 0 and the other two", last.Client, len(unexplained))
		}
	}
}

// The page inserts a state as HTML, and an operation as text.
func TestPictureShowsMarkupAsText(t *testing.T) {
	b := register.Behavior()
	v, err := NewChecker(b).Check(historyOf(t, b, []operation{write("<img>", 1, 2, 1), read("lost", 1, 3, 4)}))
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "history.html")
	if err := v.Draw(file); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for field, want := range map[string]string{"StateDescription": "&lt;img&gt;", "Description": "<img>"} {
		var got string
		match := regexp.MustCompile(`"` + field + `":("(?:[^"\\]|\\.)*")`).FindSubmatch(page)
		if match == nil || json.Unmarshal(match[1], &got) != nil || !strings.Contains(got, want) {
			t.Errorf("the first %s is %q, which lacks %q", field, got, want)
		}
	}
	if strings.Contains(string(page), "<img>") {
		t.Error("the page's data can end its script")
	}
}

// historyOf makes the operations of a test.
func historyOf(t *testing.T, b *actors.Behavior, all []operation) []*Op {
	t.Helper()
	h := History{}
	for i, o := range all {
		m, ok := b.Method(o.method)
		if !ok {
			t.Fatalf("no method %s", o.method)
		}
		op := h.Begin(i, actors.ActorID{Kind: b.Kind(), Key: "x"}, m, encode(t, o.request), o.call)
		op.Call = o.call
		switch {
		case o.refused:
			op.Outcome, op.Return = Refused, o.done
		case o.done > 0:
			op.Outcome, op.Return = Acked, o.done
			if o.rejected != "" {
				op.Rejection = &messages.Rejection{Code: o.rejected}
			} else {
				op.Reply = encode(t, o.reply)
			}
		}
	}
	return h.Ops()
}

func encode(t *testing.T, m proto.Message) []byte {
	t.Helper()
	b, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// A simulation continues after a search has timed out, and its handlers expect to run one at a time.
func TestNoHandlerOutlastsItsSearch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Bool
		slow := actors.Define("counter",
			actors.On(counter.Add, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
				running.Store(true)
				defer running.Store(false)
				time.Sleep(time.Second)
				return nil, nil
			}))
		method, _ := slow.Method("Add")
		op := &Op{Actor: actors.ActorID{Kind: "counter", Key: "a"}, Method: method, Call: 1, Return: 2, Outcome: Acked}
		v, err := NewChecker(slow).CheckWithin([]*Op{op}, time.Millisecond)
		if err != nil || !v.Undecided || running.Load() {
			t.Errorf("undecided: %v, a handler still runs: %v, error: %v", v.Undecided, running.Load(), err)
		}
	})
}

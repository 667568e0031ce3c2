package directory

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// statePartitions serves actors with states of the given sizes, at most three per answer.
type statePartitions struct {
	// keys are by partition, in the order of the list.
	keys            [][]string
	sizes           map[string]int
	questions, sent atomic.Int64
}

var zeros = make([]byte, 3<<20)

func (s *statePartitions) reader() *Reader {
	return &Reader{
		Partitions: func() uint32 { return uint32(len(s.keys)) },
		Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			page := c.GetQuestion().GetPage()
			list := &messages.ActorList{}
			after := page.GetList().GetAfter()
			room := int(page.GetStateBytes())
			for _, key := range s.keys[c.GetPartition()-1] {
				if after != "" && (key == after || (key < after) != page.GetDescending()) {
					continue
				}
				list.More = len(list.GetActors()) == min(3, int(page.GetList().GetLimit()))
				if list.GetMore() {
					break
				}
				a := &messages.ListedActor{Key: key, StateBytes: uint64(s.sizes[key])}
				if s.sizes[key] <= room {
					a.State, room = zeros[:s.sizes[key]], room-s.sizes[key]
				}
				list.Actors = append(list.Actors, a)
				list.NextAfter = key
			}
			payload, _ := proto.Marshal(list)
			s.questions.Add(1)
			s.sent.Add(int64(len(payload)))
			return &messages.Reply{Code: actors.CodeOK, Payload: payload}
		},
	}
}

func TestPagesEndAtTheirLimitOrTheirBytes(t *testing.T) {
	testkit.Slow(t)
	rapid.Check(t, func(t *rapid.T) {
		s := &statePartitions{keys: make([][]string, rapid.SampledFrom([]int{1, 3, 16}).Draw(t, "partitions")), sizes: map[string]int{}}
		q := actors.ListQuery{States: true, Descending: rapid.Bool().Draw(t, "descending"), Limit: rapid.IntRange(1, 15).Draw(t, "limit")}
		var rest []string
		for i := range rapid.IntRange(0, 25).Draw(t, "actors") {
			key := fmt.Sprint(map[bool]int{false: 100 + i, true: 999 - i}[q.Descending])
			p := rapid.IntRange(0, len(s.keys)-1).Draw(t, "partition")
			rest = append(rest, key)
			s.keys[p] = append(s.keys[p], key)
			s.sizes[key] = i % 3
		}
		for range min(len(rest), 3) {
			s.sizes[rapid.SampledFrom(rest).Draw(t,
				"large")] = rapid.SampledFrom([]int{300 << 10, 1 << 20, actors.PageBytesMax + 1}).Draw(t, "size")
		}
		for first := true; first || len(rest) > 0; first = false {
			n := 0
			for size := 0; n < min(len(rest), q.Limit) && (n == 0 || size+s.sizes[rest[n]] <= actors.PageBytesMax); n++ {
				size += s.sizes[rest[n]]
			}
			page, err := s.reader().Page(t.Context(), q, Freshness{}, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.EqualFunc(page.Actors, rest[:n], func(a *messages.ListedActor, key string) bool {
				return a.GetKey() == key && len(a.GetState()) == s.sizes[key]
			}) || (page.Next == "") != (n == len(rest)) {
				t.Fatalf("after %q: got %d actors and the cursor %q, want %v", q.After, len(page.Actors), page.Next, rest[:n])
			}
			q.After, rest = page.Next, rest[n:]
		}
	})
}

// The second partition's first answer ends at "e". The large "g" must not end the page before "f" is read.
func TestLargeStateEndsPageOnlyIfItIsNext(t *testing.T) {
	s := &statePartitions{
		keys:  [][]string{{"a", "b", "g"}, {"c", "d", "e", "f"}},
		sizes: map[string]int{"a": 1 << 20, "b": 1, "g": 1 << 20},
	}
	page, err := s.reader().Page(t.Context(), actors.ListQuery{States: true, Limit: 10}, Freshness{}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if len(page.Actors) != 6 || page.Next != "f" {
		t.Errorf(`got %d actors and the cursor %q, want 6 and "f"`, len(page.Actors), page.Next)
	}
}

func TestLargeStatesTravelOnlyIfTheyAreOnThePage(t *testing.T) {
	for size, want := range map[int]struct{ actors, questions int }{2 << 10: {20, 256}, 1 << 20: {2, 258}} {
		s := &statePartitions{keys: make([][]string, 256), sizes: map[string]int{}}
		for i := range 3 * len(s.keys) {
			key := fmt.Sprint(1000 + i)
			s.keys[i%256] = append(s.keys[i%256], key)
			s.sizes[key] = size
		}
		page, err := s.reader().Page(t.Context(), actors.ListQuery{States: true, Limit: 20}, Freshness{}, time.Minute)
		if err != nil || len(page.Actors) != want.actors {
			t.Fatalf("states of %d bytes: %v", size, err)
		}
		if s.questions.Load() != int64(want.questions) || s.sent.Load() > 3*actors.PageBytesMax {
			t.Errorf("states of %d bytes took %d questions and %d bytes", size, s.questions.Load(), s.sent.Load())
		}
	}
}

func TestOnlyWantedStatesEndAPage(t *testing.T) {
	const large, huge = 300 << 10, actors.PageBytesMax + 1
	for name, c := range map[string]struct {
		states bool
		sizes  map[string]int
		want   int
	}{
		"large state before a small one": {states: true, sizes: map[string]int{"a": large, "b": 1}, want: 2},
		"state larger than a page":       {states: true, sizes: map[string]int{"a": huge, "b": 1}, want: 1},
		"without states":                 {sizes: map[string]int{"a": huge, "b": huge}, want: 2},
	} {
		s := &statePartitions{keys: make([][]string, 16), sizes: c.sizes}
		s.keys[0] = []string{"a", "b"}
		if !c.states {
			slices.Reverse(s.keys[0])
		}
		q := actors.ListQuery{States: c.states, Descending: !c.states, Limit: 10}
		page, err := s.reader().Page(t.Context(), q, Freshness{}, time.Minute)
		if err != nil || len(page.Actors) != c.want {
			t.Fatalf("%s: want %d actors; error %v", name, c.want, err)
		}
		for _, a := range page.Actors {
			if whole := len(a.GetState()) == c.sizes[a.GetKey()]; whole != c.states {
				t.Errorf("%s: %s has %d bytes of its state", name, a.GetKey(), len(a.GetState()))
			}
		}
	}
}

// The texts are those of the released versions.
func TestOlderNodesFailClearly(t *testing.T) {
	for _, unknown := range []string{
		"the question is empty or unknown to this version; upgrade this node",
		"the question is empty, or of a sort that this node does not know; upgrade it",
	} {
		older := &Reader{Partitions: func() uint32 { return 2 }, Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			switch q := c.GetQuestion(); {
			case c.GetPartition() == 2 && q.GetPage() != nil:
				return &messages.Reply{Code: actors.CodeInvalid, Message: unknown}
			case q.GetFind() != nil:
				return &messages.Reply{
					Code: actors.CodeInvalid, Message: `the filter is invalid at "in (1)": expected =, <, <=, >, >= or "starts with"`,
				}
			}
			return &messages.Reply{Code: actors.CodeOK}
		}}
		for _, q := range []actors.ListQuery{{Descending: true}, {States: true}, {Where: "a = 1", Descending: true}, {Where: "a in (1)"}} {
			_, err := older.Page(t.Context(), q, Freshness{}, time.Minute)
			if actors.CodeOf(err) != actors.CodeUnavailable || !strings.Contains(err.Error(), "older release") {
				t.Errorf("%+v: got %v", q, err)
			}
		}
		if _, err := older.Page(t.Context(), actors.ListQuery{Prefix: "a"}, Freshness{}, time.Minute); err != nil {
			t.Errorf("a plain list: %v", err)
		}
	}
}

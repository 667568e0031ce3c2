package directory

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/messages"
)

// readerOf serves sorted keys from partitions, at most three per answer. The last partition
// reports the given status. If that is named "newer", it also has the index of the others.
func readerOf(keys [][]string, last *messages.IndexStatus) *Reader {
	return &Reader{Partitions: func() uint32 { return uint32(len(keys)) }, Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
		ask := c.GetQuestion().GetFind()
		found := &messages.FoundActors{Index: &messages.IndexStatus{Declared: true, Ready: true}}
		if last != nil && int(c.GetPartition()) == len(keys) && (last.GetName() != "newer" || len(ask.GetAfter()) == 0) {
			found.Index = last
		}
		for _, key := range keys[c.GetPartition()-1] {
			if n := len(found.GetActors()); n == min(3, int(ask.GetLimit())) {
				found.Next = found.GetActors()[n-1].GetPosition()
			} else if key > string(ask.GetAfter()) {
				found.Actors = append(found.Actors, &messages.FoundActor{Position: []byte(key), Actor: &messages.ListedActor{Key: key}})
			}
		}
		payload, _ := proto.Marshal(found)
		return &messages.Reply{Code: actors.CodeOK, Payload: payload, LagMs: 1000 * uint32(c.GetPartition())}
	}}
}

func TestFindFillsPagesFromSkewedPartitions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var all []string
		keys := make([][]string, 8)
		for range 6 {
			p := rapid.IntRange(0, 7).Draw(t, "partition")
			for range rapid.IntRange(0, 30).Draw(t, "actors") {
				all = append(all, fmt.Sprintf("actor-%04d", len(all)))
				keys[p] = append(keys[p], all[len(all)-1])
			}
		}
		q := actors.ListQuery{Where: "a > 0", Limit: rapid.IntRange(1, 40).Draw(t, "limit")}
		for want := range slices.Chunk(all, q.Limit) {
			page, err := readerOf(keys, nil).Find(t.Context(), q, false, time.Minute)
			if err != nil ||
				!slices.EqualFunc(page.Actors, want, func(a *messages.ListedActor, key string) bool { return a.GetKey() == key }) {
				t.Fatalf("got %v, %v; want %v", page, err, want)
			}
			q.After = page.Next
			if page.MaxAge < 8*time.Second {
				t.Fatalf("the age %v is below the lag of a partition", page.MaxAge)
			}
		}
		if q.After != "" {
			t.Fatal("the last page has a cursor")
		}
	})
}

func TestFindUsesTheIndexThatAllPartitionsHave(t *testing.T) {
	r := readerOf([][]string{{"a"}, {"b"}}, &messages.IndexStatus{Name: "newer", Declared: true, Id: 1})
	if page, err := r.Find(t.Context(), actors.ListQuery{Where: "a > 0"}, false, time.Minute); err != nil || len(page.Actors) != 2 {
		t.Errorf("got %v, %v", page, err)
	}
}

func TestFindNeedsOneCompleteIndex(t *testing.T) {
	for want, status := range map[string]*messages.IndexStatus{
		"indexed 3 of about 9": {Declared: true, Built: 3, Total: 9},
		"upgrade finalize":     {Declared: true, AwaitsUpgrade: true},
		"different indexes":    {Declared: true, Ready: true, Id: 1},
	} {
		_, err := readerOf([][]string{{"a"}, nil}, status).Find(t.Context(), actors.ListQuery{Where: "a > 0"}, false, time.Minute)
		if !errors.Is(err, ErrIndexNotReady) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// upgradingPartitions have several indexes that fit a filter, and two matches each.
type upgradingPartitions struct {
	// indexes are by partition. It prefers the first one, unless a position names another.
	indexes   [][]uint64
	building  bool
	questions atomic.Int64
}

func (u *upgradingPartitions) reader() *Reader { return answering(uint32(len(u.indexes)), u.answer) }

func (u *upgradingPartitions) answer(partition uint64, page *messages.ReadPage) proto.Message {
	u.questions.Add(1)
	ask := page.GetFind()
	ids := u.indexes[partition-1]
	id := ids[max(0, slices.IndexFunc(ids, func(id uint64) bool { return bytes.HasPrefix(ask.GetAfter(), index.Prefix(id)) }))]
	found := &messages.FoundActors{Index: readyIndex(id), Ordered: ask.GetOrderBy() != ""}
	found.Index.Ready = !u.building
	for _, letter := range "ab" {
		key := fmt.Sprintf("%c%d", letter, partition)
		switch position := append(index.Prefix(id), key...); {
		case bytes.Compare(position, ask.GetAfter()) <= 0:
		case ask.GetCount():
			found.Count++
		default:
			found.Actors = append(found.Actors, &messages.FoundActor{Position: position, Actor: &messages.ListedActor{Key: key}})
		}
	}
	return found
}

func TestOffsetPageAndTotalUseOneIndex(t *testing.T) {
	u := &upgradingPartitions{indexes: [][]uint64{{1, 2}, {1, 2}, {2}, {3, 2}}}
	q := actors.ListQuery{OrderBy: "a", Offset: 3, Limit: 2, WithTotal: true}
	page := checkPage(t, u.reader(), q, strings.Fields("a1 a2 a3 a4 b1 b2 b3 b4"))
	// The offset tries the preferred indexes, then 1, then 2. The page and the total take one round each.
	if page.Total != 8 || u.questions.Load() != 5*4 {
		t.Errorf("the total is %d after %d questions", page.Total, u.questions.Load())
	}
}

func TestLookupTriesNoOtherIndexInVain(t *testing.T) {
	cursor := index.Cursor(append(index.Prefix(1), "a1"...))
	for name, c := range map[string]struct {
		partitions *upgradingPartitions
		after      string
	}{
		"all build the same index": {partitions: &upgradingPartitions{indexes: [][]uint64{{1}, {1}}, building: true}},
		// Another index would start at its first page.
		"the cursor's index is gone": {partitions: &upgradingPartitions{indexes: [][]uint64{{1, 2}, {2}}}, after: cursor},
	} {
		_, err := c.partitions.reader().Find(t.Context(), actors.ListQuery{Where: "a > 0", After: c.after}, false, time.Minute)
		if questions := c.partitions.questions.Load(); !errors.Is(err, ErrIndexNotReady) || questions != 2 {
			t.Errorf("%s: got %v after %d questions", name, err, questions)
		}
	}
}

func TestCountIsItsOwnTotal(t *testing.T) {
	u := &upgradingPartitions{indexes: [][]uint64{{1}, {1}}}
	list, err := u.reader().Find(t.Context(), actors.ListQuery{Where: "a > 0", CountOnly: true, WithTotal: true}, false, time.Minute)
	if err != nil || list.Count != 4 || list.Total != 4 || u.questions.Load() != 2 {
		t.Errorf("got %+v, %v after %d questions", list, err, u.questions.Load())
	}
}

package directory

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

var noMaster = &messages.Reply{Code: actors.CodeUnavailable, Message: "no master"}

// answering returns a reader whose partitions each answer for themselves, with a reply or its payload.
func answering(partitions uint32, answer func(partition uint64, page *messages.ReadPage) proto.Message) *Reader {
	return &Reader{Partitions: func() uint32 { return partitions }, Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
		page := c.GetQuestion().GetPage()
		switch q := c.GetQuestion(); {
		case q.GetList() != nil:
			page = &messages.ReadPage{Selection: &messages.ReadPage_List{List: q.GetList()}}
		case q.GetFind() != nil:
			page = &messages.ReadPage{Selection: &messages.ReadPage_Find{Find: q.GetFind()}}
		}
		return replyOf(answer(c.GetPartition(), page))
	}}
}

func replyOf(answer proto.Message) *messages.Reply {
	if reply, ok := answer.(*messages.Reply); ok {
		return reply
	}
	payload, _ := proto.Marshal(answer)
	return &messages.Reply{Code: actors.CodeOK, Payload: payload}
}

func readyIndex(id uint64) *messages.IndexStatus {
	return &messages.IndexStatus{Id: id, Declared: true, Ready: true}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestFaultyAnswersFailInsteadOfLooping(t *testing.T) {
	for want, list := range map[string]*messages.ActorList{
		"makes no progress":                 {More: true, NextAfter: "a"},
		"no key to continue from":           {More: true},
		"omits states that it has room for": {Actors: []*messages.ListedActor{{Key: "b", StateBytes: 1}}},
	} {
		r := answering(1, func(uint64, *messages.ReadPage) proto.Message { return list })
		_, err := r.Page(t.Context(), actors.ListQuery{After: "a", States: true}, Freshness{}, time.Minute)
		wantError(t, err, want)
	}
}

func TestErrorOfAnyStepFailsThePage(t *testing.T) {
	for name, fails := range map[string]func(*messages.ReadPage) bool{
		"offset": (*messages.ReadPage).GetPositionsOnly,
		"page":   func(page *messages.ReadPage) bool { return !page.GetPositionsOnly() && !page.GetList().GetCount() },
		"total":  func(page *messages.ReadPage) bool { return page.GetList().GetCount() },
	} {
		r := answering(1, func(_ uint64, page *messages.ReadPage) proto.Message {
			if fails(page) {
				return noMaster
			}
			key := page.GetList().GetAfter() + "a"
			return &messages.ActorList{Actors: []*messages.ListedActor{{Key: key}}, More: true, NextAfter: key}
		})
		list, err := r.Page(t.Context(), actors.ListQuery{Offset: 1, Limit: 1, WithTotal: true}, Freshness{}, time.Minute)
		if list != nil || err == nil || !strings.Contains(err.Error(), "no master") {
			t.Errorf("%s: got %v, %v", name, list, err)
		}
	}
}

func TestOnlyTheRefusalsOfOlderNodesAreReplaced(t *testing.T) {
	const unknown = "the question is empty or unknown to this node"
	for _, c := range []struct {
		q    actors.ListQuery
		code messages.Code
		text string
	}{
		{actors.ListQuery{Descending: true}, actors.CodeInvalid, "the kind is invalid"},
		{actors.ListQuery{Descending: true}, actors.CodeFailed, unknown},
		{actors.ListQuery{}, actors.CodeInvalid, unknown},
	} {
		r := answering(1, func(uint64, *messages.ReadPage) proto.Message { return &messages.Reply{Code: c.code, Message: c.text} })
		_, err := r.Page(t.Context(), c.q, Freshness{}, time.Minute)
		wantError(t, err, c.text)
	}
}

func TestImpossibleListsAskNoPartition(t *testing.T) {
	r := answering(0, func(partition uint64, _ *messages.ReadPage) proto.Message {
		t.Errorf("partition %d was asked", partition)
		return noMaster
	})
	_, err := r.Page(t.Context(), actors.ListQuery{}, Freshness{}, time.Minute)
	wantError(t, err, NoCluster().Message)

	r.Partitions = func() uint32 { return 1 }
	_, invalidPage := r.Page(t.Context(), actors.ListQuery{Where: "a = 1", Prefix: "a"}, Freshness{}, time.Minute)
	_, emptyFilter := r.Find(t.Context(), actors.ListQuery{}, false, time.Minute)
	if actors.CodeOf(invalidPage) != actors.CodeInvalid || actors.CodeOf(emptyFilter) != actors.CodeInvalid {
		t.Errorf("got %v", errors.Join(invalidPage, emptyFilter))
	}
}

func TestLagIsNeverRoundedToNone(t *testing.T) {
	for lag, want := range map[time.Duration]uint32{0: 0, time.Microsecond: 1, time.Second: 1000, math.MaxInt64: math.MaxUint32} {
		if got := FreshnessOf(actors.ListQuery{MaxLag: lag}).MaxLagMillis; got != want {
			t.Errorf("%v: got %d ms, want %d", lag, got, want)
		}
	}
}

package workflows

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestMessagesOfUnknownTypesBecomeBytes(t *testing.T) {
	known, err := anypb.New(wrapperspb.String("tea"))
	if err != nil {
		t.Fatal(err)
	}
	newer := &anypb.Any{TypeUrl: "type.googleapis.com/shop.Newer", Value: []byte("abc")}
	text, err := jsonOf(&runpb.Timeline{Input: known, Steps: []*runpb.Step{{Undo: &runpb.Action{Request: newer}}}})
	if err != nil || !strings.Contains(string(text), `StringValue","value":"tea"`) ||
		!strings.Contains(string(text), `BytesValue","value":"YWJj"`) {
		t.Errorf("got %s, %v", text, err)
	}
}

// partitions answers counts like a group of partitions, 1,000 entries at a time.
func partitions(t *testing.T, ready bool, questions *int, runs ...uint64) *Lists {
	var position uint64
	return &Lists{Questions: dispatch.NewQuestions(nil, dispatch.NewMetrics(), nil), Reader: &directory.Reader{
		Partitions: func() uint32 { return uint32(len(runs)) },
		Ask: func(_ context.Context, c *messages.Call) *messages.Reply {
			*questions++
			ask := c.GetQuestion().GetFind()
			budget := uint64(1000)
			if len(ask.GetAfter()) == 0 {
				position = 0
			} else if ask.GetOthers() > 0 {
				t.Error("a position applies to other partitions")
			}
			var parts []*messages.FoundActors
			for _, n := range runs[c.GetPartition()-1:][:ask.GetOthers()+1] {
				part := &messages.FoundActors{Count: min(n-position, budget)}
				parts = append(parts, part)
				budget -= part.GetCount()
				if position+part.GetCount() < n {
					part.Next = []byte("more")
					position += part.GetCount()
					break
				}
			}
			parts[0].Index, parts[0].Others = &messages.IndexStatus{Ready: ready}, parts[1:]
			payload, _ := proto.Marshal(parts[0])
			return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload}
		},
	}}
}

func TestCountsAreBounded(t *testing.T) {
	for _, test := range []struct {
		runs              []uint64
		ready, more       bool
		count             uint64
		questionsExpected int
	}{
		{[]uint64{1, 0, 2}, true, false, 3, 1},
		{[]uint64{500, 2500, 7000}, true, false, 10_000, 10},
		{[]uint64{1e6, 1e6}, true, true, 10_000, 11},
		{[]uint64{1}, false, false, 0, 1},
	} {
		v, questions := &apitypes.WorkflowView{}, 0
		partitions(t, test.ready, &questions, test.runs...).addCounts(t.Context(), v, []string{"running"}, time.Second)
		if v.Counts["running"] != test.count || (len(v.More) > 0) != test.more ||
			(v.CountError == "") != test.ready || questions != test.questionsExpected {
			t.Errorf("%v: got %+v after %d questions", test.runs, v, questions)
		}
	}
}

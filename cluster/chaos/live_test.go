package chaos

import (
	"context"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
)

// scriptedAnswers is a client that answers plain and live queries from two lists. A call fails once
// its list is empty.
type scriptedAnswers struct{ plain, live []int64 }

func (s *scriptedAnswers) Invoke(_ context.Context, inv actors.Invocation) ([]byte, error) {
	list := &s.plain
	if inv.Live != nil {
		list = &s.live
	}
	if len(*list) == 0 {
		return nil, context.DeadlineExceeded
	}
	value := (*list)[0]
	*list = (*list)[1:]
	return proto.Marshal(wrapperspb.Int64(value))
}

func TestLiveQueriesMustReachTheFinalState(t *testing.T) {
	query := explore.Request{
		Actor:  actors.ActorID{Kind: "meter", Key: "a"},
		Method: &actors.Method{Name: "Get", Reply: new(wrapperspb.Int64Value).ProtoReflect().Type()},
	}
	stuck := func(value string) []string {
		return []string{
			"a live query reaches the final state: Get of meter/a stays at {value:" + value + "}, but the query answers {value:3}",
		}
	}
	for name, test := range map[string]struct {
		answers scriptedAnswers
		want    []string
	}{
		"up to date":               {scriptedAnswers{plain: []int64{3, 3, 3}, live: []int64{3}}, nil},
		"catches up":               {scriptedAnswers{plain: []int64{3, 3, 3, 3, 3}, live: []int64{1, 3}}, nil},
		"the actor keeps changing": {scriptedAnswers{plain: []int64{2, 3, 3}, live: []int64{1}}, nil},
		"the cluster goes down":    {scriptedAnswers{plain: []int64{3, 3}, live: []int64{1}}, nil},
		"gets no update":           {scriptedAnswers{plain: []int64{3, 3, 3}, live: []int64{1}}, stuck("1")},
		"misses the last update":   {scriptedAnswers{plain: []int64{3, 3, 3, 3, 3}, live: []int64{1, 2}}, stuck("2")},
	} {
		v := newVerifier(nil, func(string, string) {})
		f := &liveClients{bench: &bench{verifier: v}, client: &test.answers, stop: func() {}}
		f.last[0] = &liveQuery{Request: query}
		f.update(t.Context(), f.last[0])
		f.finish()
		v.end()
		if !slices.Equal(v.violations, test.want) {
			t.Errorf("%s: violations %q, want %q", name, v.violations, test.want)
		}
	}
}

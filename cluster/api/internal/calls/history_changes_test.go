package calls

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// roomLog returns the turns of a room whose number of posts grows, the oldest first, each in its own entry.
func roomLog(count, stateBytes int) (log []apitypes.LoggedTurn) {
	var before []byte
	for i := uint64(1); i <= uint64(count); i++ {
		state, _ := proto.Marshal(&roompb.Room{Members: []string{strings.Repeat("x", stateBytes)}, Posts: i})
		log = append(log, apitypes.LoggedTurn{Index: i, Turn: &messages.Turn{Version: i, State: rows.StateChange(before, state)}})
		before = state
	}
	return log
}

// pageOf returns the newest turns of a log with their changes.
func pageOf(t *testing.T, log []apitypes.LoggedTurn, limit int) *apitypes.HistoryView {
	h := &History{Turns: func(_ context.Context, _ uint64, _ actors.ActorID, before uint64, limit int) (*apitypes.TurnPage, error) {
		page := &apitypes.TurnPage{}
		for _, turn := range slices.Backward(log) {
			if len(page.Turns) == limit {
				page.Next = turn.Index + 1
				break
			}
			if before == 0 || turn.Index < before {
				page.Turns = append(page.Turns, turn)
			}
		}
		return page, nil
	}}
	page, _ := h.Turns(t.Context(), 1, actors.ActorID{}, 0, limit)
	earlier, err := h.earlierTurns(t.Context(), 1, actors.ActorID{}, page)
	if err != nil {
		t.Fatal(err)
	}
	view := &apitypes.HistoryView{Turns: make([]apitypes.TurnView, len(page.Turns)), Next: page.Next}
	addChanges(view, turnview.TypesOf(room.Behavior()), page.Turns, earlier, apitypes.ShowStates)
	return view
}

func TestChangesOfTurns(t *testing.T) {
	post, _ := proto.Marshal(&roompb.Post{Text: "a\nb"})
	then := func(turn *messages.Turn) []apitypes.LoggedTurn {
		return append(roomLog(1, 1), apitypes.LoggedTurn{Index: 2, Turn: turn})
	}
	for name, c := range map[string]struct {
		log   []apitypes.LoggedTurn
		want  string
		state bool
	}{
		"a small state":       {roomLog(50, 1)[40:], "[{changed posts 49 50}]", true},
		"a large state":       {roomLog(50, 2000), "[{changed posts 49 50}]", true},
		"a new actor":         {roomLog(1, 1), `[{created   } {added members[0]  "x"} {changed posts 0 1}]`, true},
		"the log begins here": {roomLog(50, 1)[49:], "[]the previous state is not in the node's recent log", true},
		"only differences":    {roomLog(50, 2000)[1:], "[]the node's recent log has only differences of this large state", false},
		"a deletion": {
			then(&messages.Turn{State: &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}}),
			"[{deleted   }]", false,
		},
		"entries": {
			then(&messages.Turn{Buckets: []*messages.BucketWrite{
				{Bucket: "posts", Key: []byte{0, 1}, Value: post}, {Bucket: "posts", Key: []byte("k"), Deleted: true},
			}}),
			`[{set bucket posts[0x0001]  {text:"a\nb"}} {removed bucket posts["k"]  }]`, false,
		},
	} {
		newest := pageOf(t, c.log, 1).Turns[0]
		if got := fmt.Sprint(newest.Changes) + newest.Note; got != c.want || (newest.State != nil) != c.state {
			t.Errorf("%s: got %s and the state %.40s, want %s", name, got, newest.State, c.want)
		}
	}
}

func TestPageOfLargeStatesEndsEarly(t *testing.T) {
	view := pageOf(t, roomLog(20, stateBytesMax/4), 10)
	if len(view.Turns) != 4 || view.Next != 17 || fmt.Sprint(view.Turns[3].Changes) != "[{changed posts 16 17}]" {
		t.Errorf("got %d turns, and the next page before %d", len(view.Turns), view.Next)
	}
}

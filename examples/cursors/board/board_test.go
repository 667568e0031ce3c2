package board_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/cursors/board"
	pb "github.com/ringmaster/ringmaster/examples/cursors/boardpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var plan = actors.ActorID{Kind: board.Kind, Key: "plan"}

func TestPresence(t *testing.T) {
	w := actorstest.New(t, board.Behavior())
	ann, _ := w.Join(plan, actors.Caller{Name: "ann"}, nil)
	bob, _ := w.Join(plan, actors.Caller{Name: "bob"}, nil)

	ann.Broadcast("Cursor", &pb.Point{X: 0.5})
	if heard := bob.Heard(); len(heard) != 1 || heard[0].Caller != "ann" {
		t.Errorf("bob heard %v", heard)
	}

	ann.Leave() // closes her tab
	bob.Drop()  // loses his network
	w.Advance(9 * time.Second)
	wantUsers(t, w, "bob")
	w.Advance(time.Second) // the grace period ends
	wantUsers(t, w)
	wantEvents(t, w, &pb.Left{User: "ann"}, &pb.Left{User: "bob", TimedOut: true})
}

func TestFullBoard(t *testing.T) {
	w := actorstest.New(t, board.Behavior())
	for i := range 51 {
		if _, err := w.Join(plan, actors.Caller{Name: "ann"}, nil); (err != nil) != (i == 50) {
			t.Fatalf("join %d: %v", i+1, err)
		}
	}
}

func TestKeepsTheNewestNotes(t *testing.T) {
	w := actorstest.New(t, board.Behavior())
	ann := w.As(actors.Caller{Name: "ann"})
	var events []proto.Message
	for i := range 51 {
		board.Pin.Call(t.Context(), ann, plan.Key, &pb.PinRequest{Text: fmt.Sprint(i), At: &pb.Point{X: 1}})
		events = append(events, &pb.Noted{User: "ann", Text: fmt.Sprint(i)})
	}
	wantEvents(t, w, events...)
	got, err := board.Notes.Call(t.Context(), w, plan.Key, nil)
	if len(got.GetNotes()) != 50 || !proto.Equal(got.Notes[0], &pb.Note{Author: "ann", Text: "1", At: &pb.Point{X: 1}}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestBadNotes(t *testing.T) {
	w := actorstest.New(t, board.Behavior())
	for _, note := range []*pb.PinRequest{
		{At: &pb.Point{}},
		{Text: strings.Repeat("x", 81), At: &pb.Point{}},
		{Text: "nowhere"},
		{Text: "outside", At: &pb.Point{X: 1.5}},
		{Text: "not a number", At: &pb.Point{Y: float32(math.NaN())}},
	} {
		if _, err := board.Pin.Call(t.Context(), w, plan.Key, note); actors.RejectionOf(err) == nil {
			t.Errorf("%v: got %v, want a rejection", note, err)
		}
	}
}

func TestVisits(t *testing.T) {
	testkit.Slow(t)
	sim.TestScenario(t, 2, board.Visits, board.Behavior())
}

func wantUsers(t *testing.T, w *actorstest.World, want ...string) {
	t.Helper()
	reply, err := board.Who.Call(t.Context(), w, plan.Key, nil)
	if got := slices.Sorted(maps.Values(reply.GetUsers())); err != nil || !slices.Equal(got, want) {
		t.Errorf("the users are %q, %v; want %q", got, err, want)
	}
}

func wantEvents(t *testing.T, w *actorstest.World, want ...proto.Message) {
	t.Helper()
	var got []proto.Message
	for _, event := range w.Events() {
		message, _ := event.Message()
		got = append(got, message)
	}
	if !slices.EqualFunc(got, want, proto.Equal) {
		t.Errorf("the events are %v; want %v", got, want)
	}
}

package actorstest

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// recordedLog is a test that keeps its log.
type recordedLog struct {
	testing.TB
	lines []string
}

func (l *recordedLog) Logf(format string, args ...any) {
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

func TestHandlersLogToTheTestExceptInRepeatedTurns(t *testing.T) {
	type text = *wrapperspb.StringValue
	ask := actors.NewCommand[text, text]("door", "Ask")
	open := actors.NewCommand[text, text]("door", "Open")
	undo := actors.NewCommand[text, text]("door", "Undo")
	door := actors.Define("door",
		actors.On(ask, func(tx *actors.Tx[text], m text) (text, error) {
			tx.Logger().Debug("asking")
			open.Send(tx, "b", m)
			open.Send(tx, "b", m, actors.IfRejected(undo, m))
			return nil, nil
		}),
		actors.On(open, func(tx *actors.Tx[text], _ text) (text, error) {
			lib := actors.ForLibrary(tx)
			lib.Warn("locked", "handled", lib.SenderHandlesRejection())
			return nil, actors.Reject("locked", "the door is locked")
		}),
		actors.On(undo, func(*actors.Tx[text], text) (text, error) { return nil, nil }))
	log := &recordedLog{TB: t}
	w := New(log, door)
	if _, err := ask.Call(t.Context(), w, "a", nil); err != nil {
		t.Fatal(err)
	}
	w.Settle()
	if _, err := open.Call(t.Context(), w, "b", nil); actors.RejectionOf(err) == nil {
		t.Fatalf("got %v, want a rejection", err)
	}
	method, _ := door.Method("Ask")
	w.checkReplay(w.record(actors.ActorID{Kind: "door", Key: "a"}), actors.Input{Method: method}, actors.Effects{})

	const start = "time=2029-07-02T12:00:00.000Z "
	want := []string{
		start + "level=DEBUG msg=asking actor=door/a method=Ask",
		start + "level=WARN msg=locked actor=door/b method=Open handled=false",
		start + "level=WARN msg=locked actor=door/b method=Open handled=true",
		start + "level=WARN msg=locked actor=door/b method=Open handled=false",
	}
	if !slices.Equal(log.lines, want) {
		t.Errorf("got %q, want %q", log.lines, want)
	}
}

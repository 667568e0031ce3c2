package turns

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLoggerDescribesEachTurnOfABatch(t *testing.T) {
	type none = *emptypb.Empty
	b := actors.Define("door",
		actors.On(actors.NewCommand[none, none]("door", "Open"), func(tx *actors.Tx[none], _ none) (none, error) {
			lib := actors.ForLibrary(tx)
			tx.Logger().Debug("below the level")
			tx.Logger().Info("opening", "handled", lib.SenderHandlesRejection())
			lib.Warn("locked")
			return nil, actors.Reject("locked", "the door is locked")
		}),
		actors.Read(actors.NewQuery[none, none]("door", "Look"), func(v actors.View[none], _ none) (none, error) {
			v.Logger().Info("looking")
			return nil, nil
		}))
	open, _ := b.Method("Open")
	look, _ := b.Method("Look")
	var log strings.Builder
	logger := slog.New(slog.NewTextHandler(&log, nil))
	now := int64(0)
	r := Runner{Behavior: b, ID: actors.ActorID{Kind: "door", Key: "a"}, host: library.Host{
		Logger: logger, Warnings: library.NewWarningLimiter(logger, func() int64 { return now }),
	}}
	r.Run(&Batch{Start: &Start{}, Turns: []Turn{
		{Request: Request{Method: open}, Trace: &messages.TraceContext{TraceId: []byte{0xab, 1}}},
		{Request: Request{Method: open, Delivery: &messages.Delivery{IfRejected: &messages.Compensation{Method: "Undo"}}}},
		{Request: Request{Method: look}},
	}})
	now = 1e9
	r.Run(&Batch{Turns: []Turn{{Request: Request{Method: open, Delivery: &messages.Delivery{}}}}})

	var got []string
	for line := range strings.Lines(log.String()) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), " msg=")
		got = append(got, rest)
	}
	want := []string{
		"opening actor=door/a method=Open trace_id=ab01 handled=false",
		"locked actor=door/a method=Open trace_id=ab01",
		"opening actor=door/a method=Open handled=true",
		"looking actor=door/a method=Look",
		"opening actor=door/a method=Open handled=false",
		"locked actor=door/a method=Open suppressed=1",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

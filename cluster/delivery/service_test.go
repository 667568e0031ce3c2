package delivery

import (
	"log/slog"
	"sync/atomic"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// countingEngine counts calls, and answers none.
type countingEngine struct {
	Engine
	calls atomic.Int64
}

func (e *countingEngine) Submit(*messages.Call, func(*messages.Reply)) { e.calls.Add(1) }

// An event that follows an update must not be posted with the old URL or secret.
func TestWakePrecedesLaterAnswers(t *testing.T) {
	engine := &countingEngine{}
	s := New(engine, slog.New(slog.DiscardHandler))
	defer s.Close()
	for wakes := int64(1); wakes <= 100; wakes++ {
		s.Wake(ring.CursorKey(1, "chat"))
		var loads int64
		s.run(func() { loads = engine.calls.Load() })
		if loads != wakes {
			t.Fatalf("an answer ran after %d loads of the cursor, want %d", loads, wakes)
		}
	}
}

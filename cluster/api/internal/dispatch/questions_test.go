package dispatch

import (
	"testing"
	"testing/synctest"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// silentEngine collects calls without answering them.
type silentEngine struct {
	Engine
	calls chan *messages.Call
}

func (e silentEngine) Submit(c *messages.Call, _ func(*messages.Reply)) { e.calls <- c }

func TestEngineGetsFewReadsAtOnce(t *testing.T) {
	const sent = 100
	watch := func(w *messages.WatchEvents) *messages.Question {
		return &messages.Question{Question: &messages.Question_Watch{Watch: w}}
	}
	synctest.Test(t, func(t *testing.T) {
		e := silentEngine{calls: make(chan *messages.Call, sent)}
		qs, replies := NewQuestions(e, NewMetrics(), NewHandlers(1<<20)), make(chan *messages.Reply, 4*sent)
		waiting := 0
		// Each type starts although the gates of the earlier ones are full.
		for question, want := range map[*messages.Question]int{
			watch(&messages.WatchEvents{MaxBytes: 256 << 10}):                 8,
			watch(&messages.WatchEvents{MaxBytes: 1}):                         32,
			watch(&messages.WatchEvents{MaxBytes: 1, WaitMs: 1}):              sent,
			{Question: &messages.Question_List{List: &messages.ListActors{}}}: 64,
		} {
			for range sent {
				qs.SubmitPaced(&messages.Call{Question: question, TimeoutMs: 1},
					func() bool { return false }, func(r *messages.Reply) { replies <- r })
			}
			synctest.Wait()
			if len(e.calls) != want {
				t.Errorf("%v: the engine got %d, want %d", question, len(e.calls), want)
			}
			for len(e.calls) > 0 {
				<-e.calls
			}
			waiting += sent - want
		}
		for range waiting {
			if r := <-replies; r.GetCode() != actors.CodeOverloaded {
				t.Errorf("a request that timed out at its gate got %v", r)
			}
		}
	})
}

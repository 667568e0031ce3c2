package api

import (
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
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
		s, replies := &Server{engine: e, pacing: newPacing()}, make(chan *messages.Reply, 4*sent)
		waiting := 0
		// Each type starts although the gates of the earlier ones are full.
		for question, want := range map[*messages.Question]int{
			watch(&messages.WatchEvents{MaxBytes: 256 << 10}):                 8,
			watch(&messages.WatchEvents{MaxBytes: 1}):                         32,
			watch(&messages.WatchEvents{MaxBytes: 1, WaitMs: 1}):              sent,
			{Question: &messages.Question_List{List: &messages.ListActors{}}}: 64,
		} {
			for range sent {
				s.submitPaced(&messages.Call{Question: question, TimeoutMs: 1}, func() bool { return false }, func(r *messages.Reply) { replies <- r })
			}
			if synctest.Wait(); len(e.calls) != want {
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

// stalledClient accepts no bytes until resume is closed.
type stalledClient struct {
	*httptest.ResponseRecorder
	resume chan struct{}
}

func (c stalledClient) Write(p []byte) (int, error) {
	<-c.resume
	return len(p), nil
}

func TestStreamsTakeTurnsAtEncodingButNotAtWriting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Server{pacing: newPacing()}
		places := cap(s.pacing.encoders)
		encoding, encoded, resume := make(chan struct{}, 3*places), make(chan struct{}), make(chan struct{})
		defer close(resume)
		for range 3 * places {
			stream := &sseStream{begun: true, out: s.streamWriter(stalledClient{httptest.NewRecorder(), resume})}
			stream.show = func(*messages.EventRow, actors.Position) any {
				encoding <- struct{}{}
				<-encoded
				return "event"
			}
			go stream.emit(&directory.WatchItem{Event: &messages.EventRow{}})
		}
		if synctest.Wait(); len(encoding) != places {
			t.Errorf("%d streams encode at once, want %d", len(encoding), places)
		}
		close(encoded)
		if synctest.Wait(); len(encoding) != 3*places {
			t.Errorf("%d of %d streams got their turn while clients stall", len(encoding), 3*places)
		}
	})
}

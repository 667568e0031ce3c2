package dispatch

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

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

func (silentEngine) Route() *messages.Route { return &messages.Route{PartitionCount: 8} }

func TestEngineGetsFewReadsAtOnce(t *testing.T) {
	const sent = 100
	watch := func(w *messages.WatchEvents) *messages.Question {
		return &messages.Question{Question: &messages.Question_Watch{Watch: w}}
	}
	synctest.Test(t, func(t *testing.T) {
		e := silentEngine{calls: make(chan *messages.Call, sent)}
		qs := NewQuestions(e, NewMetrics(), NewHandlers(1<<20))
		replies := make(chan *messages.Reply, 4*sent)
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

func TestWaitingOutcomeRequestsAreLimited(t *testing.T) {
	const limit, sent = 4, 10
	synctest.Test(t, func(t *testing.T) {
		e := silentEngine{calls: make(chan *messages.Call, sent)}
		reader := NewQuestions(e, NewMetrics(), NewHandlers(limit*HandlerBytes)).Reader(1 << 20)
		errs := make(chan error, sent)
		for range sent {
			go func() {
				_, _, err := reader.Resolve(t.Context(), &actors.Request{Kind: "counter", Key: "a"}, time.Second)
				errs <- err
			}()
		}
		synctest.Wait()
		if len(e.calls) != limit || len(errs) != sent-limit {
			t.Fatalf("%d requests wait and %d were refused, want %d and %d", len(e.calls), len(errs), limit, sent-limit)
		}
		if err := <-errs; actors.CodeOf(err) != actors.CodeOverloaded || strings.Contains(err.Error(), "did not run") {
			t.Errorf("the refusal is %v", err)
		}
	})
}

func TestWaitingListsAreLimited(t *testing.T) {
	const waiting, refused = 4, 3
	synctest.Test(t, func(t *testing.T) {
		qs := NewQuestions(silentEngine{}, NewMetrics(), NewHandlers(waiting*HandlerBytes))
		started := make(chan time.Duration, 2*listsMax)
		errs := make(chan error, 2*listsMax)
		finish := make(chan struct{})
		defer close(finish)
		for range listsMax + waiting + refused {
			go func() {
				_, err := qs.List(t.Context(), "counter", 3*time.Second, func(left time.Duration) (*directory.Listing, error) {
					started <- left
					<-finish
					return &directory.Listing{}, nil
				})
				errs <- err
			}()
		}
		expect := func(lists int, left time.Duration, results int, code messages.Code) {
			t.Helper()
			synctest.Wait()
			if len(started) != lists || len(errs) != results {
				t.Fatalf("%d lists started and %d ended, want %d and %d", len(started), len(errs), lists, results)
			}
			for range lists {
				if got := <-started; got != left {
					t.Errorf("a list has %v left, want %v", got, left)
				}
			}
			for range results {
				if err := <-errs; actors.CodeOf(err) != code {
					t.Errorf("a list ended with %v, want %v", err, code)
				}
			}
		}
		expect(listsMax, 3*time.Second, refused, actors.CodeOverloaded)
		time.Sleep(time.Second)
		finish <- struct{}{}
		expect(1, 2*time.Second, 1, messages.Code_CODE_OK)
		time.Sleep(2 * time.Second)
		expect(0, 0, waiting-1, actors.CodeOverloaded)
	})
}

package clients_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// goValue returns a value of cases.yaml, or nil.
func goValue(name string) kinds {
	if name == "too large" {
		return &statepb.Kinds{PlainString: strings.Repeat("a", 20<<20)}
	}
	buffer := []byte{0, 255, 62}
	infinity := float32(math.Inf(1))
	return map[string]kinds{
		"extreme integers":           {PlainInt64: math.MinInt64, PlainUint64: math.MaxUint64},
		"floats that are not finite": {PlainDouble: math.NaN(), RepeatedFloat: []float32{infinity, -infinity}},
		"negative zero":              {OptionalDouble: new(math.Copysign(0, -1))},
		"unusual text":               {PlainString: "\x00\n\u2028<é😀"},
		"optional zero":              {OptionalInt32: new(int32)},
		"buffer":                     {PlainBytes: buffer},
		"part of a buffer":           {PlainBytes: buffer[1:2]},
		"map type":                   {ToInt32: map[string]int32{"a": 1}, FromInt64: map[int64]leaf{7: {Number: 8}}},
		"invalid text":               {PlainString: "\xff"},
	}[name]
}

// callFromGo is the driver of the Go client.
func callFromGo(t *testing.T, call call) result {
	c, err := client.Dial(limited(t), []string{strings.TrimPrefix(call.URL, "http://")}, client.WithToken(call.Token))
	check(t, err)
	defer c.Close()
	_, err = storeSet.Call(t.Context(), c, call.Key, goValue(call.Value))
	return resultOf(err)
}

// loadFromGo is the Go client's driver under load. It closes the client when the channel closes.
func loadFromGo(ctx context.Context, l load, closing <-chan struct{}) (map[string]result, error) {
	c, err := client.Dial(ctx, l.Nodes, client.WithToken(l.Token), client.WithTimeout(time.Duration(l.Timeout)*time.Millisecond))
	if err != nil {
		return nil, err
	}
	results := map[string]result{}
	var mu sync.Mutex
	var closed atomic.Bool
	var callers sync.WaitGroup
	for caller := range l.Callers {
		callers.Go(func() {
			for n := 0; !closed.Load(); n++ {
				key := fmt.Sprintf("%s%d/%d", l.Prefix, caller, n)
				_, err := counter.Add.Call(context.WithoutCancel(ctx), c, key, &counterpb.AddRequest{Delta: 1})
				mu.Lock()
				results[key] = resultOf(err)
				mu.Unlock()
			}
		})
	}
	select {
	case <-closing:
	case <-ctx.Done():
	}
	closed.Store(true)
	c.Close()
	callers.Wait()
	return results, nil
}

// resultOf reads an error as docs/concepts/outcomes.md says.
func resultOf(err error) result {
	if err == nil {
		return result{Outcome: "ok"}
	}
	e, known := errors.AsType[*actors.Error](err)
	if !known {
		return result{Message: err.Error()}
	}
	r := result{Outcome: "not_run", Code: actors.CodeName(e.Code), Message: e.Message}
	switch {
	case e.Committed:
		r.Outcome = "committed"
	case r.Code == "rejected":
		r.Outcome = "rejected"
	case r.Code == "outcome_unknown" || r.Code == "session_expired":
		r.Outcome = "unknown"
	}
	return r
}

// obey is the driver of Go's tasks. It runs in the nodes, and shows what workers must match.
func obey(ctx context.Context, request kinds) (kinds, error) {
	task := actors.RunningTask(ctx)
	response, err := http.Get(fmt.Sprintf("%s/order/%d/%d/%s", os.Getenv("CONTROL"), task.Attempt, os.Getpid(), task.Actor.Key))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	order, err := io.ReadAll(response.Body)
	switch string(order) {
	case "await cancellation":
		<-ctx.Done()
		return obey(ctx, request)
	case "error":
		return nil, errors.New("this failure is part of the test")
	case "error without text":
		return nil, errors.New("")
	case "permanent":
		return nil, actors.Permanent(errors.New("never"))
	case "long message":
		return nil, actors.Permanent(errors.New(strings.Repeat("a", 5<<20)))
	case "rejection":
		return nil, actors.Reject("declined", "no money")
	case "rejection among errors":
		return nil, errors.Join(errors.New("late"), actors.Reject("declined", "no money"))
	case "numeric code":
		return nil, actors.Reject("402", "no money")
	}
	return goValue(string(order)), err
}

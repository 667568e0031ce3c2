package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/cluster/internal/sender"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// headerCancel has the token that cancels an attempt and leaves its response open.
	headerCancel = "Worker-Cancel"
	// headerStopping marks the 503 of a worker that shuts down, and has not started the function.
	headerStopping = "Worker-Stopping"

	// cancelTimeout is how long a cancellation looks for the attempt's process behind a load balancer.
	// limitedCancelTimeout replaces it under a limit, which a closed connection would put at risk.
	cancelTimeout, limitedCancelTimeout = 2 * time.Second, time.Minute
	cancelPauseMin, cancelPauseMax      = 5 * time.Millisecond, 100 * time.Millisecond
	// returnTimeout limits the wait for a canceled function that no limit counts. A compensation waits no longer either.
	returnTimeout = time.Minute
)

// exchange is the requests of one attempt. It lasts as long as the worker's function, also after a timeout or a
// cancellation, so that limits and compensations treat that function like one in Go.
type exchange struct {
	endpoint sender.Endpoint
	// id is the task's ID.
	id string
	// reportType is nil if the task has no reports.
	reportType protoreflect.MessageType
	silence    time.Duration
	// limited means that the function counts toward a limit of concurrency.
	limited bool
}

// run sends the attempt, and decodes its result.
func (x *exchange) run(ctx context.Context, body []byte, result proto.Message) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	connection, disconnect := context.WithCancelCause(context.WithoutCancel(ctx))
	defer disconnect(nil)
	watch := newSilenceWatch(x.silence, disconnect)
	stop := context.AfterFunc(ctx, func() {
		if !x.limited { // otherwise, the headers are worth the wait: the function may have started
			disconnect(nil)
		}
	})
	response, err := x.post(connection, body)
	stop()
	watch.Stop()
	if err == nil {
		defer response.Body.Close()
		err = x.follow(ctx, connection, &taskResponse{Response: response, watch: watch, reportType: x.reportType}, result)
	}
	if cause := context.Cause(connection); err != nil && errors.Is(cause, errSilent) {
		return cause
	}
	return err
}

// post repeats a request that a stopping worker refuses. Each refusal closes one idle connection to that worker.
func (x *exchange) post(ctx context.Context, body []byte) (*http.Response, error) {
	for refusals := 0; ; refusals++ {
		response, err := x.endpoint.Post(ctx, x.id, "application/json", body)
		if err != nil {
			return nil, err
		}
		stopping := response.StatusCode == http.StatusServiceUnavailable && response.Header.Get(headerStopping) != ""
		if !stopping || refusals == sender.IdleConnectionsMax {
			return response, nil
		}
		response.Body.Close()
	}
}

// follow reads a response to its end. It cancels the function when ctx ends, or when a line fails the attempt.
func (x *exchange) follow(ctx, connection context.Context, r *taskResponse, result proto.Message) error {
	cancel := sync.OnceFunc(func() {
		go func() {
			x.cancelAndWait(connection, r.Header.Get(headerCancel))
			r.watch.cancel(nil)
		}()
	})
	defer context.AfterFunc(ctx, cancel)()
	err := r.read(ctx, result)
	if ctx.Err() != nil {
		err = ctx.Err() // a canceled function may return anything
	}
	if !r.ended {
		cancel()
		_, _ = io.Copy(io.Discard, r) // the attempt has its error already
	}
	if wait := sender.RetryAfter(r.Header); wait > 0 && r.StatusCode != http.StatusOK {
		return &attempt.Error{Code: attempt.CodeError, RetryAfter: wait, Err: err}
	}
	return err
}

// cancelAndWait returns when the attempt's connection has ended, or should be closed. Closing it also cancels the
// function, but hides when it returns.
func (x *exchange) cancelAndWait(connection context.Context, token string) {
	if token == "" || !x.cancel(connection, token) {
		return
	}
	if x.limited {
		<-connection.Done()
		return
	}
	_ = sched.Sleep(connection, returnTimeout) // the wait is over in either case
}

// cancel reports whether the process that runs the attempt has accepted its cancellation.
func (x *exchange) cancel(ctx context.Context, token string) bool {
	timeout := cancelTimeout
	if x.limited {
		timeout = limitedCancelTimeout
	}
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	body, _ := json.Marshal(map[string]string{"cancel": token}) // strings always encode
	for failures := 0; ; failures++ {
		pause := backoff.Delay(cancelPauseMin, cancelPauseMax, failures)
		if response, err := x.endpoint.Post(ctx, x.id, "application/json", body); err == nil {
			sender.Discard(response.Body)
			response.Body.Close()
			if response.StatusCode == http.StatusAccepted {
				return true
			}
			pause = max(pause, sender.RetryAfter(response.Header))
		}
		if sched.Sleep(ctx, pause) != nil {
			return false
		}
	}
}

package s3

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// watchdog cancels requests that make no progress. A limit on the whole request would fail large
// objects on slow links.
type watchdog struct {
	next  http.RoundTripper
	stall time.Duration
}

// RoundTrip implements http.RoundTripper.
func (w *watchdog) RoundTrip(request *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(request.Context())
	timer := time.AfterFunc(w.stall, func() { cancel(fmt.Errorf("no response for %v", w.stall)) })
	request = request.WithContext(ctx)
	var returned atomic.Bool
	if request.Body != nil {
		request.Body = &requestBody{request.Body, func() {
			if !returned.Load() {
				timer.Reset(w.stall)
			}
		}}
	}
	response, err := w.next.RoundTrip(request)
	returned.Store(true)
	timer.Stop()
	if err != nil {
		cancel(nil)
		return nil, err
	}
	response.Body = &responseBody{body: response.Body, timer: timer, stall: w.stall, cancel: cancel}
	return response, nil
}

// requestBody reports the progress of a request.
type requestBody struct {
	io.ReadCloser
	progress func()
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.progress()
	return b.ReadCloser.Read(p)
}

// responseBody runs the timer only during reads, so a slow reader is no stall.
type responseBody struct {
	body   io.ReadCloser
	timer  *time.Timer
	stall  time.Duration
	cancel context.CancelCauseFunc
}

func (b *responseBody) Read(p []byte) (int, error) {
	b.timer.Reset(b.stall)
	defer b.timer.Stop()
	return b.body.Read(p)
}

func (b *responseBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}

package webhook

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/internal/sender"
)

// slowWorker is a transport to a function that returns after an hour, whatever happens.
type slowWorker struct {
	token, firstLine string
	// misses is how many cancellations reach another process.
	misses   int
	canceled atomic.Bool
}

func (w *slowWorker) RoundTrip(r *http.Request) (*http.Response, error) {
	if body, _ := io.ReadAll(r.Body); string(body) == `{"cancel":"token"}` {
		w.misses--
		if w.misses >= 0 {
			return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody}, nil
		}
		w.canceled.Store(true)
		return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, nil
	}
	in, out := io.Pipe()
	context.AfterFunc(r.Context(), func() { out.CloseWithError(r.Context().Err()) })
	go io.WriteString(out, w.firstLine+"\n")
	time.AfterFunc(time.Hour, func() {
		io.WriteString(out, `{"result":1}`+"\n")
		out.Close()
	})
	header := http.Header{"Content-Type": {linesContentType}, headerCancel: {w.token}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: in}, nil
}

func TestAttemptLastsAsLongAsItsFunction(t *testing.T) {
	const timeout, always = time.Second, 1 << 30
	for name, test := range map[string]struct {
		worker            *slowWorker
		limited, canceled bool
		want              time.Duration
	}{
		"limited":             {&slowWorker{token: "token", misses: 50}, true, true, time.Hour},
		"malformed line":      {&slowWorker{token: "token", firstLine: "Traceback"}, true, true, time.Hour},
		"unlimited":           {&slowWorker{token: "token"}, false, true, timeout + returnTimeout},
		"limited, not found":  {&slowWorker{token: "token", misses: always}, true, false, timeout + limitedCancelTimeout},
		"not found":           {&slowWorker{token: "token", misses: always}, false, false, timeout + cancelTimeout},
		"worker has no token": {&slowWorker{}, true, false, timeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			endpoint := sender.Endpoint{URL: "http://worker", Signer: NewSecret(), Transport: test.worker}
			x := &exchange{endpoint: endpoint, silence: 2 * time.Hour, limited: test.limited}
			began := time.Now()
			err := x.run(ctx, []byte("{}"), wrapperspb.Int64(0))
			if err == nil || errors.Is(err, context.DeadlineExceeded) != (test.worker.firstLine == "") {
				t.Errorf("%s: got the error %v", name, err)
			}
			took := time.Since(began)
			if canceled := test.worker.canceled.Load(); took != test.want || canceled != test.canceled {
				t.Errorf("%s: it took %v, want %v; canceled: %v", name, took, test.want, canceled)
			}
		})
	}
}

func TestRefusalOfAStoppingWorkerCostsNoAttempt(t *testing.T) {
	for refusals, want := range map[int32]string{3: "1: result 1; ", 1 << 30: "2: failed worker"} {
		var requests atomic.Int32
		worker := mockWorker(t, func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) <= refusals {
				w.Header().Set(headerStopping, "true")
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			io.WriteString(w, `{"result":1}`+"\n")
		})
		if got := runJob(t, actorstest.New(t, job(worker)), 1); !strings.HasPrefix(got, want) {
			t.Errorf("after %d refusals: got %q, want %q", refusals, got, want)
		}
	}
}

func TestRetryAfterDelaysTheNextAttempt(t *testing.T) {
	w := actorstest.New(t, job(mockWorker(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "3600")
		http.Error(w, "busy", http.StatusTooManyRequests)
	})))
	began := w.Now()
	got := runJob(t, w, 1)
	if waited := w.Now().Sub(began); waited < time.Hour || !strings.Contains(got, "status 429: too many requests") {
		t.Errorf("got %q after %v", got, waited)
	}
}

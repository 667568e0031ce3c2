package nodeapi

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// The second request breaks its reused connection, so net/http sends it again.
func TestRefusalOfAResentCommandIsNotFinal(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		if requests.Add(1) == 2 {
			panic(http.ErrAbortHandler)
		}
		http.Error(w, `{"code":"unavailable","message":"no majority"}`, http.StatusServiceUnavailable)
	}))
	defer server.Close()
	c := &Client{Remote: Remote{Addrs: []string{server.Listener.Addr().String()}, Timeout: time.Minute}, http: server.Client()}
	for _, want := range []string{"unavailable", "outcome_unknown"} {
		_, _, err := c.Command(t.Context(), http.MethodPost, "/", "{}", map[string]string{apitypes.HeaderIdempotencyKey: want})
		if p, ok := errors.AsType[*ProblemError](err); !ok || p.Code != want {
			t.Errorf("got %v, want the code %s", err, want)
		}
	}
}

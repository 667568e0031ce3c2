package nodehttp

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"
)

func TestOnlyDroppedRequestsAreRetried(t *testing.T) {
	for name, test := range map[string]struct {
		err     error
		status  int
		body    io.Reader
		retried bool
	}{
		"closed":            {err: io.EOF, retried: true},
		"reset":             {err: &net.OpError{Op: "read", Err: errors.New("reset")}, retried: true},
		"cut":               {status: 200, body: iotest.ErrReader(io.ErrUnexpectedEOF), retried: true},
		"proxy has no node": {status: 502, body: strings.NewReader("Bad Gateway"), retried: true},
		"refused":           {err: &net.OpError{Op: "dial", Err: errors.New("refused")}},
		"alert":             {err: &net.OpError{Op: "remote error", Err: errors.New("bad certificate")}},
		"untrusted":         {err: &tls.CertificateVerificationError{Err: errors.New("unknown CA")}},
		"no TLS":            {err: http.ErrSchemeMismatch},
		"timed out":         {err: context.DeadlineExceeded},
		"other server":      {status: 404, body: strings.NewReader("Not Found")},
		"node's answer":     {status: 503, body: strings.NewReader(`{"code":"unavailable","message":"no master"}`)},
	} {
		synctest.Test(t, func(t *testing.T) {
			requests := 0
			began := time.Now()
			c := Client{BytesMax: 100, Do: func(*http.Request) (*http.Response, error) {
				requests++
				return &http.Response{StatusCode: test.status, Body: io.NopCloser(test.body)}, test.err
			}}
			err := RetryDropped(t.Context(), 5*time.Second, func() error { return c.Get(t.Context(), "node", "/", nil) })
			if err == nil || (requests > 1) != test.retried || time.Since(began) > 5*time.Second {
				t.Errorf("%s: %v after %d requests in %v", name, err, requests, time.Since(began))
			}
		})
	}
}

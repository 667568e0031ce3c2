package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/iotest"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/h2"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// arrivingBody is a body of package h2 that is not complete yet.
type arrivingBody struct{ io.ReadCloser }

func (arrivingBody) Arrived() bool { return false }

func TestLargeBodiesWaitForMemory(t *testing.T) {
	const size, limit = 64 << 10, 1 << 20
	for _, test := range []struct {
		name, contentType string
		length            int64
		foreign, streams  bool
		// read is what a handler gets before it waits; reserved is 0 if it never does.
		read, reserved int64
	}{
		{name: "declared length", length: size, read: h2.FreeBytes, reserved: size},
		{name: "gRPC", contentType: "application/grpc+proto", length: -1, read: h2.FreeBytes, reserved: size - 5},
		{name: "unknown length", length: -1, read: h2.FreeBytes, reserved: limit},
		{name: "stream of calls", contentType: "application/grpc", length: -1, streams: true, read: size},
		{name: "another HTTP/2 server", length: size, foreign: true, read: size},
	} {
		t.Run(test.name, func(t *testing.T) {
			uploads := dispatch.NewUploads(limit)
			limits := &Limits{BodyBytes: limit}
			// The request has ended, so a wait for memory fails.
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			message := append([]byte{0, 0, 0, 0xff, 0xfb}, make([]byte, size-5)...)
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/", iotest.OneByteReader(bytes.NewReader(message)))
			r.ProtoMajor, r.ContentLength = 2, test.length
			r.Header.Set("Content-Type", test.contentType)
			if !test.foreign {
				r.Body = arrivingBody{r.Body}
			}
			endpoint := httpio.Endpoint{Streams: test.streams}
			r = withBodyTimeout(httptest.NewRecorder(), r, limits, dispatch.NewEvictor(limit), endpoint)
			body := reserveBody(r, uploads, limits, endpoint)
			n, err := io.Copy(io.Discard, r.Body)
			if waited := errors.Is(err, context.Canceled); n != test.read || waited != (test.reserved > 0) {
				t.Fatalf("read %d bytes, want %d; error %v", n, test.read, err)
			}
			if body != nil && body.expected() != test.reserved {
				t.Errorf("reserved %d bytes, want %d", body.expected(), test.reserved)
			}
		})
	}
}

package httpio

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
)

const maxBytes = 3 * growBytes

func framed(message string) string {
	return string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))) + message
}

// serve returns the response, and the body that the general handler got, or nil.
func serve(call UnaryFunc, body io.Reader, headers ...string) (response *httptest.ResponseRecorder, passed []byte) {
	general := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { passed, _ = io.ReadAll(r.Body) })
	recovered := func(path string, cause any) error {
		return connect.NewError(connect.CodeUnknown, errors.New(path+" "+cause.(string)))
	}
	r := httptest.NewRequest(http.MethodPost, "/S/M", body)
	r.ProtoMajor = 2
	r.Header.Set("Content-Type", "application/grpc")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response = httptest.NewRecorder()
	UnaryHandler(call, general, UnaryOptions{MaxBytes: maxBytes, Recovered: recovered}).ServeHTTP(response, r)
	return response, passed
}

func echo(_ context.Context, request []byte, header, responseHeader http.Header) ([]byte, error) {
	responseHeader.Set("Note", header.Get("Note"))
	return request, nil
}

func TestUsualCalls(t *testing.T) {
	for _, size := range []int{0, 1, 100, growBytes, maxBytes} {
		body := framed(strings.Repeat("x", size))
		for _, arrives := range []func(io.Reader) io.Reader{iotest.HalfReader, iotest.DataErrReader} {
			w, passed := serve(echo, arrives(strings.NewReader(body)), "Note", "n", "Grpc-Accept-Encoding", "gzip")
			r := w.Result()
			r.Body.Close()
			if passed != nil || w.Body.String() != body || r.Header.Get("Note") != "n" || r.Trailer.Get("Grpc-Status") != "0" {
				t.Errorf("%d bytes: got %d bytes, %v, %v", size, w.Body.Len(), r.Header, r.Trailer)
			}
		}
	}
}

func TestOtherRequestsReachTheGeneralHandlerUnchanged(t *testing.T) {
	one := framed("message")
	for name, request := range map[string][]string{
		"gRPC-Web":       {one, "Content-Type", "application/grpc-web"},
		"JSON":           {one, "Content-Type", "application/grpc+json"},
		"gzip":           {one, "Grpc-Encoding", "gzip"},
		"no time left":   {one, "Grpc-Timeout", "0n"},
		"hours":          {one, "Grpc-Timeout", "99999999H"},
		"long timeout":   {one, "Grpc-Timeout", "123456789S"},
		"wrong timeout":  {one, "Grpc-Timeout", "-1S"},
		"no message":     {""},
		"half a prefix":  {one[:3]},
		"half a message": {one[:8]},
		"one more byte":  {one + "\x00"},
		"two messages":   {one + one},
		"flags":          {"\x01" + one[1:]},
		"too large":      {framed(strings.Repeat("x", maxBytes+1))},
	} {
		w, passed := serve(echo, strings.NewReader(request[0]), request[1:]...)
		if passed == nil || !bytes.Equal(passed, []byte(request[0])) || len(w.Header()) > 0 || w.Body.Len() > 0 {
			t.Errorf("%s: passed on %.20q, answered %v %.20q", name, passed, w.Header(), w.Body)
		}
	}
}

func TestTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for text, want := range map[string]time.Duration{
			"99999999M": 99999999 * time.Minute, "2S": 2 * time.Second, "3m": 3 * time.Millisecond, "4u": 4 * time.Microsecond, "5n": 5,
		} {
			var got time.Duration
			serve(func(ctx context.Context, _ []byte, _, _ http.Header) ([]byte, error) {
				deadline, _ := ctx.Deadline()
				got = time.Until(deadline)
				return nil, nil
			}, strings.NewReader(framed("")), "Grpc-Timeout", text)
			if got != want {
				t.Errorf("%s: got %v", text, got)
			}
		}
	})
}

func TestPanicBecomesAnError(t *testing.T) {
	w, _ := serve(func(context.Context, []byte, http.Header, http.Header) ([]byte, error) { panic("bug") }, strings.NewReader(framed("")))
	r := w.Result()
	r.Body.Close()
	if r.Trailer.Get("Grpc-Status") != "2" || r.Trailer.Get("Grpc-Message") != "/S/M bug" {
		t.Errorf("got %v", r.Trailer)
	}
}

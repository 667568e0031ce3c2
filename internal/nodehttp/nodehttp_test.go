package nodehttp

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const bytesMax = 100

// serve starts a node with a handler, and returns a client and a request for the node.
func serve(t *testing.T, handler http.HandlerFunc) (Client, Request) {
	t.Helper()
	node := httptest.NewServer(handler)
	t.Cleanup(node.Close)
	return Client{Do: node.Client().Transport.RoundTrip, BytesMax: bytesMax},
		Request{Method: http.MethodGet, Address: node.Listener.Addr().String(), Path: "/v1/x"}
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func TestJSON(t *testing.T) {
	type seen struct{ Method, URI, ContentType, Authorization, Body string }
	requests := make(chan seen, 1)
	node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- seen{r.Method, r.RequestURI, r.Header.Get("Content-Type"), r.Header.Get("Authorization"), string(body)}
		_, _ = io.WriteString(w, "7")
	}))
	defer node.Close()
	c := Client{Do: node.Client().Do, Secure: true, BytesMax: bytesMax}
	address := node.Listener.Addr().String()

	r := Request{Method: http.MethodPost, Address: address, Path: "/v1/a%2Fb?c=d", Header: map[string]string{"Authorization": "Bearer t"}}
	if err := c.JSON(t.Context(), r, []int{1}, nil); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(seen{"POST", "/v1/a%2Fb?c=d", "application/json", "Bearer t", "[1]"}, <-requests); diff != "" {
		t.Errorf("request with a body (-want +got):\n%s", diff)
	}
	if len(r.Header) != 1 {
		t.Errorf("the caller's header became %v", r.Header)
	}

	var got int
	if err := c.Get(t.Context(), address, "/v1/x", &got); err != nil || got != 7 {
		t.Fatalf("got %d, %v; want 7", got, err)
	}
	if diff := cmp.Diff(seen{Method: "GET", URI: "/v1/x"}, <-requests); diff != "" {
		t.Errorf("request without a body (-want +got):\n%s", diff)
	}
}

func TestErrorKeepsTheExplanation(t *testing.T) {
	for name, c := range map[string]struct {
		status     int
		body       string
		code, text string
	}{
		"problem":      {503, `{"code": "not_ready", "message": "the node is starting"}`, apitypes.CodeNotReady, "the node is starting"},
		"no body":      {400, "", "", "ADDRESS answered 400 Bad Request"},
		"other server": {502, "no\nupstream\n", "", `ADDRESS answered 502 Bad Gateway: "no\nupstream"`},
		"other JSON":   {404, `{"code":"x","message":1}`, "", `ADDRESS answered 404 Not Found: "{\"code\":\"x\",\"message\":1}"`},
		"redirect":     {307, "", "", "ADDRESS answered 307 Temporary Redirect"},
		"long error":   {410, strings.Repeat("x", 2*bytesMax), "", `ADDRESS answered 410 Gone: "` + strings.Repeat("x", bytesMax) + `"`},
		"long success": {200, strings.Repeat("x", bytesMax+1), apitypes.CodeInternal, "the response of ADDRESS has more than 100 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			client, r := serve(t, respond(c.status, c.body))
			_, _, err := client.Read(t.Context(), r)
			e, ok := errors.AsType[*Error](err)
			want := strings.ReplaceAll(c.text, "ADDRESS", r.Address)
			if !ok || e.StatusCode != c.status || e.Problem.Code != c.code || e.Error() != want {
				t.Errorf("got %#v; want status %d, code %q and the text %q", err, c.status, c.code, want)
			}
		})
	}
}

func TestReadAcceptsTheLimit(t *testing.T) {
	c, r := serve(t, respond(http.StatusAccepted, strings.Repeat("x", bytesMax)))
	if header, body, err := c.Read(t.Context(), r); err != nil || len(body) != bytesMax || header.Get("Content-Length") != "100" {
		t.Errorf("got %v, %d bytes, %v; want %d bytes", header, len(body), err, bytesMax)
	}
}

func TestOpenDoesNotLimitAStream(t *testing.T) {
	c, r := serve(t, respond(http.StatusOK, strings.Repeat("x", 2*bytesMax)))
	response, err := c.Open(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || len(body) != 2*bytesMax {
		t.Errorf("got %d bytes, %v; want %d", len(body), err, 2*bytesMax)
	}
}

func TestNoAnswerKeepsItsCause(t *testing.T) {
	c, r := serve(t, respond(http.StatusOK, ""))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, _, err := c.Read(ctx, r)
	if _, ok := errors.AsType[*NoAnswerError](err); !ok || !errors.Is(err, context.Canceled) {
		t.Errorf("got %#v, want a NoAnswerError with context.Canceled", err)
	}
}

// A response that breaks off must not pass for the node's verdict, nor for a node that is down.
func TestIncompleteResponse(t *testing.T) {
	for _, status := range []int{http.StatusOK, http.StatusServiceUnavailable} {
		c, r := serve(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Length", "50")
			respond(status, "{}")(w, r)
		})
		_, _, err := c.Read(t.Context(), r)
		_, answered := errors.AsType[*Error](err)
		_, silent := errors.AsType[*NoAnswerError](err)
		if answered || silent || !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("status %d: got %#v, want only io.ErrUnexpectedEOF", status, err)
		}
	}
}

func TestInvalidJSON(t *testing.T) {
	c, r := serve(t, respond(http.StatusOK, "<html>"))
	want := r.Address + ": invalid response to /v1/x: "
	if err := c.JSON(t.Context(), r, nil, new(int)); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %q and a cause", err, want)
	}
}

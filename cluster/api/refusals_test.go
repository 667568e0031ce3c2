package api_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

var rpcProtocols = map[string]connect.ClientOption{
	"gRPC": connect.WithGRPC(), "gRPC-Web": connect.WithGRPCWeb(), "Connect": connect.WithClientOptions(),
}

// edited changes each request of a client.
type edited struct {
	connect.HTTPClient
	edit func(*http.Request)
}

func (c edited) Do(r *http.Request) (*http.Response, error) {
	c.edit(r)
	return c.HTTPClient.Do(r)
}

// firstError sends one message to a method, and returns the error that comes in place of the first reply.
func firstError[In any](ctx context.Context, c *connect.Client[In, messages.Reply], in *In, streams bool) *connect.Error {
	var err error
	if streams {
		var stream *connect.ServerStreamForClient[messages.Reply]
		stream, err = c.CallServerStream(ctx, connect.NewRequest(in))
		if err == nil {
			defer stream.Close()
			stream.Receive()
			err = stream.Err()
		}
	} else {
		_, err = c.CallUnary(ctx, connect.NewRequest(in))
	}
	e, _ := errors.AsType[*connect.Error](err)
	return cmp.Or(e, connect.NewError(0, nil))
}

// Retry policies repeat RESOURCE_EXHAUSTED, and a client must assume that a command without Actor-Code ran.
func TestRefusalsOfConnectHaveACode(t *testing.T) {
	n := start(t, withShop, func(c *api.Config) { c.Limits.BodyBytes = 1 << 10 })
	setting := func(value string, names ...string) func(*http.Request) {
		return func(r *http.Request) {
			for _, name := range names {
				r.Header.Set(name, value)
			}
		}
	}
	for name, c := range map[string]struct {
		field  []byte
		edit   func(*http.Request)
		status connect.Code
		text   string
	}{
		"too large":   {bytes.Repeat([]byte("x"), 32<<10), setting(""), connect.CodeInvalidArgument, "--request-size-max"},
		"undecodable": {[]byte{0xff}, setting(""), connect.CodeInvalidArgument, ""},
		"timeout":     {nil, setting("soon", "Grpc-Timeout", "Connect-Timeout-Ms"), connect.CodeInvalidArgument, "timeout"},
		"compression": {
			nil, setting("rot13", "Grpc-Encoding", "Content-Encoding", "Connect-Content-Encoding"), connect.CodeUnimplemented, "rot13",
		},
	} {
		for protocol, option := range rpcProtocols {
			for path, streams := range map[string]bool{
				"ringmaster.ActorService/Invoke": false, "ringmaster.ActorService/Read": false, "ringmaster.ActorService/Watch": true,
				"ringmaster.batch.BatchService/Invoke": false, addItemPath[1:]: false,
			} {
				url := "http://" + n.addr + "/" + path
				client := connect.NewClient[wrapperspb.BytesValue, messages.Reply](edited{n.h2c(), c.edit}, url, option)
				e := firstError(t.Context(), client, wrapperspb.Bytes(c.field), streams)
				if e.Code() != c.status || e.Meta().Get(api.HeaderCode) != "invalid" || !strings.Contains(e.Message(), c.text) {
					t.Errorf("%s, by %s to %s: got %v with the code %q", name, protocol, path, e, e.Meta().Get(api.HeaderCode))
				}
			}
		}
	}
}

func TestStreamsSayThatMiddlewareHidesFlush(t *testing.T) {
	const advice = "Flush or Unwrap method"
	n := start(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.server.ServeHTTP(struct{ http.ResponseWriter }{w}, r)
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	defer server.Close()
	const live = "/v1/actors/counter/a/Get/live"
	for _, c := range []struct {
		path, body, accept string
		status             int
		text               string
	}{
		{live, "", "", http.StatusInternalServerError, advice},
		{live, "", "text/event-stream", http.StatusOK, advice},
		{"/v1/live", `{"calls":[{"kind":"counter","key":"a","method":"Get"}]}`, "", http.StatusInternalServerError, advice},
		{"/v1/actors/counter/a/watch", "", "", http.StatusInternalServerError, advice},
		{"/v1/actors/counter/watch", "", "", http.StatusInternalServerError, advice},
		{"/v1/actors/counter/a/Add", `{"delta":1}`, "", http.StatusOK, `"value"`},
	} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+c.path, strings.NewReader(c.body))
		if c.body != "" {
			r.Method = http.MethodPost
		}
		r.Header.Set("Accept", c.accept)
		response, err := server.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(response.Body)
		response.Body.Close()
		if err != nil || response.StatusCode != c.status || !strings.Contains(string(text), c.text) {
			t.Errorf("%s: got %d %s, %v", c.path, response.StatusCode, text, err)
		}
	}
	for protocol, option := range rpcProtocols {
		for path, streams := range map[string]bool{"Live": true, "Watch": true, "Invoke": false} {
			url := server.URL + "/ringmaster.ActorService/" + path
			client := connect.NewClient[messages.InvokeRequest, messages.Reply](n.h2c(), url, option)
			e := firstError(t.Context(), client, &messages.InvokeRequest{Kind: "counter", Key: "a", Method: "Burn"}, streams)
			if refused := strings.Contains(e.Message(), advice); refused != streams || e.Meta().Get(api.HeaderCode) == "" {
				t.Errorf("%s by %s: got %v", path, protocol, e)
			}
		}
	}
}

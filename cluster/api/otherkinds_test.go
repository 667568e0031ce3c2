package api_test

import (
	"crypto/rand"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// During an upgrade that adds a kind, nodes without it forward its calls. They cannot convert
// JSON messages, and their answer names the nodes that can.
func TestKindsOfOtherNodes(t *testing.T) {
	n := start(t)
	n.engine.elsewhere = map[string][]string{"coupon": {"n2", "n3"}}
	var passed []*messages.Call
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		passed = append(passed, c)
		done(&messages.Reply{Id: c.GetId(), Code: messages.Code_CODE_OK, Payload: []byte("done")})
		return true
	})
	c := connect.NewClient[messages.InvokeRequest, messages.InvokeResponse](n.client, "http://"+n.addr+"/ringmaster.ActorService/Invoke")
	got, err := c.CallUnary(t.Context(),
		connect.NewRequest(&messages.InvokeRequest{Kind: "coupon", Key: "a", Method: "Redeem", Payload: []byte("x")}))
	if err != nil || string(got.Msg.GetPayload()) != "done" {
		t.Errorf("Invoke: %v, %v", got, err)
	}
	l := n.link()
	l.send(&messages.Call{Id: 1, Kind: "coupon", Key: "a", Method: "Look", Query: true},
		&messages.Call{Id: 2, Kind: "coupon", Key: "a", Delete: true},
		&messages.Call{Id: 3, Kind: "cupon", Key: "a", Method: "Look"})
	replies := l.receive(3)
	for id, want := range map[uint64]messages.Code{1: messages.Code_CODE_OK, 2: messages.Code_CODE_OK, 3: messages.Code_CODE_NOT_FOUND} {
		if replies[id].GetCode() != want {
			t.Errorf("call %d over the link: %v, want %v", id, replies[id], want)
		}
	}
	if len(passed) != 3 || !slices.ContainsFunc(passed, func(c *messages.Call) bool { return c.GetMethod() == "Look" && c.GetQuery() }) {
		t.Errorf("the engine got %v", passed)
	}
	p := n.problem(n.do(http.MethodPost, "/v1/actors/coupon/a/Redeem", `{}`))
	if want := "send the request to n2 or n3"; p.Code != "not_found" || !strings.Contains(p.Message, want) {
		t.Errorf("JSON: %+v, want %q", p, want)
	}
}

// endlessStream is another node whose response never ends. The channel is closed with the response.
type endlessStream chan struct{}

func (s endlessStream) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, ContentLength: -1, Body: struct {
		io.Reader
		io.Closer
	}{rand.Reader, s}}, nil
}

func (s endlessStream) Close() error {
	close(s)
	return nil
}

// Only the other node counts a forwarded stream, and it forgets one that is not read.
func TestForwardedStreamEndsIfItsClientDoesNotRead(t *testing.T) {
	for _, path := range []string{"/v1/actors/coupon/a/Look/live", "/v1/actors/coupon/a/watch"} {
		ended := make(endlessStream)
		n := start(t, func(c *api.Config) { c.Forward, c.Limits.WriteTimeout = ended, 100*time.Millisecond })
		n.engine.elsewhere = map[string][]string{"coupon": {"n2"}}
		resp, err := http.Get("http://" + n.addr + path)
		if err != nil {
			t.Fatal(err)
		}
		select {
		case <-ended:
		case <-time.NewTimer(20 * time.Second).C:
			t.Errorf("%s is still open", path)
		}
		resp.Body.Close()
	}
}

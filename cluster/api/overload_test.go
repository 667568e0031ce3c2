package api_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	incompleteMetric = "ringmaster_memory_incomplete_requests_bytes"
	unreadMetric     = "ringmaster_memory_unread_replies_bytes"
	droppedMetric    = "ringmaster_memory_dropped_replies_total"
	linksMetric      = "ringmaster_client_links"
)

// metric returns the value of a metric without labels.
func (n *node) metric(name string) float64 {
	_, rest, _ := strings.Cut(n.do(http.MethodGet, "/metrics", "").body, "\n"+name+" ")
	line, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(line, 64)
	if err != nil {
		n.t.Fatalf("%s: %v", name, err)
	}
	return value
}

func (n *node) awaitValue(name string, want float64) {
	n.t.Helper()
	n.await(fmt.Sprint(name, " ", want), func() bool { return n.metric(name) == want })
}

func TestSilentConnectionsMakeRoomForNewOnes(t *testing.T) {
	t.Parallel()
	const clients, kept = 6, 2
	n := startWithUsers(t, api.Limits{RequestBytes: 2 * (kept + 1) * 24 << 10, HeaderTimeout: time.Hour})
	closed := make(chan struct{}, clients)
	for range clients {
		conn, err := net.Dial("tcp", n.addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		go func() {
			io.Copy(io.Discard, conn)
			closed <- struct{}{}
		}()
	}
	if got := n.do(http.MethodGet, "/healthz", ""); got.status != http.StatusOK {
		t.Errorf("a new client got %+v", got)
	}
	n.await("the silent connections to close", func() bool { return len(closed) == clients-kept })
}

func TestStalledRequestsMakeRoomForOthers(t *testing.T) {
	t.Parallel()
	const limit, requests, evicted = 1 << 20, 40, 8 // each counts for more than 32 KiB
	for _, test := range []struct {
		name, path, contentType, start string
		h2                             bool
	}{
		{"HTTP/1.1", writePath, "application/json", `{"value":"`, false},
		{"HTTP/2", writePath, "application/json", `{"value":"`, true},
		{"large", writePath, "application/json", `{"value":"` + strings.Repeat("x", 20<<10), true},
		{"Connect", "/ringmaster.ActorService/Invoke", "application/json", "{", false},
		{"gRPC", "/ringmaster.ActorService/Invoke", "application/grpc", "\x00\x00\x00\x10\x00", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			n := start(t, func(c *api.Config) {
				c.Limits = api.Limits{RequestBytes: limit, CallBytes: limit, BodyTimeout: time.Hour}
			})
			client := n.client
			if test.h2 {
				client = n.h2c()
			}
			refusals := make(chan string, requests)
			var bodies []io.Closer
			for range requests {
				rest, sender := io.Pipe()
				defer sender.Close()
				bodies = append(bodies, rest)
				go func() {
					body := struct {
						io.Reader
						io.Closer
					}{io.MultiReader(strings.NewReader(test.start), rest), rest}
					if response, err := client.Post("http://"+n.addr+test.path, test.contentType, body); err == nil {
						refusals <- fmt.Sprint(response.StatusCode, " ", response.Header.Get("Grpc-Status"))
						response.Body.Close()
					}
				}()
			}
			want := "429 "
			if test.name == "gRPC" {
				want = fmt.Sprint("200 ", int(connect.CodeResourceExhausted))
			}
			for range evicted {
				if got := <-refusals; got != want {
					t.Errorf("a stalled request got %q, want %q", got, want)
				}
			}
			if got := n.metric(incompleteMetric); got > limit {
				t.Errorf("incomplete requests take %v bytes", got)
			}
			n.await("a healthy call", func() bool { return n.do(http.MethodPost, writePath, "{}").status == http.StatusOK })
			for _, body := range bodies {
				body.Close()
			}
			n.awaitValue(incompleteMetric, 0)
		})
	}
}

func TestStalledUploadsThatWaitForMemoryAreEvicted(t *testing.T) {
	n := startWithUsers(t, api.Limits{RequestBytes: 256 << 10, CallBytes: 1 << 20, BodyTimeout: time.Hour})
	const requests, kept = 40, 5
	statuses := make(chan string, requests)
	for range requests { // one is read at a time
		conn := n.begin("backend", writePath, strings.Repeat(" ", 16<<10), 1<<20)
		go func() {
			line, _ := bufio.NewReader(conn).ReadString('\n')
			statuses <- line
		}()
	}
	for range requests - kept {
		if got := <-statuses; !strings.Contains(got, " 429 ") {
			t.Errorf("got %q", got)
		}
	}
}

func TestRequestLargerThanTheLimitArrives(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.RequestBytes = 256 << 10 })
	if got := n.do(http.MethodPost, writePath, `{"value":"`+strings.Repeat("x", 900_000)+`"}`); got.status != http.StatusOK {
		t.Errorf("got %d %s", got.status, got.body)
	}
	n.awaitValue(incompleteMetric, 0)
}

func TestRequestsThatWaitForRepliesAreLimited(t *testing.T) {
	const handlers = 16
	n := startWithUsers(t, api.Limits{RequestBytes: handlers * 16 << 10})
	held := make(chan func(*messages.Reply), handlers+1)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetKey() == "a" {
			held <- done
		}
		return c.GetKey() == "a"
	})
	var waiting []net.Conn
	for i := range handlers {
		waiting = append(waiting, n.begin("backend", writePath, "{}", 2))
		n.await("the call", func() bool { return len(held) > i })
	}
	if got := n.as("backend", http.MethodPost, writePath, "{}"); got.status != http.StatusTooManyRequests || len(held) > handlers {
		t.Errorf("a further call got %d %s", got.status, got.body)
	}
	if got := n.as("backend", http.MethodGet, "/v1/actors/register/a", ""); got.status != http.StatusTooManyRequests {
		t.Errorf("a read of the state got %d %s", got.status, got.body)
	}
	served := 0
	for i := range 10 { // one key in 256 shares the lane of the slow actor
		if n.as("backend", http.MethodPost, fmt.Sprintf("/v1/actors/register/%d/Write", i), "{}").status == http.StatusOK {
			served++
		}
	}
	if served < 5 {
		t.Errorf("%d of 10 calls to other actors were served", served)
	}
	n.engine.setHold(nil)
	for range handlers {
		(<-held)(&messages.Reply{Code: messages.Code_CODE_OK})
	}
	bufio.NewReader(waiting[0]).ReadString('\n')
	if got := n.as("backend", http.MethodPost, writePath, "{}"); got.status != http.StatusOK {
		t.Errorf("afterwards: %d %s", got.status, got.body)
	}
}

// replyWith answers each call with a payload of a size.
func (n *node) replyWith(size int) {
	payload := make([]byte, size)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		done(&messages.Reply{Id: c.GetId(), Code: messages.Code_CODE_OK, Payload: payload})
		return true
	})
}

func (l *testLink) sendAdds(count int) {
	var calls []*messages.Call
	for id := range uint64(count) {
		calls = append(calls, addCall(id+1, id+1))
	}
	l.send(calls...)
}

func TestStalledLinksCloseWhileMemoryIsShort(t *testing.T) {
	t.Parallel()
	const replies = 6000 // within the limit of one link, and more than its socket can buffer
	n := start(t, func(c *api.Config) { c.Limits.CallBytes = 1 << 20 })
	n.replyWith(4 << 10)
	n.link().sendAdds(replies)
	n.awaitValue(droppedMetric, 1)
	n.awaitValue(linksMetric, 0)
	healthy := n.link()
	healthy.sendAdds(replies / 4)
	healthy.receive(replies / 4)
	n.awaitValue(unreadMetric, 0)
}

func TestBurstOfRepliesToStalledLinksIsLimited(t *testing.T) {
	t.Parallel()
	// Each link gets 24 MiB, and all together may have 32.
	const links, calls, replyBytes = 6, 8, 3 << 20
	n := start(t, func(c *api.Config) { c.Limits.CallBytes = 2 << 20 })
	held := make(chan func(), links*calls)
	payload := make([]byte, replyBytes)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		held <- func() { done(&messages.Reply{Id: c.GetId(), Code: messages.Code_CODE_OK, Payload: payload}) }
		return true
	})
	for i := range links {
		n.link().sendAdds(calls)
		n.await("the calls", func() bool { return len(held) == (i+1)*calls })
	}
	for range links * calls {
		(<-held)()
	}
	n.awaitValue(linksMetric, 0)
	n.awaitValue(unreadMetric, 0)
	if late := n.metric(droppedMetric); late > links/2 {
		t.Errorf("%v links kept their replies until they counted as stalled", late)
	}
}

func TestHealthWatchesFitTheHeap(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.LiveQueryHeap = 2 * 96 << 10 })
	health := grpchealth.NewClient(n.client, "http://"+n.addr, connect.WithGRPCWeb())
	for i := range 3 {
		got := <-health.Watch(t.Context(), &grpchealth.CheckRequest{})
		if refused := connect.CodeOf(got.Err) == connect.CodeResourceExhausted; refused != (i == 2) {
			t.Errorf("watch %d got %+v", i, got)
		}
	}
}

func TestStalledFramesMakeRoomForOthers(t *testing.T) {
	const links, kept, frameBytes = 8, 4, 256 << 10
	n := start(t, func(c *api.Config) { c.Limits = api.Limits{RequestBytes: kept * frameBytes, LinkIdle: time.Hour} })
	frame, at := wire.BeginFrame(nil)
	frame = append(frame, make([]byte, frameBytes)...)
	wire.EndFrame(frame, at)
	var stalled []*testLink
	for i := range links {
		stalled = append(stalled, n.link())
		stalled[i].write(frame[:100])
	}
	n.awaitValue(linksMetric, kept)
	n.replyWith(0)
	healthy := n.link()
	call := addCall(1, 1)
	call.Payload = make([]byte, frameBytes/2)
	healthy.send(call)
	if got := healthy.receive(1)[1]; got.GetCode() != messages.Code_CODE_OK {
		t.Errorf("a large call got %v", got)
	}
	for _, l := range stalled {
		l.conn.Close()
	}
	n.awaitValue(incompleteMetric, 0)
}

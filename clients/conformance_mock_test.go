package clients_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// response is the answer to one attempt.
type response struct {
	Status    int
	Code      string
	Committed bool
	// Body replaces the page of a proxy.
	Body string
	// Fate is the command's state for a client that asks after this response. Without it, the question fails.
	Fate string
	// Break closes the connection "before" or "within" the response.
	Break string
	// Wait is the pause that the response asks for. With Date, it names the end of the pause, by a wrong clock.
	Wait time.Duration
	Date bool
}

func (r response) linkCode() messages.Code {
	return messages.Code(messages.Code_value["CODE_"+strings.ToUpper(r.Code)])
}

func (r response) needsHTTP() bool { return r.Break == "" && r.linkCode() == 0 }

func (r response) write(w http.ResponseWriter) {
	if r.Break == "within" {
		w.Header().Set("Content-Length", "99")
		io.WriteString(w, "{}")
		http.NewResponseController(w).Flush()
	}
	if r.Break != "" {
		panic(http.ErrAbortHandler)
	}
	if r.Date {
		now := time.Now().UTC().Add(-time.Hour)
		w.Header().Set("Date", now.Format(http.TimeFormat))
		w.Header().Set("Retry-After", now.Add(r.Wait).Format(http.TimeFormat))
	} else if r.Wait > 0 {
		w.Header().Set("Retry-After", fmt.Sprint(r.Wait.Seconds()))
	}
	if r.Code != "" {
		w.Header().Set(apitypes.HeaderPartition, "1")
	}
	w.WriteHeader(r.Status)
	switch r.Code {
	case "":
		io.WriteString(w, cmp.Or(r.Body, "<html>"))
	case "ok":
		io.WriteString(w, "{}")
	default:
		json.NewEncoder(w).Encode(r.problem())
	}
}

func (r response) problem() *apitypes.Problem {
	return &apitypes.Problem{
		Code: r.Code, Message: "no", Explain: "RM-0000", Committed: r.Committed, RetryAfterMillis: r.Wait.Milliseconds(),
	}
}

// mock is a node that gives prepared responses to the attempts of a command, over HTTP, a socket or a link.
type mock struct {
	*httptest.Server
	responses     []response
	acceptsSocket atomic.Bool

	mu sync.Mutex
	// keys and times have the request ID and the arrival of each attempt.
	keys  []string
	times []time.Time
}

func newMock(t *testing.T, responses []response) *mock {
	m := &mock{responses: responses}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	return m
}

func (m *mock) next(key string) response {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.keys = append(m.keys, key)
	m.times = append(m.times, time.Now())
	return m.responses[min(len(m.keys), len(m.responses))-1]
}

// checkAttempts returns the request ID that all attempts must share.
func (m *mock) checkAttempts(t *testing.T) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.keys) != len(m.responses) || m.keys[0] == "" {
		t.Fatalf("got the attempts %q, want %d", m.keys, len(m.responses))
	}
	for i, key := range m.keys[1:] {
		if pause := m.times[i+1].Sub(m.times[i]); key != m.keys[0] || pause < m.responses[i].Wait {
			t.Errorf("attempt %d of %q came after %v, want one ID and at least %v", i+2, m.keys, pause, m.responses[i].Wait)
		}
	}
	return m.keys[0]
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	io.Copy(io.Discard, r.Body)
	for _, name := range []string{"Allow-Origin", "Allow-Headers", "Expose-Headers"} {
		w.Header().Set("Access-Control-"+name, "*")
	}
	switch {
	case r.URL.Path == wire.LinkPath:
		m.serveLink(w)
	case r.URL.Path == apitypes.SocketPath:
		m.serveSocket(w, r)
	case r.Method == http.MethodOptions || strings.HasSuffix(r.URL.Path, "/Get"):
		response{Status: http.StatusOK, Code: "ok"}.write(w)
	case strings.HasPrefix(r.URL.Path, "/v1/outcome/"):
		m.serveOutcome(w)
	default:
		m.next(r.Header.Get(apitypes.HeaderIdempotencyKey)).write(w)
	}
}

func (m *mock) serveOutcome(w http.ResponseWriter) {
	if fate := m.responses[len(m.responses)-1].Fate; fate != "" {
		fmt.Fprintf(w, `{"state": %q}`, fate)
		return
	}
	response{Status: http.StatusServiceUnavailable, Code: "unavailable"}.write(w)
}

func (m *mock) serveLink(w http.ResponseWriter) {
	conn, in, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()
	io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\n\r\n")
	conn.Write(frameOf(&messages.ReplyBatch{Route: &messages.Route{NodeId: "mock", PartitionCount: 1, Masters: []string{"mock", "mock"}}}))
	frames := wire.NewFrameReader(in, 1<<20)
	for {
		calls, replies := &messages.CallBatch{}, &messages.ReplyBatch{}
		if body, err := frames.Next(); err != nil || proto.Unmarshal(body, calls) != nil {
			return
		}
		for _, c := range calls.GetCalls() {
			r := m.next(c.GetRequest().String())
			replies.Replies = append(replies.Replies, &messages.Reply{
				Id: c.GetId(), Code: r.linkCode(), Replayed: r.Committed, ReplyDropped: r.Committed,
				RetryAfterMs: uint32(r.Wait.Milliseconds()),
			})
			if r.Break == "within" {
				frame := frameOf(replies)
				conn.Write(frame[:len(frame)-1])
			}
			if r.Break != "" {
				return
			}
		}
		conn.Write(frameOf(replies))
	}
}

func frameOf(batch *messages.ReplyBatch) []byte {
	frame, at := wire.BeginFrame(nil)
	frame, _ = proto.MarshalOptions{}.MarshalAppend(frame, batch)
	wire.EndFrame(frame, at)
	return frame
}

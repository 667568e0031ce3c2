package api_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// relayPrefix addresses a request to the node of [start].
const relayPrefix = apitypes.NodesPath + "01NODE"

// tunnelTo leads to the node at an address.
type tunnelTo string

func (addr tunnelTo) Open(ctx context.Context, _ string) (net.Conn, string, error) {
	conn, err := addr.dial(ctx, "tcp", "")
	return conn, "n1", err
}

func (addr tunnelTo) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, string(addr))
}

// startEntry starts a node without kinds, which forwards requests over a transport, and relays them to a target.
func startEntry(target *node, forward *http.Transport, change ...func(*api.Config)) *node {
	e := newEngine()
	e.elsewhere = map[string][]string{"counter": {"n1"}, "register": {"n1"}}
	route := proto.CloneOf(e.Route())
	route.NodeId = "02ENTRY"
	e.route.Store(route)
	forward.DialContext = tunnelTo(target.addr).dial
	tunnels := tunnelTo(target.addr)
	return start(target.t, append(change, func(c *api.Config) { c.Engine, c.Forward, c.Tunnels = e, forward, tunnels })...)
}

// waysTo returns the base URLs of all indirect ways to a node.
func waysTo(target *node) map[string]string {
	entry := startEntry(target, &http.Transport{})
	h2, _ := target.h2c().Transport.(*http.Transport)
	return map[string]string{
		"relayed":                  "http://" + entry.addr + relayPrefix,
		"forwarded":                "http://" + entry.addr,
		"forwarded over HTTP/2":    "http://" + startEntry(target, h2).addr,
		"forwarded, no keep-alive": "http://" + startEntry(target, &http.Transport{DisableKeepAlives: true}).addr,
	}
}

type oddRequest struct {
	name, method, target, body string
	headers                    []string
	status                     int
	// chunked hides the length of the body. only limits the request to one version of HTTP.
	chunked bool
	only    int
}

// answerOf returns all parts of a response that don't change from one request to the next.
func (o oddRequest) answerOf(t *testing.T, client *http.Client, base string) string {
	t.Helper()
	var body io.Reader = strings.NewReader(o.body)
	if o.chunked {
		body = io.MultiReader(body)
	}
	path, query, _ := strings.Cut(o.target, "?")
	r, err := http.NewRequestWithContext(t.Context(), o.method, base+path, body)
	if err != nil {
		t.Fatal(err)
	}
	r.URL.RawQuery = query
	for i := 0; i < len(o.headers); i += 2 {
		r.Header.Add(o.headers[i], o.headers[i+1])
	}
	response, err := client.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	for _, name := range []string{"Date", apitypes.HeaderIndex, apitypes.HeaderDelivery} {
		response.Header.Del(name)
	}
	var header strings.Builder
	response.Header.Write(&header)
	return fmt.Sprintf("%d %v\n%s\n%s", response.StatusCode, err, &header, text)
}

func oddRequests() []oddRequest {
	const list, get = "/v1/actors/counter?", "/v1/actors/counter/ann/Get"
	long := strings.Repeat("a", 60<<10)
	large := strings.Repeat(" ", 3<<20) + "{}"
	// A filter that arrives is refused for the prefix beside it.
	longFilter := url.QueryEscape("value = " + strings.Repeat("я", index.FilterBytesMax/2-10))
	return []oddRequest{
		{name: "filter", method: "GET", target: list + "prefix=a&count=true", status: 200},
		{name: "escaped filter", method: "GET", target: list + "prefix=50%25&states", status: 200},
		{name: "bad escape", method: "GET", target: list + "prefix=50%&count=true", status: 400},
		{name: "semicolon", method: "GET", target: list + "prefix=a;&count=true", status: 400},
		{name: "semicolon as separator", method: "GET", target: list + "count=true;prefix=a", status: 400},
		{name: "bad name", method: "GET", target: list + "pre%fix=a", status: 400},
		{name: "too many parameters", method: "GET", target: list + strings.Repeat("&", 20_000) + "prefix=a", status: 400},
		{name: "parameter twice", method: "GET", target: list + "prefix=a&prefix=b", status: 400},
		{name: "space", method: "GET", target: list + "prefix=a b", status: 200, only: 2},
		{name: "unescaped letters", method: "GET", target: list + "prefix=я", status: 200},
		{name: "long filter", method: "GET", target: list + "prefix=a&where=" + longFilter, status: 400},
		{name: "bad bucket", method: "GET", target: "/v1/actors/counter/ann?bucket=a%", status: 400},
		{name: "bad condition", method: "POST", target: get + "?until=value>1%", body: "{}", status: 400},
		{name: "condition after semicolon", method: "POST", target: get + "?a=b;until=value>1", body: "{}", status: 400},
		{name: "deletion with bad parameter", method: "DELETE", target: "/v1/actors/counter/ann?if=%", status: 400},
		{name: "slash in key", method: "GET", target: "/v1/actors/counter/a%2Fb", status: 200},
		{name: "percent in key", method: "GET", target: "/v1/actors/counter/50%25off", status: 200},
		{name: "dots as key", method: "POST", target: "/v1/actors/counter/../Get", body: "{}", status: 200},
		{name: "escaped watch", method: "GET", target: "/v1/actors/counter/%77atch", status: 404},
		{name: "escaped kind", method: "GET", target: "/v1/actors/c%6Funter/ann", status: 200},
		{name: "empty key", method: "POST", target: "/v1/actors/counter//Get", body: "{}", status: 400},
		{name: "head", method: "HEAD", target: "/v1/actors/counter/ann", status: 200},
		{name: "other method", method: "PUT", target: get, body: "{}", status: 405},
		{
			name: "outcome", status: 404,
			method: "POST", target: "/v1/outcome/counter/a?method=Ad", headers: []string{"Idempotency-Key", "k"},
		},
		{name: "large reply", method: "POST", target: "/v1/actors/register/r/Read", body: "{}", status: 200},
		{name: "large body", method: "POST", target: get, body: large[len(large)-1<<20:], status: 200},
		{name: "chunked body", method: "POST", target: get, body: "{}", chunked: true, status: 200},
		{name: "oversized body", method: "POST", target: get, body: large, status: 413},
		{name: "oversized chunked body", method: "POST", target: get, body: large, chunked: true, status: 413},
		{name: "oversized body for no method", method: "POST", target: get + "x", body: large, status: 404},
		{name: "expectation", method: "POST", target: get, body: "{}", headers: []string{"Expect", "100-continue"}, status: 200},
		{name: "other encoding", method: "POST", target: get, body: "{}", headers: []string{"Content-Encoding", "br"}, status: 415},
		{name: "bad header", method: "POST", target: get, body: "{}", headers: []string{apitypes.HeaderRead, "x"}, status: 400},
		{name: "long header", method: "POST", target: get, body: "{}", headers: []string{"Cookie", long}, status: 200},
		{
			name: "offer of HTTP/2", method: "POST", target: get, body: "{}", only: 1, status: 200,
			headers: []string{"Connection", "Upgrade, HTTP2-Settings", "Upgrade", "h2c", "HTTP2-Settings", ""},
		},
		{
			name: "header named in Connection", method: "POST", target: get, body: "{}", only: 1, status: 400,
			headers: []string{"Connection", apitypes.HeaderRead, apitypes.HeaderRead, "x"},
		},
	}
}

func TestAnswerDoesNotDependOnTheNode(t *testing.T) {
	n := start(t)
	for _, key := range []string{"ann", "bob", "50%25off", "a%2Fb"} {
		n.do(http.MethodPost, "/v1/actors/counter/"+key+"/Add", `{"delta":1}`)
	}
	n.do(http.MethodPost, "/v1/actors/register/r/Write", `{"value":"`+strings.Repeat("x", 200_000)+`"}`)
	ways := waysTo(n)
	for version, client := range map[int]*http.Client{1: n.client, 2: n.h2c()} {
		for _, o := range oddRequests() {
			if o.only != 0 && o.only != version {
				continue
			}
			want := o.answerOf(t, client, "http://"+n.addr)
			if !strings.HasPrefix(want, fmt.Sprint(o.status, " <nil>")) {
				t.Errorf("%s, direct, HTTP/%d: want status %d, got %.600s", o.name, version, o.status, want)
			}
			for way, base := range ways {
				if diff := cmp.Diff(want, o.answerOf(t, client, base)); diff != "" {
					t.Errorf("%s, %s, HTTP/%d (-direct +indirect):\n%.2000s", o.name, way, version, diff)
				}
			}
		}
	}
}

// sendWhole writes a whole request before it reads the response, as many clients and proxies do.
func sendWhole(t *testing.T, base, headers, body string) (status int, text string) {
	t.Helper()
	u, _ := url.Parse(base)
	conn, err := net.Dial("tcp", u.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	request := "POST " + u.Path + "/v1/actors/counter/ann/Add HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n\r\n" + body
	if _, err := io.WriteString(conn, request); err != nil {
		return 0, err.Error()
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	all, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(all)
}

func TestClientThatIsStillSendingGetsItsAnswer(t *testing.T) {
	n := start(t)
	ways := waysTo(n)
	ways["direct"] = "http://" + n.addr
	body := strings.Repeat(" ", 12<<20) // more than the buffers of a socket
	for way, base := range ways {
		if status, text := sendWhole(t, base, fmt.Sprint("Connection: close\r\nContent-Length: ", len(body)), body); status != 413 {
			t.Errorf("%s: %d %s", way, status, text)
		}
	}
}

func TestBrokenBodyIsTheFaultOfItsClient(t *testing.T) {
	n := start(t)
	const headers, body = "Transfer-Encoding: chunked", "1\r\n{\r\nno size\r\n"
	_, want := sendWhole(t, "http://"+n.addr, headers, body)
	for way, base := range waysTo(n) {
		if status, text := sendWhole(t, base, headers, body); status != 400 || text != want {
			t.Errorf("%s: %d %s, want 400 %s", way, status, text, want)
		}
	}
	entry := startEntry(n, &http.Transport{}, func(c *api.Config) { c.Limits.BodyTimeout = 20 * time.Millisecond })
	for _, base := range []string{"http://" + entry.addr, "http://" + entry.addr + relayPrefix} {
		if status, text := sendWhole(t, base, "Content-Length: 2", "{"); status != 400 || !strings.Contains(text, "did not arrive") {
			t.Errorf("stalled body to %s: %d %s", base, status, text)
		}
	}
}

// lateReader is a transport that reads early bytes of a request before its response begins. The response has its second part only
// if the request can then be read to its end.
type lateReader struct {
	early int64
	begun chan struct{}
}

func (l lateReader) RoundTrip(r *http.Request) (*http.Response, error) {
	io.CopyN(io.Discard, r.Body, l.early)
	body, to := io.Pipe()
	go func() {
		io.WriteString(to, "[")
		<-l.begun
		rest, err := io.ReadAll(r.Body)
		io.WriteString(to, string(rest)+"]")
		to.CloseWithError(err)
	}()
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, ContentLength: -1, Body: body}, nil
}

// onlyFlusher hides the other methods of a ResponseWriter, as middleware does.
type onlyFlusher struct {
	http.ResponseWriter
	http.Flusher
}

func TestForwardedReplyIsWhole(t *testing.T) {
	for name, test := range map[string]struct {
		early   int64
		mounted bool
		want    string
	}{
		"before the body":   {want: "[{}]"},
		"after the body":    {early: 2, want: "[]"},
		"behind middleware": {early: 2, mounted: true, want: "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			other := lateReader{test.early, make(chan struct{})}
			n := start(t, func(c *api.Config) { c.Forward = other })
			n.engine.elsewhere = map[string][]string{"coupon": {"n2"}}
			base := "http://" + n.addr
			if test.mounted {
				mounted := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					n.server.ServeHTTP(onlyFlusher{w, w.(http.Flusher)}, r)
				}))
				defer mounted.Close()
				base = mounted.URL
			}
			response, err := n.client.Post(base+"/v1/actors/coupon/a/Look", "application/json", strings.NewReader("{}"))
			close(other.begun)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if text, err := io.ReadAll(response.Body); string(text) != test.want || err != nil {
				t.Errorf("got %q, %v; want %q", text, err, test.want)
			}
		})
	}
}

func TestOversizedRequestKeepsItsHTTP2Connection(t *testing.T) {
	n := start(t)
	client := n.h2c()
	connections := map[net.Conn]bool{}
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) { connections[c.Conn] = true }}
	ctx := httptrace.WithClientTrace(t.Context(), trace)
	for range 3 {
		body := strings.NewReader(strings.Repeat(" ", 2<<20))
		r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+n.addr+"/v1/actors/counter/a/Add", body)
		response, err := client.Do(r)
		if err != nil || response.StatusCode != http.StatusRequestEntityTooLarge {
			t.Fatal(response, err)
		}
		response.Body.Close()
	}
	if len(connections) != 1 {
		t.Errorf("the requests took %d connections", len(connections))
	}
}

package cluster

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// A sign shows its text. "hello" greets all callers but ann by name, and "closed" is a rejection.
var (
	signSet  = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.BoolValue]("sign", "Set")
	signShow = actors.NewQuery[*wrapperspb.BoolValue, *wrapperspb.StringValue]("sign", "Show")
)

func signBehavior(evaluations *atomic.Int64) *actors.Behavior {
	return actors.Define("sign",
		actors.On(signSet, func(tx *actors.Tx[*wrapperspb.StringValue], m *wrapperspb.StringValue) (*wrapperspb.BoolValue, error) {
			tx.State.Value = m.GetValue()
			return wrapperspb.Bool(true), nil
		}),
		actors.Read(signShow, func(v actors.View[*wrapperspb.StringValue], _ *wrapperspb.BoolValue) (*wrapperspb.StringValue, error) {
			evaluations.Add(1)
			switch text := v.State.GetValue(); {
			case text == "closed":
				return nil, actors.Reject("closed", "come back later")
			case text != "hello":
				return v.State, nil
			case v.Caller().Name == "ann":
				return wrapperspb.String(""), nil
			}
			return wrapperspb.String("hello " + v.Caller().Name), nil
		}))
}

func setSign(t *testing.T, n *Node, text string) {
	t.Helper()
	if _, err := signSet.Call(within(t, patience), n.Client(), "a", wrapperspb.String(text)); err != nil {
		t.Fatal(err)
	}
}

// liveEvents returns the data of a stream's events, one for each call, and "" at its end.
func liveEvents(t *testing.T, c *http.Client, url string) (next func() string) {
	t.Helper()
	request, err := http.NewRequestWithContext(within(t, 4*patience), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := c.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		t.Fatalf("%s: %d %s", url, response.StatusCode, text)
	}
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	return func() string {
		for lines.Scan() {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				return data
			}
		}
		return ""
	}
}

// linkEvents is like liveEvents for a sign, over the link of a Go client.
func linkEvents(t *testing.T, c *client.Client) (next func() string) {
	pull, stop := iter.Pull2(signShow.Live(within(t, 4*patience), c, "a", wrapperspb.Bool(false)))
	t.Cleanup(stop)
	return func() string {
		reply, err, _ := pull()
		if err != nil {
			return err.Error()
		}
		return strconv.Quote(reply.GetValue())
	}
}

func dialLive(t *testing.T, address string, options ...client.Option) *client.Client {
	t.Helper()
	c, err := client.Dial(t.Context(), []string{address}, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func plainHTTP(t *testing.T) *http.Client {
	c := &http.Client{Transport: &http.Transport{DialContext: sched.Dial}}
	t.Cleanup(c.CloseIdleConnections)
	return c
}

func expectLive(t *testing.T, want string, streams ...func() string) {
	t.Helper()
	for i, next := range streams {
		if got := next(); !strings.Contains(got, want) {
			t.Fatalf("stream %d: got %.100q, want %.100q", i, got, want)
		}
	}
}

func TestFollowersShareEvaluationsAndSkipValues(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testFollowersShareEvaluationsAndSkipValues)
}

func testFollowersShareEvaluationsAndSkipValues(t *testing.T) {
	var evaluations atomic.Int64
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{signBehavior(&evaluations)}
	cfg.APILimits.WriteTimeout = time.Hour // the slow client reads nothing during all changes
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	url := "http://" + n.Addr() + "/v1/actors/sign/a/Show/live"
	web := plainHTTP(t)
	link := dialLive(t, n.Addr())
	var streams []func() string
	for range 20 {
		streams = append(streams, liveEvents(t, web, url), linkEvents(t, link))
	}
	expectLive(t, `""`, streams...)
	before := evaluations.Load()
	setSign(t, n, "closed")
	expectLive(t, "come back later", streams...)
	setSign(t, n, "open")
	expectLive(t, `"open"`, streams...)
	if got := evaluations.Load() - before; got >= 20 {
		t.Errorf("two changes for %d followers took %d evaluations", len(streams), got)
	}

	// One client reads while the buffers of another overflow.
	const changes = 200
	for i := range changes {
		setSign(t, n, fmt.Sprintf("%d:%0200000d", i, 0))
		expectLive(t, fmt.Sprintf(`"%d:`, i), streams[0])
	}
	received := 0
	for got := ""; !strings.HasPrefix(got, fmt.Sprintf(`"%d:`, changes-1)); received++ {
		got = streams[2]()
		if got == "" {
			t.Fatal("the stream of the slow client ended")
		}
	}
	if received == changes {
		t.Error("the slow client skipped nothing")
	}
}

// The shared poll runs as ann, whose reply stays the same when the handler begins to read callers.
func TestLiveRepliesStayWithTheirCallers(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLiveRepliesStayWithTheirCallers)
}

func testLiveRepliesStayWithTheirCallers(t *testing.T) {
	a := newAuthority(t)
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{signBehavior(new(atomic.Int64))}
	cfg.APITLS = a.node("n1")
	cfg.PeerTLS = a.node("n1")
	cfg.AccessFile = filepath.Join(t.TempDir(), "access.yaml")
	cfg.Name, cfg.APITLS.ClientCAs = "n1", cfg.APITLS.RootCAs
	if err := access.Create(cfg.AccessFile); err != nil {
		t.Fatal(err)
	}
	secrets := map[string]string{}
	for _, name := range []string{"ann", "bob", "eve"} {
		secret, hash := access.NewToken()
		if err := access.PutToken(cfg.AccessFile,
			access.Token{Name: name, Hash: hash, Roles: access.RoleList{access.RoleCaller}}); err != nil {
			t.Fatal(err)
		}
		secrets[name] = secret
	}
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	secure := &tls.Config{RootCAs: cfg.APITLS.RootCAs}
	follow := func(name string, http2 bool) func() string {
		transport := &http.Transport{DialContext: sched.Dial, TLSClientConfig: secure.Clone(), ForceAttemptHTTP2: http2}
		t.Cleanup(transport.CloseIdleConnections)
		return liveEvents(t, access.Client(transport, secrets[name]), "https://"+n.Addr()+"/v1/actors/sign/a/Show/live")
	}
	ann := follow("ann", false)
	bob := follow("bob", false)
	bobAgain := follow("bob", true)
	eve := linkEvents(t, dialLive(t, n.Addr(), client.WithTLS(secure.Clone()), client.WithToken(secrets["eve"])))
	expectLive(t, `""`, ann, bob, bobAgain, eve)
	for range 3 {
		setSign(t, n, "hello")
		expectLive(t, `"hello bob"`, bob, bobAgain)
		expectLive(t, `"hello eve"`, eve, follow("eve", false))
		setSign(t, n, "bye")
		expectLive(t, `"bye"`, ann, bob, bobAgain, eve)
		setSign(t, n, "")
		expectLive(t, `""`, ann, bob, bobAgain, eve)
	}
}

// followCart reads a cart with grpc-go until it has some tea, at the next node when one fails.
func followCart(ctx context.Context, addresses []string, tea int32) error {
	var newest int32
	for i := 0; ; i++ {
		conn, err := dialGRPC(addresses[i%len(addresses)])
		if err != nil {
			return err
		}
		stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, "/shop.CartService/LiveCart")
		if err == nil {
			_ = stream.SendMsg(&shoppb.GetCartRequest{Customer: "c"}) // RecvMsg has the error
		}
		for err == nil && newest < tea {
			var cart shoppb.Cart
			err = stream.RecvMsg(&cart)
			if err == nil && cart.GetItems()["tea"] < newest {
				err = fmt.Errorf("%v came after %d", &cart, newest)
			}
			newest = max(newest, cart.GetItems()["tea"])
		}
		conn.Close()
		if status.Code(err) != codes.Unavailable {
			return err
		}
	}
}

func TestLiveQueriesAndWaitsSurviveFailovers(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLiveQueriesAndWaitsSurviveFailovers)
}

func testLiveQueriesAndWaitsSurviveFailovers(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, shop.Cart(), shop.Product())
	l := startLocal(t, 3, cfg)
	const rounds = 90
	ctx := within(t, 4*patience)
	web := plainHTTP(t)
	carts := shoppb.NewCartActorClient(l.Node("n1").Client())
	var followers sync.WaitGroup
	defer followers.Wait()
	for _, addresses := range [][]string{l.Addrs()[:1], l.Addrs()[1:]} {
		followers.Go(func() {
			if err := followCart(ctx, addresses, rounds); err != nil {
				t.Errorf("gRPC at %v: %v", addresses, err)
			}
		})
	}
	// Each actor has its master at some node, so some of these lose theirs.
	var streams []func() string
	for key := range 12 {
		streams = append(streams, liveEvents(t, web, fmt.Sprintf("http://%s/v1/actors/counter/k%d/Get/live", l.Addrs()[0], key)))
	}
	expectLive(t, `"0"`, streams...)
	for round := range rounds {
		key := fmt.Sprintf("k%d", round%len(streams))
		value := round/len(streams) + 1
		waited := make(chan error, 1)
		go func() { waited <- waitOverHTTP(ctx, web, l.Addrs()[0], key, value) }()
		var err error
		switch round {
		case 20:
			err = l.Kill("n2")
		case 40:
			err = errors.Join(l.Restart(ctx, "n2"), l.Ready(ctx))
		case 70:
			err = l.Stop(ctx, "n3")
		}
		if err != nil {
			t.Fatal(err)
		}
		eventually(t, l.Node("n1"), key, "Add", `{"delta":1}`, "add-"+strconv.Itoa(round))
		if err := <-waited; err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
		expectLive(t, fmt.Sprintf(`"%d"`, value), streams[round%len(streams)])
		waitFor(t, "tea in the cart", func() bool {
			_, err := carts.AddItem(ctx, &shoppb.AddItemRequest{Customer: "c", Product: "tea", Quantity: 1},
				actors.Idempotent(strconv.Itoa(round)))
			return err == nil
		})
	}
}

func waitOverHTTP(ctx context.Context, web *http.Client, address, key string, value int) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost,
		fmt.Sprintf("http://%s/v1/actors/counter/%s/Get?until=value=%d", address, key, value), nil)
	if err != nil {
		return err
	}
	request.Header.Set("Request-Timeout", "1h")
	response, err := web.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if text, err := io.ReadAll(response.Body); err != nil || string(text) != fmt.Sprintf("{\"value\":\"%d\"}\n", value) {
		return errors.Join(err, fmt.Errorf("status %d: %s", response.StatusCode, text))
	}
	return nil
}

func TestLiveQueryThroughANodeWithoutTheKind(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLiveQueryThroughANodeWithoutTheKind)
}

func testLiveQueryThroughANodeWithoutTheKind(t *testing.T) {
	cfg := testConfig(t)
	l := startLocal(t, 3, cfg)
	ctx := within(t, 3*patience)
	if err := l.Stop(ctx, "n1"); err != nil {
		t.Fatal(err)
	}
	l.setBehaviors("n1", append(cfg.Behaviors, signBehavior(new(atomic.Int64)))...)
	if err := l.Restart(ctx, "n1"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)
	setSign(t, l.Node("n1"), "one")
	stream := liveEvents(t, plainHTTP(t), "http://"+l.Node("n2").Addr()+"/v1/actors/sign/a/Show/live")
	expectLive(t, `"one"`, stream)
	setSign(t, l.Node("n1"), "two")
	expectLive(t, `"two"`, stream)
	if err := l.Stop(ctx, "n2"); err != nil {
		t.Errorf("a forwarded stream delays the stop: %v", err)
	}
	if got := stream(); got != "" {
		t.Errorf("after the stop: %s", got)
	}
}

package cluster

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	otlpcollector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/messages"
)

// traceReceiver is an OTLP receiver. It keeps the spans by ID, with the node of each.
type traceReceiver struct {
	server *httptest.Server
	mu     sync.Mutex
	spans  map[string]*otlp.Span
	nodes  map[string]string
	// repeated counts the spans that had arrived before.
	repeated int
}

func receiveTraces(t *testing.T) *traceReceiver {
	t.Helper()
	r := &traceReceiver{spans: map[string]*otlp.Span{}, nodes: map[string]string{}}
	r.server = testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(req.Body)
		var export otlpcollector.ExportTraceServiceRequest
		if err == nil {
			err = proto.Unmarshal(body, &export)
		}
		if err != nil || req.URL.Path != "/v1/traces" {
			t.Errorf("POST %s: %v", req.URL.Path, err)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, from := range export.GetResourceSpans() {
			name := ""
			for _, a := range from.GetResource().GetAttributes() {
				if a.GetKey() == "ringmaster.node" {
					name = a.GetValue().GetStringValue()
				}
			}
			for _, scope := range from.GetScopeSpans() {
				for _, s := range scope.GetSpans() {
					if r.spans[string(s.GetSpanId())] != nil {
						r.repeated++
					}
					r.spans[string(s.GetSpanId())], r.nodes[string(s.GetSpanId())] = s, name
				}
			}
		}
	}))
	t.Cleanup(r.server.Close)
	return r
}

// tree returns the names of the spans below a span, indented, in alphabetical order. Steps of
// coordinators are left out, because they depend on where the masters are.
func (r *traceReceiver) tree(parent, indent string) string {
	var children []string
	for id, s := range r.spans {
		switch {
		case string(s.GetParentSpanId()) != parent:
		case s.GetName() == "forward" || s.GetName() == "queue":
			children = append(children, r.tree(id, indent))
		default:
			children = append(children, indent+s.GetName()+"\n"+r.tree(id, indent+"  "))
		}
	}
	slices.Sort(children)
	return strings.Join(children, "")
}

// The contract of "parcel": an order sends a delivery to another actor, starts a task and sets
// a timer.
var (
	parcelOrder   = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("parcel", "Order")
	parcelDeliver = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("parcel", "Deliver")
	parcelRemind  = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("parcel", "Remind")
	parcelLabeled = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("parcel", "Labeled")
	parcelLabel   = actors.NewTask[*emptypb.Empty, *emptypb.Empty]("parcel", "Label")
	parcelGet     = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("parcel", "Get")
)

func parcel(done chan<- string) *actors.Behavior {
	type tx = *actors.Tx[*wrapperspb.Int64Value]
	report := func(tx tx, what string) (*emptypb.Empty, error) {
		tx.State.Value++
		done <- what
		return nil, nil
	}
	return actors.Define("parcel",
		actors.On(parcelOrder, func(tx tx, to *wrapperspb.StringValue) (*emptypb.Empty, error) {
			span := actors.StartSpan(tx, "pack")
			defer span.End()
			span.Set("weight", 3)
			parcelDeliver.Send(tx, to.GetValue(), &emptypb.Empty{})
			parcelRemind.Schedule(tx, &emptypb.Empty{}, actors.In(0))
			parcelLabel.Go(tx, &emptypb.Empty{}, parcelLabeled)
			return nil, nil
		}),
		actors.On(parcelDeliver, func(tx tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return report(tx, "deliver") }),
		actors.On(parcelRemind, func(tx tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return report(tx, "remind") }),
		actors.On(parcelLabeled, func(tx tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return report(tx, "label") }),
		actors.Do(parcelLabel, func(ctx context.Context, _ *emptypb.Empty) (*emptypb.Empty, error) { return nil, ctx.Err() }),
		actors.Read(parcelGet, func(v actors.View[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			return v.State, nil
		}),
	)
}

// keyMasteredBy returns the key of an actor whose master is on a node.
func keyMasteredBy(t *testing.T, n *Node, kind string) string {
	t.Helper()
	for i := range 1000 {
		key := fmt.Sprintf("k%d", i)
		route := n.engine.Route()
		if route.GetMasters()[ring.Partition(kind, key, route.GetPartitionCount())] == n.ID() {
			return key
		}
	}
	t.Fatalf("%s has no mastership", n.Name())
	return ""
}

// settledMasters reports whether each partition has its preferred master, and the cluster may
// store traces.
func settledMasters(n *Node) bool {
	table := n.engine.Table()
	masters := n.engine.Route().GetMasters()
	return ring.Allows(table, ring.Level2) && !slices.ContainsFunc(table.GetAssignments(), func(a *messages.Assignment) bool {
		return masters[a.GetPartition()] != a.GetReplicas()[0].GetNodeId()
	})
}

// One request is one trace: from the client over two nodes, and through a send, a timer and a
// task.
func TestTraceOfARequest(t *testing.T) {
	inVirtualTime(t, testTraceOfARequest)
}

func testTraceOfARequest(t *testing.T) {
	traces := receiveTraces(t)
	done := make(chan string, 3)
	defer traces.server.Close()
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, parcel(done))
	cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, -1
	l := startLocal(t, 2, cfg)
	n1 := l.Nodes()[0]
	n2 := l.Nodes()[1]
	waitFor(t, "feature level 2 and the preferred masters", func() bool { return settledMasters(n1) && settledMasters(n2) })
	key := keyMasteredBy(t, n2, "parcel")
	other := keyMasteredBy(t, n1, "parcel")

	tracer, err := tracing.Start(t.Context(),
		tracing.Config{Endpoint: traces.server.URL, Sample: 1, Name: "client", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(within(t, patience), []string{n1.Addr()}, client.WithInterceptor(tracer.Client()))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := parcelOrder.Call(within(t, patience), c, key, wrapperspb.String(other)); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		<-done
	}
	// A query is answered after the commit of everything that it saw. These are not traced.
	for _, key := range []string{key, other} {
		if _, err := parcelGet.Call(within(t, patience), n1.Client(), key, &emptypb.Empty{}); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Stop(within(t, patience), "n1", "n2"); err != nil {
		t.Fatal(err)
	}
	tracer.Close()
	//nolint:dupword // a tree of spans
	want := `parcel.Order
  parcel.Order
    turn parcel.Order
      commit
      handler
        pack
      task parcel.Label
        turn parcel.Labeled
          commit
          handler
          wait
      turn parcel.Deliver
        commit
        handler
        wait
      turn parcel.Remind
        commit
        handler
        wait
      wait
`
	if diff := cmp.Diff(want, traces.tree("", "")); diff != "" {
		t.Errorf("spans (-want +got):\n%s", diff)
	}
	forwarded := false
	for id, s := range traces.spans {
		if s.GetName() == "turn parcel.Deliver" || s.GetName() == "turn parcel.Order" {
			forwarded = forwarded || traces.nodes[string(s.GetParentSpanId())] != traces.nodes[id]
		}
		for _, a := range s.GetAttributes() {
			if a.GetKey() == "ringmaster.key" {
				t.Errorf("%s has the key %v without TraceKeys", s.GetName(), a.GetValue())
			}
		}
	}
	if !forwarded {
		t.Error("no turn ran on another node than its caller")
	}
}

// HTTP requests continue the trace of their caller. The response and the node's log have its ID.
func TestTraceHeaders(t *testing.T) {
	inVirtualTime(t, testTraceHeaders)
}

func testTraceHeaders(t *testing.T) {
	const id = "0af7651916cd43dd8448eb211c80319c"
	traces := receiveTraces(t)
	var log lockedBuffer
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{faulty(nil, nil)}
	cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, -1
	n := startNode(t, cfg)
	<-n.Ready()
	for _, test := range []struct{ flags, path, body string }{
		{"01", "/v1/actors/faulty/a/Panic", `"sampled"`},
		{"01", "/ringmaster.ActorService/Invoke", `{"kind":"faulty","key":"a","method":"Panic"}`},
		{"00", "/v1/actors/faulty/a/Panic", `"not sampled"`},
	} {
		before := strings.Count(log.String(), "trace_id="+id)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.Addr()+test.path, strings.NewReader(test.body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Traceparent", "00-"+id+"-b7ad6b7169203331-"+test.flags)
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		if got := res.Header.Get("Traceparent"); !strings.HasPrefix(got, "00-"+id+"-") || !strings.HasSuffix(got, test.flags) {
			t.Errorf("%s with flags %s: status %d, traceparent %q", test.path, test.flags, res.StatusCode, got)
		}
		if strings.Count(log.String(), "trace_id="+id) != before+1 {
			t.Errorf("%s with flags %s: the log lacks the trace ID:\n%s", test.path, test.flags, log.String())
		}
	}
	if err := n.Stop(within(t, patience)); err != nil {
		t.Fatal(err)
	}
	turns := 0
	for _, s := range traces.spans {
		if hex.EncodeToString(s.GetTraceId()) != id {
			t.Errorf("%s belongs to another trace", s.GetName())
		}
		if s.GetName() == "turn faulty.Panic" {
			turns++
			if s.GetStatus().GetCode() != otlp.Status_STATUS_CODE_ERROR {
				t.Errorf("the span of a failed turn has the status %v", s.GetStatus())
			}
		}
	}
	if turns != 2 {
		t.Errorf("%d turns were traced, want the 2 that were sampled", turns)
	}
}

// lockedBuffer is a log that many goroutines write to.
type lockedBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

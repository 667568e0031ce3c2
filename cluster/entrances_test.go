package cluster

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/cluster/tracing/clienttrace"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// entranceLimit is the limit for the size of requests.
const entranceLimit = 4 << 10

// probeCall is a call in a form that every entrance can send.
type probeCall struct {
	// The token is "admin" and the key "a", unless they are set. An empty method deletes the actor.
	token, kind, key, method, text, idempotencyKey string
	query, stale                                   bool
}

// callRecord is all that a node shows of a call. Each field is empty if it shows nothing.
type callRecord struct{ code, metrics, spans, audit string }

// counted is the change of the metrics after one call.
func counted(method, code string) string {
	return fmt.Sprintf(`call_duration_seconds_count{%s} calls_total{%s,%s}`, method, code, method)
}

var probeCalls = []struct {
	name string
	call probeCall
	want callRecord
}{
	{
		"command",
		probeCall{kind: "diary", method: "Write", idempotencyKey: "k"},
		callRecord{"ok", counted("diary,Write", "ok"), "diary.Write > turn diary.Write", ""},
	},
	{
		"repeated command",
		probeCall{kind: "diary", method: "Write", idempotencyKey: "k"},
		callRecord{"ok", counted("diary,Write", "ok"), "diary.Write > turn diary.Write", ""},
	},
	{
		"query",
		probeCall{kind: "diary", method: "Read", query: true},
		callRecord{"ok", counted("diary,Read", "ok"), "diary.Read > turn diary.Read", ""},
	},
	{
		"stale query",
		probeCall{kind: "diary", method: "Read", query: true, stale: true},
		callRecord{"ok", counted("diary,Read", "ok") + " stale_reads_total{diary}", "diary.Read > turn diary.Read", ""},
	},
	{
		"rejection",
		probeCall{kind: "lounge", method: "Do", text: "reject"},
		callRecord{"rejected", counted("lounge,Do", "rejected"), "lounge.Do > turn lounge.Do", ""},
	},
	{
		"failure",
		probeCall{kind: "diary", method: "Fail", query: true},
		callRecord{"failed", counted("diary,Fail", "failed"), "diary.Fail > turn diary.Fail", ""},
	},
	{
		"internal command",
		probeCall{kind: "diary", method: "Lock"},
		callRecord{"invalid", counted("diary,Lock", "invalid"), "diary.Lock > turn diary.Lock", ""},
	},
	{
		"slow call",
		probeCall{kind: "slow", method: "Wait"},
		callRecord{
			"ok", "calls_in_flight{slow,Wait} memory_calls_bytes, then " + counted("slow,Wait", "ok"), "slow.Wait > turn slow.Wait", "",
		},
	},
	{"unknown method", probeCall{kind: "diary", method: "Burn"}, callRecord{code: "not_found"}},
	{"unknown kind", probeCall{kind: "novel", method: "Write"}, callRecord{code: "not_found"}},
	{"long key", probeCall{kind: "diary", method: "Write", idempotencyKey: strings.Repeat("k", 257)}, callRecord{code: "invalid"}},
	{"large request", probeCall{kind: "diary", method: "Write", text: strings.Repeat("x", entranceLimit)}, callRecord{code: "invalid"}},
	{
		"forbidden kind",
		probeCall{token: "backend", kind: "lounge", method: "Do"},
		callRecord{code: "forbidden", audit: "backend rejected lounge.Do"},
	},
	{
		"deletion by an operator",
		probeCall{kind: "diary", key: "b"},
		callRecord{"ok", counted("diary,(delete)", "ok"), "diary.(delete) > turn diary.delete", "admin ok delete actor diary/b"},
	},
	{
		"deletion by an application",
		probeCall{token: "backend", kind: "diary", key: "c"},
		callRecord{"ok", counted("diary,(delete)", "ok"), "diary.(delete) > turn diary.delete", ""},
	},
	{
		"import",
		probeCall{kind: "diary", key: "d", method: messages.MethodPut},
		callRecord{"ok", counted("diary,"+messages.MethodPut, "ok"), "diary.(put) > turn diary.(put)", "admin ok import actors diary/d"},
	},
}

// intendedDifferences are all the ways in which entrances may disagree. They apply in order, and no calls mean all calls.
var intendedDifferences = []struct {
	entrances string
	calls     []string
	reason    string
	change    func(r *callRecord, method string)
}{
	{
		"HTTP batch socket",
		[]string{"large request"},
		"JSON has a code for HTTP's status 413",
		func(r *callRecord, _ string) { r.code = "too_large" },
	},
	{
		"HTTP gRPC batch socket",
		[]string{"import"},
		"only Ringmaster's own commands use built-in methods, through a Go client",
		func(r *callRecord, _ string) { *r = callRecord{code: "not_found"} },
	},
	{
		"link embedded",
		[]string{"deletion by an operator", "deletion by an application"},
		"a Go client gets the caller's span from an interceptor, and interceptors see only the calls of contracts",
		func(r *callRecord, _ string) { r.spans = "" },
	},
	{
		"embedded",
		[]string{"large request"},
		"the limit protects a node from other programs; its host already has the request in memory",
		func(r *callRecord, _ string) {
			*r = callRecord{"ok", counted("diary,Write", "ok"), "diary.Write > turn diary.Write", ""}
		},
	},
	{
		"embedded",
		[]string{"forbidden kind"},
		"the host has no token, and decides itself who may do what",
		func(r *callRecord, _ string) {
			*r = callRecord{"ok", counted("lounge,Do", "ok"), "lounge.Do > turn lounge.Do", ""}
		},
	},
	{
		"embedded",
		[]string{"deletion by an operator"},
		"the host is an application, whose deletions are not audited",
		func(r *callRecord, _ string) { r.audit = "" },
	},
	{
		"embedded",
		[]string{"import"},
		"the host has no token whose name the audit log could show",
		func(r *callRecord, _ string) { r.audit = "(embedded) ok import actors diary/d" },
	},
	{
		"embedded",
		[]string{"unknown method", "unknown kind"},
		"the master judges names, because its program may be newer than the host",
		func(r *callRecord, method string) { r.spans = "turn " + method },
	},
	{
		"embedded", nil, "the node also records the client's span, which other clients record in their own processes",
		func(r *callRecord, method string) {
			if !strings.HasSuffix(method, ".") { // a deletion is not intercepted
				r.spans = strings.TrimSuffix(method+" > "+r.spans, " > ")
			}
		},
	},
}

// entrances send a call, and return the code of its result.
var entrances = map[string]func(ctx context.Context, s *site, c probeCall) string{
	"HTTP": enterByHTTP, "gRPC": enterByGRPC, "batch": enterByBatch, "socket": enterBySocket,
	"link": func(ctx context.Context, s *site, c probeCall) string { return enterByClient(ctx, s.dial(c.token), c) },
	"embedded": func(ctx context.Context, s *site, c probeCall) string {
		return enterByClient(ctx, s.Nodes()[0].Client(), c)
	},
}

// The same calls enter a node in every way. Its metrics, traces, limits and audit log agree.
func TestEntrancesAgree(t *testing.T) {
	for name, enter := range entrances {
		runInVirtualTime(t, name, func(t *testing.T) {
			for i, got := range recordCalls(t, enter) {
				c := probeCalls[i]
				want := c.want
				for _, d := range intendedDifferences {
					if (d.calls == nil || slices.Contains(d.calls, c.name)) && slices.Contains(strings.Fields(d.entrances), name) {
						d.change(&want, c.call.kind+"."+c.call.method)
					}
				}
				if got != want {
					t.Errorf("%s:\n got %q\nwant %q", c.name, got, want)
				}
			}
		})
	}
}

// recordCalls sends all probeCalls to a new node.
func recordCalls(t *testing.T, enter func(context.Context, *site, probeCall) string) []callRecord {
	traces := receiveTraces(t)
	auditFile := filepath.Join(t.TempDir(), "audit.log")
	arrived := make(chan struct{})
	proceed := make(chan struct{})
	command := actors.NewCommand[diaryText, diaryText]("slow", "Wait")
	wait := actors.On(command, func(_ *actors.Tx[diaryText], m diaryText) (diaryText, error) {
		close(arrived)
		<-proceed
		return m, nil
	})
	s := startSite(t, 1, func(cfg *Config) {
		cfg.Behaviors = []*actors.Behavior{diary(), lounge(time.Second), actors.Define("slow", wait)}
		cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, -1
		cfg.AuditLog, cfg.APILimits.BodyBytes = auditFile, entranceLimit
	})
	tracer, err := tracing.Start(t.Context(), tracing.Config{Endpoint: traces.server.URL, Sample: 1, Logger: slog.New(slog.DiscardHandler)})
	s.must(err)
	defer tracer.Close()
	records := make([]callRecord, len(probeCalls))
	parents := make([]string, len(probeCalls))
	for i, c := range probeCalls {
		r := &records[i]
		before := s.callMetrics()
		inSpan := tracer.Client()(func(ctx context.Context, _ actors.Invocation) ([]byte, error) {
			parents[i] = string(clienttrace.Context(ctx).GetSpanId())
			r.code = enter(ctx, s, c.call.withDefaults())
			return nil, nil
		})
		var calling sync.WaitGroup
		calling.Go(func() { _, _ = inSpan(within(t, patience), actors.Invocation{}) })
		if c.call.kind == "slow" {
			await(t, "the slow call", arrived)
			r.metrics = risen(before, s.callMetrics()) + ", then "
			close(proceed)
		}
		calling.Wait()
		r.metrics += risen(before, s.callMetrics())
	}
	s.must(s.Stop(within(t, patience))) // exports the spans, and writes the delayed audit entries
	log, err := os.ReadFile(auditFile)
	s.must(err)
	for i := range records {
		records[i].spans = describeSpans(traces.tree(parents[i], ""))
	}
	for line := range strings.Lines(string(log)) {
		var e access.Entry
		s.must(json.Unmarshal([]byte(line), &e))
		records[callOf(t, e)].audit += describeAudit(e)
	}
	return records
}

func (c probeCall) withDefaults() probeCall {
	c.token = cmp.Or(c.token, "admin")
	c.key = cmp.Or(c.key, "a")
	return c
}

// callOf returns the index of the call that an audit entry is about. A rejection names no key.
func callOf(t *testing.T, e access.Entry) int {
	for i, p := range probeCalls {
		c := p.call.withDefaults()
		if e.Target == c.kind+"/"+c.key || (e.Target == c.kind+"."+c.method && e.Identity == c.token) {
			return i
		}
	}
	t.Fatalf("the audit entry %+v belongs to no call", e)
	return 0
}

func traceparent(ctx context.Context) string {
	c := clienttrace.Context(ctx)
	return "00-" + hex.EncodeToString(c.GetTraceId()) + "-" + hex.EncodeToString(c.GetSpanId()) + "-01"
}

// describeSpans leaves out the steps within a turn.
func describeSpans(tree string) string {
	var names []string
	for line := range strings.Lines(tree) {
		if strings.Contains(line, ".") {
			names = append(names, strings.TrimSpace(line))
		}
	}
	return strings.Join(names, " > ")
}

// describeAudit leaves out the action of a rejection, which is the route of its entrance.
func describeAudit(e access.Entry) string {
	if e.Result != access.ResultRejected {
		e.Target = e.Action + " " + e.Target
	}
	return e.Identity + " " + e.Result + " " + e.Target
}

// callMetrics returns the series about calls, with only the values of their labels.
func (s *site) callMetrics() map[string]float64 {
	series := map[string]float64{}
	short := strings.NewReplacer("ringmaster_", "", `"`, "", "code=", "", "kind=", "", "method=", "")
	for line := range strings.Lines(s.open("admin", httpRequest("GET /metrics", "")).rest()) {
		name, _, _ := strings.Cut(strings.Replace(short.Replace(line), "{", " ", 1), " ")
		switch name {
		case "calls_total", "call_duration_seconds_count", "calls_in_flight", "stale_reads_total", "memory_calls_bytes":
			at := strings.LastIndexByte(line, ' ')
			series[short.Replace(line[:at])], _ = strconv.ParseFloat(strings.TrimSpace(line[at:]), 64)
		}
	}
	return series
}

// risen names the series that have risen. One that has counted a call twice appears with its rise.
func risen(before, after map[string]float64) string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(after)) {
		switch rise := after[name] - before[name]; {
		case rise == 1, rise > 0 && strings.HasSuffix(name, "_bytes"):
			names = append(names, name)
		case rise != 0:
			names = append(names, fmt.Sprintf("%s%+g", name, rise))
		}
	}
	return strings.Join(names, " ")
}

func (c probeCall) payload() []byte {
	var m proto.Message = wrapperspb.String(c.text)
	if c.method == messages.MethodPut {
		m = &messages.PutStep{ToEnd: true}
	}
	payload, _ := proto.Marshal(m)
	return payload
}

func (c probeCall) maxLagMillis() uint32 {
	if c.stale {
		return 5000
	}
	return 0
}

func (c probeCall) inJSON(ctx context.Context) apitypes.BatchCall {
	call := apitypes.BatchCall{
		Kind: c.kind, Key: c.key, Method: c.method, Delete: c.method == "", MaxLagMillis: c.maxLagMillis(), Traceparent: traceparent(ctx),
	}
	if c.method != "" {
		call.Request = []byte(strconv.Quote(c.text))
	}
	if c.idempotencyKey != "" {
		call.IdempotencyKey = &c.idempotencyKey
	}
	return call
}

// codeInJSON returns the first code in a response, which only problems have.
func codeInJSON(text string) string {
	_, rest, failed := strings.Cut(text, `"code":"`)
	if !failed {
		return "ok"
	}
	code, _, _ := strings.Cut(rest, `"`)
	return code
}

func enterByHTTP(ctx context.Context, s *site, c probeCall) string {
	r := httpRequest("DELETE /v1/actors/"+c.kind+"/"+c.key, "", "Traceparent", traceparent(ctx))
	if c.method != "" {
		r.line = "POST /v1/actors/" + c.kind + "/" + c.key + "/" + c.method
		r.body = strconv.Quote(c.text)
	}
	if c.idempotencyKey != "" {
		r.headers = append(r.headers, apitypes.HeaderIdempotencyKey, c.idempotencyKey)
	}
	if c.stale {
		r.headers = append(r.headers, apitypes.HeaderRead, "stale; max-lag=5s")
	}
	return codeInJSON(s.open(c.token, r).rest())
}

func enterByBatch(ctx context.Context, s *site, c probeCall) string {
	body, _ := json.Marshal(map[string]any{"calls": []any{c.inJSON(ctx)}})
	return codeInJSON(s.open(c.token, httpRequest("POST /v1/batch", string(body))).rest())
}

func enterBySocket(ctx context.Context, s *site, c probeCall) string {
	socket := openSocket(s.t, s.Addrs()[0]).hello(c.token)
	call, _ := json.Marshal(c.inJSON(ctx))
	socket.send(`{"type":"call","id":1,%s`, call[1:])
	answer, open := <-socket.arrivals
	if !open {
		return "the socket ends"
	}
	return codeInJSON(answer.text)
}

func enterByGRPC(ctx context.Context, s *site, c probeCall) string {
	if c.method == "" {
		return callByGRPC[messages.DeleteResponse](ctx, s, c.token, "Delete", &messages.DeleteRequest{Kind: c.kind, Key: c.key})
	}
	return callByGRPC[messages.InvokeResponse](ctx, s, c.token, "Invoke", &messages.InvokeRequest{
		Kind: c.kind, Key: c.key, Method: c.method, Payload: c.payload(), IdempotencyKey: c.idempotencyKey, MaxLagMs: c.maxLagMillis(),
	})
}

func callByGRPC[Out, In any](ctx context.Context, s *site, token, method string, in *In) string {
	transport := &http.Transport{DialContext: sched.Dial, Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	request := connect.NewRequest(in)
	request.Header().Set("Authorization", "Bearer "+token)
	request.Header().Set("Traceparent", traceparent(ctx))
	url := "http://" + s.Addrs()[0] + "/ringmaster.ActorService/" + method
	_, err := connect.NewClient[In, Out](&http.Client{Transport: transport}, url, connect.WithGRPC()).CallUnary(ctx, request)
	if e, failed := errors.AsType[*connect.Error](err); failed {
		return e.Meta().Get(apitypes.HeaderCode)
	}
	return "ok"
}

func enterByClient(ctx context.Context, through *client.Client, c probeCall) string {
	id := actors.ActorID{Kind: c.kind, Key: c.key}
	if c.method == "" {
		return actors.CodeName(actors.CodeOf(through.DeleteActor(ctx, id)))
	}
	_, err := through.Invoke(ctx, actors.Invocation{
		Actor: id, Method: c.method, Payload: c.payload(), Query: c.query, IdempotencyKey: c.idempotencyKey,
		MaxLag: time.Duration(c.maxLagMillis()) * time.Millisecond, Trace: clienttrace.Context(ctx),
	})
	return actors.CodeName(actors.CodeOf(err))
}

func TestEmbeddedLiveQueriesShareTheLimit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := startSite(t, 1, func(cfg *Config) { cfg.APILimits.LiveQueries = 1 })
		embedded := s.Nodes()[0].Client()
		ended := make(chan error)
		replies := make(chan struct{}, 2)
		go func() {
			_, err := diaryRead.WaitUntil(within(t, patience), embedded, "a", nil, func(m diaryText) bool {
				replies <- struct{}{}
				return m.GetValue() != ""
			})
			ended <- err
		}()
		await(t, "the first reply", replies)
		synctest.Wait() // for the next poll
		s.expect("admin", httpRequest("GET /v1/actors/diary/b/Read/live", ""), http.StatusTooManyRequests, "--live-queries")
		_, err := diaryWrite.Call(within(t, patience), embedded, "a", nil)
		s.must(errors.Join(err, <-ended))
	})
}

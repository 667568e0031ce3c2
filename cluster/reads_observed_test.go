package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/cluster/tracing/clienttrace"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	shelfPut   = actors.NewCommand[diaryText, diaryText]("shelf", "Put")
	shelfBooks = actors.NewBucket[diaryText]("shelf-books")
)

// startShelves starts a node with the actor shelf/a. Its state is secretText, and it has a text key and a binary one.
func startShelves(t *testing.T, change func(*Config)) *site {
	put := actors.On(shelfPut, func(tx *actors.Tx[diaryText], m diaryText) (diaryText, error) {
		tx.State.Value = m.GetValue()
		shelfBooks.Put(tx, actors.OrderedKey(255), wrapperspb.String("first"))
		shelfBooks.Put(tx, "diary/bob", wrapperspb.String("diary/bob"))
		return m, nil
	})
	s := startSite(t, 1, func(cfg *Config) {
		cfg.Behaviors = []*actors.Behavior{diary(), actors.Define("shelf", put, actors.Index("value"))}
		change(cfg)
	})
	_, err := shelfPut.Call(within(t, patience), s.Nodes()[0].Client(), "a", wrapperspb.String(secretText))
	s.must(err)
	return s
}

func TestListsHaveMetricsAndSpans(t *testing.T) {
	runInVirtualTime(t, "", func(t *testing.T) {
		traces := receiveTraces(t)
		s := startShelves(t, func(cfg *Config) { cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, -1 })
		tracer, err := tracing.Start(t.Context(),
			tracing.Config{Endpoint: traces.server.URL, Sample: 1, Logger: slog.New(slog.DiscardHandler)})
		s.must(err)
		defer tracer.Close()
		link, err := client.Dial(within(t, patience), []string{s.Nodes()[0].Addr()},
			client.WithToken("admin"), client.WithListTrace(clienttrace.Context))
		s.must(err)
		defer link.Close()

		where := "value = " + secretText
		get := func(query string, status int) func(context.Context) {
			return func(ctx context.Context) {
				s.expect("admin", httpRequest("GET /v1/actors/shelf?"+query, "", "Traceparent", traceparent(ctx)), status, "")
			}
		}
		find := func(ctx context.Context) {
			s.expect("admin", rpcRequest("/ringmaster.ActorService/Find", fmt.Sprintf(`{"kind":"shelf","where":%q}`, where),
				"Traceparent", traceparent(ctx)), http.StatusOK, `"a"`)
		}
		ask := func(c *client.Client, q actors.ListQuery) func(context.Context) {
			return func(ctx context.Context) { _, _ = c.ListActors(ctx, q) } // the metrics show the result
		}
		const whole, part = "list shelf, list question shelf", "list question shelf"
		embedded := s.Nodes()[0].Client()
		cases := []struct {
			list          func(context.Context)
			series, spans string
		}{
			{get("", http.StatusOK), "lists_total{ok,(key),shelf}", whole},
			{get("where="+url.QueryEscape(where), http.StatusOK), "lists_total{ok,value,shelf}", whole},
			{get("where="+secretText+"%3D1", http.StatusNotFound), "lists_total{not_found,(unknown),shelf}", whole},
			{find, "lists_total{ok,value,shelf}", whole},
			{ask(link, actors.ListQuery{Kind: "shelf", Where: where}), "list_questions_total{ok,value,shelf}", part},
			{ask(link, actors.ListQuery{Kind: "shelf", States: true}), "list_questions_total{ok,(key),shelf}", part},
			{ask(embedded, actors.ListQuery{Kind: "shelf", Where: where, States: true}), "list_questions_total{ok,value,shelf}", ""},
			{ask(embedded, actors.ListQuery{Kind: "made-up"}), "list_questions_total{ok,(key),(unknown)}", ""},
		}
		parents := make([]string, len(cases))
		for i, c := range cases {
			before := s.listCounters()
			_, _ = tracer.Client()(func(ctx context.Context, _ actors.Invocation) ([]byte, error) {
				parents[i] = string(clienttrace.Context(ctx).GetSpanId())
				c.list(ctx)
				return nil, nil
			})(within(t, patience), actors.Invocation{})
			got := risen(before, s.listCounters())
			if c.spans != whole { // the number of questions depends on the groups
				got, _, _ = strings.Cut(got, "+")
			}
			if got != c.series {
				t.Errorf("list %d raised %q, want %q", i, got, c.series)
			}
		}
		for _, path := range []string{"/metrics", "/v1/dashboard/node"} {
			_, text := s.do("admin", httpRequest("GET "+path, ""))
			if strings.Contains(text, secretText) || !strings.Contains(text, "(key)") {
				t.Errorf("%s has a filter's value, or lacks the lists: %s", path, text)
			}
		}
		s.must(s.Stop(within(t, patience))) // exports the spans
		for i, c := range cases {
			var names []string
			for line := range strings.Lines(traces.tree(parents[i], "")) {
				names = append(names, strings.TrimSpace(line))
			}
			if got := strings.Join(slices.Compact(names), ", "); got != c.spans {
				t.Errorf("list %d has the spans %q, want %q", i, got, c.spans)
			}
		}
	})
}

// listCounters returns the counters of lists and their questions, with only the values of their labels.
func (s *site) listCounters() map[string]float64 {
	series := map[string]float64{}
	short := strings.NewReplacer("ringmaster_", "", `"`, "", "code=", "", "kind=", "", "index=", "")
	for line := range strings.Lines(s.open("admin", httpRequest("GET /metrics", "")).rest()) {
		var name string
		var value float64
		if _, err := fmt.Sscan(short.Replace(line), &name, &value); err == nil && strings.HasPrefix(name, "list") &&
			strings.Contains(name, "_total{") {
			series[name] = value
		}
	}
	return series
}

func TestEntriesOfBuckets(t *testing.T) {
	runInVirtualTime(t, "", func(t *testing.T) {
		s := startShelves(t, func(*Config) {})
		const at = "GET /v1/actors/shelf/a?bucket="
		var got []string
		for from := ""; len(got) < 5; {
			var page apitypes.EntriesView
			text := s.open("admin", httpRequest(at+"shelf-books&limit=1&from_hex="+from, "")).rest()
			s.must(json.Unmarshal([]byte(text), &page))
			for _, e := range page.Entries {
				got = append(got, fmt.Sprintf("%q %s %s %s", e.Key, e.KeyHex, e.Type, e.Value))
			}
			from = page.NextHex
			if from == "" {
				break
			}
		}
		want := []string{
			`"" 00000000000000ff google.protobuf.StringValue "first"`,
			`"diary/bob" 64696172792f626f62 google.protobuf.StringValue "diary/bob"`,
		}
		if !slices.Equal(got, want) {
			t.Errorf("got the entries %q, want %q", got, want)
		}
		s.expect("admin", httpRequest(at+"shelf-books&from=e", ""), http.StatusOK, `"entries":[]`)
		s.expect("admin", httpRequest("GET /v1/actors/shelf/b?bucket=shelf-books", ""), http.StatusNotFound, "does not exist")
		for query, message := range map[string]string{
			"": "not the name of a bucket", "~members": "belongs to the cluster", "x&limit=0": "from 1 to 1000",
			"x&from_hex=f": "hexadecimal", "x&from=a&from_hex=00": "either", "x&from=" + strings.Repeat("k", 600): "at most 512",
		} {
			s.expect("admin", httpRequest(at+query, ""), http.StatusBadRequest, message)
		}
		s.expect("backend", httpRequest("GET /v1/actors/diary/a?bucket=x", ""), http.StatusForbidden, "read_state")

		read := &messages.ReadActor{Kind: "shelf", Key: "a", Related: true, Entries: &messages.ReadEntries{Bucket: "shelf-books"}}
		replies := make(chan *messages.Reply, 1)
		s.dial("admin").Go(&messages.Call{
			Partition: ring.Partition("shelf", "a", s.Nodes()[0].engine.Route().GetPartitionCount()), Query: true,
			Question: &messages.Question{Question: &messages.Question_Read{Read: read}},
		}, func(r *messages.Reply) { replies <- r })
		if reply := await(t, "the reply", replies); reply.GetCode() != actors.CodeInvalid {
			t.Errorf("a link answered a request for entries with %v", reply)
		}
	})
}

package doctest

import (
	"context"
	"fmt"
	"go/ast"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/examples/approval"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/examples/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const metricsHead = `# Metrics

Each node serves these metrics at {{GET /metrics}} on its client port, in Prometheus's text format or as OpenMetrics.
[Observe a cluster](../operating/observe.md) shows how to use them. A node also serves the standard {{go_*}} and {{process_*}}
metrics.

A metric with labels is absent until it has a value. For example, the metrics of certificates appear only with TLS, and those of
subscriptions only once there is a subscription.

Most metrics describe only the node that serves them, so add up all nodes for a figure of the cluster. Where the meaning says "the same on
every node", the metric describes the whole cluster; use {{max}} instead of {{sum}}.

`

// The reference shows what a real node serves. The test makes the node serve every metric that the
// source declares, and fails if one is missing.
func TestReferenceMetrics(t *testing.T) {
	declared := declaredMetrics(testkit.SourceFiles(t))
	scrape := startObservedNode(t)
	var served map[string]*metric
	testkit.Poll{Every: 20 * time.Millisecond, Within: readyWithin}.UntilNil(t, "all metrics", func() error {
		served = parseMetrics(scrape())
		missing := slices.DeleteFunc(slices.Clone(declared), func(d metric) bool { return d.among(served) })
		if len(missing) > 0 {
			return fmt.Errorf("the node does not serve %q; make startObservedNode cause their first series", missing)
		}
		return nil
	})
	if len(served) != len(declared) {
		t.Errorf("the node serves %d metrics, but declaredMetrics finds %d in the source", len(served), len(declared))
	}
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(served)) {
		m := served[name]
		rows = append(rows, []string{code(name), m.kind, codeList(m.labels), inMarkdown(m.help)})
	}
	checkGenerated(t, "docs/reference/metrics.md", backquoted(metricsHead)+table([]string{"metric", "type", "labels", "meaning"}, rows))
}

// startObservedNode starts a node with a disk and certificates, and lets it deliver an event to a
// subscription. It returns a function that reads the node's metrics.
func startObservedNode(t *testing.T) (scrape func() string) {
	t.Helper()
	dir := t.TempDir()
	backups := t.TempDir()
	ringmaster(t, "certs", "init", "--certs-dir", dir)
	source := func(owner string) *certs.Source {
		s, err := certs.NewSource(dir, owner, nil)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	const anyPort = "127.0.0.1:0"
	node, err := cluster.Start(t.Context(), cluster.Config{
		Name: "n1", Dir: t.TempDir(), Partitions: 1,
		Behaviors: []*actors.Behavior{room.Behavior(), workflow.Order(nil), workflow.Stock(), approval.Behavior(approval.Discard)},
		Listen:    anyPort, PeerListen: anyPort, GossipListen: anyPort,
		Certificates: source(certs.NodeOwner), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := node.Stop(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	// The client retries until the node is ready.
	if _, err := room.Join.Call(t.Context(), node.Client(), "lobby", &roompb.JoinRequest{Member: "ann"}); err != nil {
		t.Fatal(err)
	}
	if _, err := room.Say.Call(t.Context(), node.Client(), "lobby", &roompb.PostRequest{Author: "ann", Text: "hi"}); err != nil {
		t.Fatal(err)
	}
	if _, err := node.Client().ListActors(t.Context(), actors.ListQuery{Kind: "room"}); err != nil {
		t.Fatal(err)
	}
	ringmaster(t, "actors", "room", "--addr", node.Addr(), "--certs-dir", dir)
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(receiver.Close)
	ringmaster(t, "subscription", "create", "chat", "--kind", "room", "--from", "start", "--url", receiver.URL,
		"--addr", node.Addr(), "--certs-dir", dir)
	ringmaster(t, "backup", "schedule", "set", backups, "--every", "24h", "--log-every", "5s",
		"--addr", node.Addr(), "--certs-dir", dir)

	client := &http.Client{Transport: &http.Transport{TLSClientConfig: source(certs.ClientOwner).Config()}}
	t.Cleanup(client.CloseIdleConnections)
	return func() string {
		resp, err := client.Get("https://" + node.Addr() + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("GET /metrics: %s, %v\n%s", resp.Status, err, text)
		}
		return string(text)
	}
}

type metric struct {
	name, kind, help string
	labels           []string
}

// among reports whether a declared metric is served. Helpers in the source add a prefix to some
// names, and a sentence to some help texts.
func (m metric) among(served map[string]*metric) bool {
	for name, s := range served {
		if strings.HasSuffix(name, m.name) && strings.HasPrefix(s.help, m.help) {
			return true
		}
	}
	return false
}

var (
	// metricFamily matches the help, the type and the first series of one of our metrics.
	metricFamily = regexp.MustCompile(`(?m)^# HELP (ringmaster_\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)`)
	metricLabel  = regexp.MustCompile(`[{,](\w+)="`)
	metricName   = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)
)

func parseMetrics(text string) map[string]*metric {
	found := map[string]*metric{}
	for _, family := range metricFamily.FindAllStringSubmatch(text, -1) {
		m := &metric{name: family[1], help: family[2], kind: family[3]}
		for _, label := range metricLabel.FindAllStringSubmatch(family[4], -1) {
			if label[1] != "le" { // the bucket of a histogram
				m.labels = append(m.labels, label[1])
			}
		}
		found[m.name] = m
	}
	return found
}

// declaredMetrics finds the metrics in the files that import Prometheus's client: a name that is
// followed by a sentence, as arguments of a call or as fields of a literal.
func declaredMetrics(files []*testkit.File) []metric {
	var all []metric
	for _, f := range files {
		if f.Syntax == nil || f.Test() || !strings.Contains(f.Text, `client_golang/prometheus"`) {
			continue
		}
		ast.Inspect(f.Syntax, func(n ast.Node) bool {
			var list []ast.Expr
			switch n := n.(type) {
			case *ast.CallExpr:
				list = n.Args
			case *ast.CompositeLit:
				list = n.Elts
			}
			for i := 1; i < len(list); i++ {
				name := lastString(list[i-1])
				if help := lastString(list[i]); metricName.MatchString(name) && strings.HasSuffix(help, ".") {
					all = append(all, metric{name: name, help: help})
				}
			}
			return true
		})
	}
	return all
}

// lastString joins the string literals at the end of an expression.
func lastString(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.KeyValueExpr:
		return lastString(e.Value)
	case *ast.BinaryExpr:
		if last := lastString(e.Y); last != "" {
			return lastString(e.X) + last
		}
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // a number gives ""
		return text
	}
	return ""
}

package cluster

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var (
	// sampleLine is a sample in the output of /metrics.
	sampleLine = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? `)
	labelName  = regexp.MustCompile(`([a-z_]+)\s*(?:=~|!~|!=|=)\s*"`)
	// metricName finds metrics in a query, with their labels.
	metricName = regexp.MustCompile(`\b((?:ringmaster|process|go)_[a-z_]+)\b(?:\{([^}]*)\})?`)
	grouping   = regexp.MustCompile(`\bby \(([^)]*)\)`)
	legendName = regexp.MustCompile(`\{\{\s*(?:\$labels\.)?([a-z_]+)\s*\}\}`)
)

// scrape returns the metrics of a node with their labels. Prometheus adds job and instance.
func scrape(t *testing.T, n *Node, config *tls.Config) map[string][]string {
	t.Helper()
	transport := &http.Transport{DialContext: sched.Dial, TLSClientConfig: config}
	defer transport.CloseIdleConnections()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+n.Addr()+"/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]string{}
	for _, sample := range sampleLine.FindAllStringSubmatch(string(text), -1) {
		labels := []string{"job", "instance"}
		for _, l := range labelName.FindAllStringSubmatch(sample[2], -1) {
			labels = append(labels, l[1])
		}
		found[sample[1]] = labels
	}
	return found
}

// query is a query in a dashboard or rule, with a text that shows labels of its result.
type query struct{ place, expr, text string }

// boardQueries returns the queries of a dashboard.
func boardQueries(t *testing.T, file string) (list []query) {
	t.Helper()
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
		Templating struct {
			List []struct{ Name, Definition string }
		}
	}
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &board)
	}
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			list = append(list, query{file + ": " + p.Title, target.Expr, target.LegendFormat})
		}
	}
	for _, v := range board.Templating.List {
		list = append(list, query{file + ": variable " + v.Name, v.Definition, ""})
	}
	return list
}

// ruleQueries returns the queries of the alert rules.
func ruleQueries(t *testing.T, file string) (list []query) {
	t.Helper()
	var rules struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations map[string]string
			}
		}
	}
	data, err := os.ReadFile(file)
	if err == nil {
		err = yaml.Unmarshal(data, &rules)
	}
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
	for _, g := range rules.Groups {
		for _, r := range g.Rules {
			list = append(list, query{r.Alert, r.Expr, r.Annotations["summary"] + r.Annotations["description"]})
		}
	}
	return list
}

// problems returns what a query uses that the metrics do not have.
func (q query) problems(metrics map[string][]string) (list []string) {
	labels := map[string]bool{}
	for _, m := range metricName.FindAllStringSubmatch(q.expr, -1) {
		has, ok := metrics[m[1]]
		if !ok {
			list = append(list, "metric "+m[1])
			continue
		}
		for _, l := range has {
			labels[l] = true
		}
		for _, l := range labelName.FindAllStringSubmatch(m[2], -1) {
			if !slices.Contains(has, l[1]) {
				list = append(list, "label "+l[1]+" of "+m[1])
			}
		}
	}
	used := legendName.FindAllStringSubmatch(q.text, -1)
	for _, by := range grouping.FindAllStringSubmatch(q.expr, -1) {
		for l := range strings.SplitSeq(by[1], ",") {
			used = append(used, []string{"", strings.TrimSpace(l)})
		}
	}
	for _, l := range used {
		if !labels[l[1]] {
			list = append(list, "label "+l[1])
		}
	}
	return list
}

// The dashboards and alert rules in deploy use metrics and labels that nodes have.
func TestDashboardsAndRulesMatchTheMetrics(t *testing.T) {
	inVirtualTime(t, testDashboardsAndRulesMatchTheMetrics)
}

func testDashboardsAndRulesMatchTheMetrics(t *testing.T) {
	ca := newAuthority(t)
	cfg := testConfig(t)
	cfg.Name = "n1"
	cfg.APITLS = ca.node("n1")
	cfg.Behaviors = append(cfg.Behaviors, exportBehavior(nil), panickyBehavior())
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	subscribeIdle(t, n)
	scheduleIdleBackups(t, n)
	if _, err := counter.Get.Call(t.Context(), n.Client(), "a", nil); err != nil {
		t.Fatal(err)
	}

	queries := ruleQueries(t, "../deploy/prometheus/rules.yaml")
	boards, err := filepath.Glob("../deploy/grafana/*.json")
	if err != nil || len(boards) != 2 {
		t.Fatalf("the dashboards are %q, %v", boards, err)
	}
	for _, file := range boards {
		queries = append(queries, boardQueries(t, file)...)
	}
	// Some metrics appear with the first reports of the masters.
	var metrics map[string][]string
	prometheus := ca.node("prometheus")
	(&vault{t: t}).until("the node has all that the queries use", func() string {
		metrics = scrape(t, n, prometheus)
		var all []string
		for _, q := range queries {
			for _, p := range q.problems(metrics) {
				all = append(all, fmt.Sprintf("%s: there is no %s in %s", q.place, p, q.expr))
			}
		}
		return strings.Join(all, "\n")
	})
	if len(queries) < 50 {
		t.Errorf("only %d queries were found", len(queries))
	}

	for expr, want := range map[string]int{
		`ringmaster_nothing`: 1, `ringmaster_members{shade="red"}`: 1,
		`sum by (job, zone) (ringmaster_members{state="failed"})`: 1, `up`: 0,
	} {
		if got := (query{"", expr, ""}).problems(metrics); len(got) != want {
			t.Errorf("%s has the problems %q in %q", expr, got, slices.Collect(maps.Keys(metrics)))
		}
	}
}

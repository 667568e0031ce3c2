package scalebench

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/load"
)

var (
	dueTimers = flag.Int("timers", 1_000_000, "timers that are due at once in BenchmarkBacklog")
	runShare  = flag.Int("run-percent", 50, "part of each 100 ms in which the nodes of BenchmarkBacklog run, on one core each")
)

// BenchmarkBacklog resumes many due timers on nodes that are short of CPU time and memory. Meanwhile, it calls
// other actors, and pauses and resumes the timers once. It fails after an election or a failed call.
func BenchmarkBacklog(b *testing.B) {
	b.Setenv("GOMAXPROCS", "1")
	n := start(b, cluster.DefaultPartitions, "--memory=256MiB")
	run := func(args ...string) {
		c := exec.CommandContext(b.Context(), *program, append(args, "--addr", strings.Join(n.Addresses(), ","))...)
		if out, err := c.CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
	path := filepath.Join(b.TempDir(), "alarms.csv")
	rows := []byte("key,name,in_ms\n")
	for i := range *dueTimers {
		rows = fmt.Appendf(rows, "a%d,x,0\n", i)
	}
	n.check(os.WriteFile(path, rows, 0o600))
	run("pause", "timers")
	run("import", path, "alarm", "Set")
	n.until("the masterships to be balanced", time.Minute, n.balanced)

	_, before := n.progress()
	defer n.starve()()
	run("resume")
	var took []time.Duration
	began := time.Now()
	peak, interrupted := int64(0), false
	for rung := 0; rung < *dueTimers; {
		for range 10 {
			took = append(took, n.addOne(len(took)))
			pause(100 * time.Millisecond)
		}
		for _, name := range n.Nodes() {
			peak = max(peak, n.usage(name).Resident)
		}
		var terms uint64
		rung, terms = n.progress()
		if terms != before {
			b.Fatalf("a master changed after %v and %d timers", time.Since(began), rung)
		}
		if !interrupted && rung > *dueTimers/10 {
			run("pause", "timers")
			run("resume")
			interrupted = true
		}
	}
	b.ReportMetric(float64(*dueTimers)/time.Since(began).Seconds(), "timers/s")
	b.ReportMetric(float64(load.Median(took).Milliseconds()), "call-p50-ms")
	b.ReportMetric(float64(slices.Max(took).Milliseconds()), "call-max-ms")
	b.ReportMetric(float64(peak>>20), "peak-MiB")
}

// starve stops all nodes for a part of each 100 ms, until the returned function is called.
func (n *nodes) starve() (end func()) {
	ctx, cancel := context.WithCancel(n.b.Context())
	var wg sync.WaitGroup
	each := func(signal func(string) error, percent int) {
		for _, name := range n.Nodes() {
			_ = signal(name) // the calls show a node that has ended
		}
		pause(time.Duration(percent) * time.Millisecond)
	}
	wg.Go(func() {
		for ctx.Err() == nil && *runShare < 100 {
			each(n.Pause, 100-*runShare)
			each(n.Resume, *runShare)
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// progress returns how many alarms have rung, and the sum of the partitions' terms on all nodes.
func (n *nodes) progress() (rung int, terms uint64) {
	for _, address := range n.Addresses() {
		var status apitypes.Status
		n.request(http.MethodGet, "http://"+address+"/v1/status", "", &status)
		for _, h := range status.Handlers {
			if h.Kind == "alarm" && h.Method == "Ring" {
				rung += int(h.Turns)
			}
		}
		for _, p := range status.Partitions {
			terms += p.Term
		}
	}
	return rung, terms
}

// addOne calls a new counter, and returns how long that took.
func (n *nodes) addOne(i int) time.Duration {
	began := time.Now()
	addresses := n.Addresses()
	n.request(http.MethodPost, fmt.Sprintf("http://%s/v1/actors/counter/c%d/Add", addresses[i%len(addresses)], i),
		`{"delta":1}`, &struct{}{})
	return time.Since(began)
}

func (n *nodes) request(method, url, body string, into any) {
	request, err := http.NewRequestWithContext(n.b.Context(), method, url, strings.NewReader(body))
	n.check(err)
	response, err := http.DefaultClient.Do(request)
	n.check(err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		n.b.Fatalf("%s: %s", url, response.Status)
	}
	n.check(json.NewDecoder(response.Body).Decode(into))
}

package scalebench

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ringmaster/ringmaster/cluster"
)

var importRows = flag.Int("import-rows", 1_000_000, "rows of the file in BenchmarkImport")

// BenchmarkImport compares the import of a CSV file with 'ringmaster bench'. Both add to as many
// counters. "ratio" refers to bench's default number of clients, and "ratio-1024" to as many as the
// import has rows in flight.
func BenchmarkImport(b *testing.B) {
	n := start(b, cluster.DefaultPartitions)
	path := filepath.Join(b.TempDir(), "counters.csv")
	file, err := os.Create(path)
	n.check(err)
	w := bufio.NewWriter(file)
	fmt.Fprintln(w, "key,delta")
	for i := range *importRows {
		fmt.Fprintf(w, "import-%d,1\n", i%*active)
	}
	n.check(errors.Join(w.Flush(), file.Close()))

	var result struct {
		OpsPerS   float64 `json:"ops_per_s"`
		DurationS float64 `json:"duration_s"`
	}
	run := func(args ...string) *os.ProcessState {
		c := exec.CommandContext(b.Context(), *program, append(args, "-q", "-o", "json", "--addr", strings.Join(n.Addresses(), ","))...)
		c.Stderr = os.Stderr
		out, err := c.Output()
		n.check(err)
		n.check(json.Unmarshal(out, &result))
		return c.ProcessState
	}
	process := run("import", path, "counter", "Add")
	rows := float64(*importRows)
	perSecond := rows / result.DurationS
	b.ReportMetric(perSecond, "rows/s")
	b.ReportMetric(float64((process.UserTime()+process.SystemTime()).Microseconds())/rows, "us/row")
	b.ReportMetric(float64(process.SysUsage().(*syscall.Rusage).Maxrss)/kib, "peak-MiB")
	for unit, flags := range map[string][]string{"ratio": nil, "ratio-1024": {"--clients", "1024"}} {
		run(append([]string{"bench", "--workload", "counter", "--keys", fmt.Sprint(*active), "--duration", duration.String()}, flags...)...)
		b.ReportMetric(perSecond/result.OpsPerS, unit)
	}
}

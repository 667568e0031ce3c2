//go:build linux

package main

import (
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/internal/load"
)

// results has the finished runs of each job.
type results map[job][]result

// printTables prints a Markdown table for each client that rows are compared with.
func printTables(w io.Writer, o options, rows []row, measured results) {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r row) bool {
		return len(measured[r.job]) == 0 || (r.base.client != nil && len(measured[r.base]) == 0)
	})
	if len(rows) == 0 {
		return
	}
	printMethod(w, o)
	var printed []*client
	for _, first := range rows {
		base := first.base.client
		if slices.Contains(printed, base) {
			continue
		}
		printed = append(printed, base)
		printHeader(w, base, measured[first.base])
		for _, r := range rows {
			if r.base.client == base {
				printRow(w, r, measured)
			}
		}
	}
	if o.cores > 0 {
		printCeilings(w, o.cores, rows, measured)
	}
}

func printMethod(w io.Writer, o options) {
	fmt.Fprintf(w, "Medians and ranges of %d × %v after a warm-up of %v, with %s keys and %d cores.",
		o.runs, o.duration, o.warmup, grouped(o.keys), runtime.NumCPU())
	if o.regions != nil {
		fmt.Fprintf(w, " The round trips between the regions are %v.", o.regions)
	}
	if len(o.nodeFlags) > 0 {
		fmt.Fprintf(w, " Ringmaster runs with `%s`.", strings.Join(o.nodeFlags, " "))
	}
	fmt.Fprintln(w)
}

func printCeilings(w io.Writer, cores int, rows []row, measured results) {
	fmt.Fprintf(w, "\n| payload | callers | busiest goroutine, µs per call | extrapolated ceiling with %d cores |\n", cores)
	fmt.Fprintln(w, "|---|---:|---:|---:|")
	for _, r := range rows {
		var busiest, ceilings []float64
		for _, run := range measured[r.job] {
			busiest = append(busiest, run.busiestMicros)
			// All goroutines together can't use more than the cores.
			ceilings = append(ceilings, 1e6/max(run.busiestMicros, run.cpuMicros/nodeCount/float64(cores)))
		}
		fmt.Fprintf(w, "| %s | %s | %s | %s |\n",
			r.job.client.payload.label(r.job.size), grouped(r.job.callers), spread(busiest, 2, ""), spread(ceilings, 2, "/s"))
	}
}

func printHeader(w io.Writer, base *client, runs []result) {
	rates, alignment := "rate", "---"
	if base != nil {
		rates = "Ringmaster | " + strings.TrimSpace(base.label+" "+runs[0].version) + " | ratio"
		alignment = "---|---|---:"
	}
	fmt.Fprintf(w, "\n| client | payload | callers | %s | CPU per call, µs | written per byte | peak RSS, MiB |\n", rates)
	fmt.Fprintf(w, "|---|---:|---:|%s|---:|---:|---:|\n", alignment)
}

func printRow(w io.Writer, r row, measured results) {
	sides := [][]result{measured[r.job]}
	if r.base.client != nil {
		sides = append(sides, measured[r.base])
	}
	cells := []string{r.job.client.label, r.job.client.payload.label(r.job.size), grouped(r.job.callers)}
	var cpu, written, peak []string
	for _, runs := range sides {
		s := median(runs)
		latency := "p99 " + rounded(s.p99Millis, 2)
		if r.job.callers == 1 {
			latency = "p50 " + rounded(s.p50Millis, 2)
		}
		cells = append(cells, spread(ratesOf(runs), 3, "/s")+", "+latency+" ms")
		cpu = append(cpu, rounded(s.cpuMicros, 2))
		written = append(written, rounded(s.written, 2))
		peak = append(peak, rounded(s.peakMiB, 2))
	}
	if len(sides) > 1 {
		cells = append(cells, spread(ratios(sides[0], sides[1]), 2, ""))
	}
	if r.job.client.payload != writes {
		written = nil
	}
	cells = append(cells, strings.Join(cpu, " / "), strings.Join(written, " / "), strings.Join(peak, " / "))
	fmt.Fprintf(w, "| %s |\n", strings.Join(cells, " | "))
}

func ratesOf(runs []result) (rates []float64) {
	for _, r := range runs {
		rates = append(rates, r.perSecond)
	}
	return rates
}

// ratios divides the rates of each round. The machine's speed changes less within a round than between two.
func ratios(ours, theirs []result) (all []float64) {
	for _, our := range ours {
		if i := slices.IndexFunc(theirs, func(r result) bool { return r.round == our.round }); i >= 0 {
			all = append(all, our.perSecond/theirs[i].perSecond)
		}
	}
	return all
}

// spread returns the median of figures with its unit, and their range if there are several.
func spread(figures []float64, digits int, unit string) string {
	if len(figures) == 0 {
		return "–"
	}
	text := rounded(load.Median(figures), digits) + unit
	if len(figures) == 1 {
		return text
	}
	return fmt.Sprintf("%s (%s–%s)", text, rounded(slices.Min(figures), digits), rounded(slices.Max(figures), digits))
}

// median returns the median of each figure that the tables show without a range.
func median(runs []result) result {
	of := func(figure func(result) float64) float64 {
		var all []float64
		for _, r := range runs {
			all = append(all, figure(r))
		}
		return load.Median(all)
	}
	return result{
		p50Millis: of(func(r result) float64 { return r.p50Millis }),
		p99Millis: of(func(r result) float64 { return r.p99Millis }),
		cpuMicros: of(func(r result) float64 { return r.cpuMicros }),
		written:   of(func(r result) float64 { return r.written }),
		peakMiB:   of(func(r result) float64 { return r.peakMiB }),
	}
}

func bytesLabel(n int) string {
	if n%1024 == 0 {
		return grouped(n/1024) + " KiB"
	}
	return grouped(n) + " bytes"
}

// rounded returns a number with the given significant digits, or three if it has that many before the point.
func rounded(x float64, digits int) string {
	if x <= 0 {
		return "–"
	}
	before := int(math.Floor(math.Log10(x))) + 1
	if before < digits {
		return strconv.FormatFloat(x, 'f', digits-before, 64)
	}
	unit := math.Pow10(max(0, before-3))
	return grouped(int(math.Round(x/unit) * unit))
}

// grouped returns a number with commas between its thousands.
func grouped(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), n%1000)
}

package doctest

import (
	"cmp"
	"fmt"
	"html"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The chart at the top of the page on scale is drawn from the page's own tables.

const scalePage = "docs/scale.md"

// A bar is one ratio of Ringmaster's rate to another system's.
type bar struct {
	label, other string
	// section is the heading above the table, row the start of the row, and column the title of the ratio's column.
	section, row, column string
}

var bars = []bar{
	{"Workflows of three steps", "Restate", "Workflows and counters beside Restate", "| workflow | 256 |", "ratio"},
	{"Writes of 64 bytes", "etcd", "Writes and reads beside etcd", "| 64 bytes | 256 |", "ratio"},
	{"Writes of 64 bytes", "PostgreSQL", "The price of each effect", "| `plain` |", "ratio"},
	{"Transfers among 10,000 accounts", "etcd", "Transactions beside etcd and PostgreSQL", "| 10,000 | 256 |", "ratio"},
	{"Reads of 64 bytes", "etcd", "Writes and reads beside etcd", "| read of 64 bytes |", "ratio"},
	{"Transfers among 10,000 accounts", "PostgreSQL", "Contended transactions", "| 10,000 accounts | 256 |", "times PostgreSQL"},
	{"Writes with a stock gRPC client", "etcd", "Other protocols", "| `grpc` |", "times etcd's rate"},
	{"Transfers among 10 accounts", "PostgreSQL", "Contended transactions", "| 10 accounts | 256 |", "times PostgreSQL"},
	{"Transfers by a single caller", "etcd", "Transactions beside etcd and PostgreSQL", "| 10,000 | 1 |", "ratio"},
	{"Index lookups", "PostgreSQL", "The price of each effect", "| `lookup` |", "ratio"},
	{"YCSB A, reads and updates", "PostgreSQL", "YCSB", "| A |", "ratio"},
	{"YCSB C, only reads", "PostgreSQL", "YCSB", "| C |", "ratio"},
	{"YCSB E, range scans", "PostgreSQL", "YCSB", "| E |", "ratio"},
	{"TPC-C's load, an actor per warehouse", "PostgreSQL", "TPC-C", "| `whole` |", "ratio"},
	{"TPC-C's load, an actor per row", "PostgreSQL", "TPC-C", "| `rows` |", "ratio"},
	{"Ping-pong of two actors", "Proto.Actor, in memory", "Actor programs beside Proto.Actor", "| `pingpong:", "ratio"},
	{"Messages to one actor", "Proto.Actor, in memory", "Actor programs beside Proto.Actor", "| `counting:", "ratio"},
}

// A ratio is a bar with its figures.
type ratio struct {
	bar
	text              string
	median, low, high float64
}

var medianAndRange = regexp.MustCompile(`^([\d.]+) \(([\d.]+)–([\d.]+)\)$`)

// find reads a bar's figures from the first table of its section that has the row and the column.
func (b bar) find(t *testing.T, page string) (r ratio, found bool) {
	t.Helper()
	_, section, _ := strings.Cut(page, "# "+b.section+"\n")
	section, _, _ = strings.Cut(section, "\n#")
	for table := range strings.SplitSeq(section, "\n\n") {
		rows := strings.Split(strings.TrimSpace(table), "\n")
		column := slices.Index(strings.Split(rows[0], "|"), " "+b.column+" ")
		row := slices.IndexFunc(rows, func(row string) bool { return strings.HasPrefix(row, b.row) })
		if column < 0 || row < 0 {
			continue
		}
		m := medianAndRange.FindStringSubmatch(strings.TrimSpace(strings.Split(rows[row], "|")[column]))
		if m == nil {
			break
		}
		return ratio{b, m[1], parseFigure(t, m[1]), parseFigure(t, m[2]), parseFigure(t, m[3])}, true
	}
	return r, false
}

const chartHead = `<svg xmlns="http://www.w3.org/2000/svg" width="720" height="%[1]d" viewBox="0 0 720 %[1]d" role="img"
     font-family="system-ui, -apple-system, 'Segoe UI', Helvetica, Arial, sans-serif" font-size="14" fill="#1a1d23">
  <!-- Generated from docs/scale.md by 'make reference'. Do not edit. -->
  <title>Ringmaster's rate divided by that of other systems</title>
  <rect width="720" height="%[1]d" rx="8" fill="#f6f7f9"/>
  <text x="16" y="28" font-size="16" font-weight="600">Ringmaster's rate, divided by the other system's</text>
  <text x="%[2]d" y="54" text-anchor="end" fill="#9a4a00" font-weight="600">← we are slower</text>
  <text x="%[3]d" y="54" fill="#2f5fc0" font-weight="600">we are faster →</text>
`

// chart draws ratios as bars on a logarithmic axis, which start at 1.
func chart(ratios []ratio) string {
	const top, rowHeight = 66, 36
	const one, perDecade = 520, 125 // the place of the ratio 1, and the width of a factor of ten
	x := func(ratio float64) int { return one + int(math.Round(perDecade*math.Log10(ratio))) }
	bottom := top + rowHeight*len(ratios)
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, "  "+format+"\n", args...) }
	fmt.Fprintf(&b, chartHead, bottom+32, one-8, one+8)
	for _, tick := range []float64{0.03, 0.1, 0.3, 1, 3, 10} {
		line(`<path d="M%d %dV%d" stroke="#dcdfe5"/>`, x(tick), top, bottom)
		line(`<text x="%d" y="%d" text-anchor="middle" font-size="12" fill="#5a6170">%v×</text>`, x(tick), bottom+18, tick)
	}
	for i, r := range ratios {
		y := top + i*rowHeight + rowHeight/2
		color, anchor := "#5b86dc", "start"
		textX := x(r.high) + 6
		if r.median < 1 {
			color, anchor = "#e09140", "end"
			textX = x(r.low) - 6
		}
		line(`<text x="16" y="%d">%s</text>`, y-1, html.EscapeString(r.label))
		line(`<text x="16" y="%d" font-size="12" fill="#5a6170">beside %s</text>`, y+13, html.EscapeString(r.other))
		line(`<path d="M%d %dH%d" stroke="%s" stroke-width="20"/>`, one, y, x(r.median), color)
		line(`<path d="M%d %dv8m0-4H%dm0-4v8" stroke="#1a1d23" fill="none"/>`, x(r.low), y-4, x(r.high))
		line(`<text x="%d" y="%d" text-anchor="%s" font-weight="600">%s×</text>`, textX, y+5, anchor, r.text)
	}
	line(`<path d="M%d %dV%d" stroke="#1a1d23"/>`, one, top-26, bottom)
	return b.String() + "</svg>\n"
}

func TestReferenceChart(t *testing.T) {
	page := pages(t)[scalePage]
	var ratios []ratio
	for _, b := range bars {
		r, found := b.find(t, page)
		if !found {
			t.Fatalf("%s has no figure with a range for the chart's bar %q", scalePage, b)
		}
		ratios = append(ratios, r)
	}
	slices.SortStableFunc(ratios, func(a, b ratio) int { return cmp.Compare(b.median, a.median) })
	checkFile(t, "docs/images/scale.svg", chart(ratios))
}

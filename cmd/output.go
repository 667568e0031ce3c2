package cmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/english"
)

// output is the --output flag.
type output struct{ format string }

var formats = []string{"table", "wide", "json", "jsonl", "yaml", "name"}

func (o *output) flags(c *cobra.Command) {
	c.Flags().StringVarP(&o.format, "output", "o", "table", "output format: "+strings.Join(formats, ", "))
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(formats, cobra.ShellCompDirectiveNoFileComp))
}

func (o *output) check() error {
	if !slices.Contains(formats, o.format) {
		return exitf(ExitUsage, "-o %s: unknown format; use %s", o.format, strings.Join(formats, ", "))
	}
	return nil
}

// page collects human-readable output.
type page struct {
	app  *app
	wide bool
	buf  bytes.Buffer
}

// linef adds a line of text and makes the commands in it pasteable.
func (p *page) linef(format string, args ...any) {
	p.data(p.app.pasteable(fmt.Sprintf(format, args...)))
}

// data adds a line of user data unchanged.
func (p *page) data(line string) { p.buf.WriteString(line + "\n") }

// lineWidth is the width of a small terminal.
const lineWidth = 80

// either adds two parts of a text on one line, or on two if that is too long.
func (p *page) either(indent, first, second string) {
	switch {
	case second == "":
		p.linef("%s%s", indent, first)
	case width(indent+first+second)+2 <= lineWidth:
		p.linef("%s%s; %s", indent, first, second)
	default:
		p.linef("%s%s", indent, first)
		p.linef("%s  %s", indent, second)
	}
}

// table adds an aligned table. A cell wider than a line, such as a key of 512 bytes, does
// not widen its column.
func (p *page) table(head []string, rows [][]string) {
	widths := make([]int, len(head))
	all := append([][]string{head}, rows...)
	for _, row := range all {
		for i, cell := range row {
			if w := width(cell); w < lineWidth {
				widths[i] = max(widths[i], w)
			}
		}
	}
	for _, row := range all {
		var line strings.Builder
		for i, cell := range row {
			if cell == "" {
				cell = "-"
			}
			line.WriteString(cell)
			if i < len(row)-1 {
				line.WriteString(strings.Repeat(" ", max(widths[i]-width(cell), 0)+2))
			}
		}
		p.data(strings.TrimRight(line.String(), " "))
	}
}

// width is the number of columns of a text without its color codes.
func width(s string) int {
	for {
		from := strings.IndexByte(s, '\x1b')
		if from < 0 {
			return utf8.RuneCountInString(s)
		}
		to := strings.IndexByte(s[from:], 'm')
		if to < 0 {
			return utf8.RuneCountInString(s)
		}
		s = s[:from] + s[from+to+1:]
	}
}

// print prints a value in the chosen format; text and names are used for tables and names.
func (a *app) print(o *output, value any, text func(*page), names func() []string) error {
	if err := o.check(); err != nil {
		return err
	}
	out, err := a.render(o.format, value, text, names)
	if err != nil {
		return err
	}
	_, err = a.streams.Out.Write(out)
	return err
}

func (a *app) render(format string, value any, text func(*page), names func() []string) ([]byte, error) {
	switch format {
	case "json":
		line, err := api.JSONText(value)
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		err = json.Indent(&out, append(line, '\n'), "", "  ")
		return out.Bytes(), err
	case "jsonl":
		out, err := api.JSONText(value)
		return append(out, '\n'), err
	case "yaml":
		out, err := api.JSONText(value)
		if err != nil {
			return nil, err
		}
		return yamlOf(out)
	case "name":
		var out bytes.Buffer
		for _, name := range names() {
			out.WriteString(name + "\n")
		}
		return out.Bytes(), nil
	}
	p := &page{app: a, wide: format == "wide"}
	text(p)
	return p.buf.Bytes(), nil
}

// color is a terminal color code.
type color string

const (
	red    color = "31"
	green  color = "32"
	yellow color = "33"
	bold   color = "1"
)

// paint colors a text if w is a terminal, or as --color says.
func (a *app) paint(w io.Writer, c color, text string) string {
	switch a.color {
	case "always":
	case "never":
		return text
	default:
		if value, set := a.getenv("NO_COLOR"); set && value != "" || !isTerminal(w) {
			return text
		}
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

func isTerminal(w any) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// say prints a message to stderr, unless --quiet is set.
func (a *app) say(format string, args ...any) {
	if !a.quiet {
		fmt.Fprintln(a.streams.Err, a.pasteable(fmt.Sprintf(format, args...)))
	}
}

// ago returns the time since t, such as 5m.
func ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return api.FormatDuration(time.Since(t))
}

// millisText formats milliseconds, rounded up to seconds.
func millisText(millis uint64) string {
	return (time.Duration((millis+999)/1000) * time.Second).String()
}

// quantity is "no replicas", "1 replica" or "2 replicas".
func quantity(n int, one string) string {
	if n == 0 {
		return "no " + english.Plural(one)
	}
	return english.Count(n, one)
}

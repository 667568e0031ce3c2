package term

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/logqueue"
)

// Terminal holds the streams of a command and the settings that affect its output.
type Terminal struct {
	In       io.Reader
	Out, Err io.Writer
	// Color is "always", "never", or anything else to color only terminals.
	Color string
	// NoColor is set if the user's environment asks for no colors. Color overrides it.
	NoColor bool
	// Quiet suppresses messages.
	Quiet bool
	// Rewrite adapts the commands in a text to this program. It may be nil.
	Rewrite func(text string) string
}

// Pasteable rewrites the commands in a text so that the user can paste them.
func (t *Terminal) Pasteable(text string) string {
	if t.Rewrite == nil {
		return text
	}
	return t.Rewrite(text)
}

// Say prints a message to standard error, unless Quiet is set.
func (t *Terminal) Say(format string, args ...any) {
	if !t.Quiet {
		fmt.Fprintln(t.Err, t.Pasteable(fmt.Sprintf(format, args...)))
	}
}

// ReserveOut sends what the user's code prints to standard error, so that it cannot corrupt the
// command's output. The returned function undoes that.
func (t *Terminal) ReserveOut() (release func()) {
	out := os.Stdout
	if t.Out != out {
		return func() {}
	}
	os.Stdout = os.Stderr
	return func() { os.Stdout = out }
}

// Page returns an empty page for standard output.
func (t *Terminal) Page() *Page { return &Page{colored: t.colors(t.Out), pasteable: t.Pasteable} }

// Write prints a page.
func (t *Terminal) Write(p *Page) error {
	_, err := t.Out.Write(p.buf.Bytes())
	return err
}

// PaintErr colors a text for standard error.
func (t *Terminal) PaintErr(c Color, text string) string { return c.apply(t.colors(t.Err), text) }

// colors reports whether text for w gets colors.
func (t *Terminal) colors(w io.Writer) bool {
	return t.Color == "always" || (t.Color != "never" && !t.NoColor && IsTerminal(w))
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(w any) bool {
	f, ok := logqueue.Unwrap(w).(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Render formats a value as "json", "jsonl" or "yaml". The format "name" lists names, and any
// other calls text.
func (t *Terminal) Render(format string, value any, text func(*Page), names func() []string) ([]byte, error) {
	switch format {
	case "json":
		line, err := apitypes.JSONText(value)
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		err = json.Indent(&out, append(line, '\n'), "", "  ")
		return out.Bytes(), err
	case "jsonl":
		out, err := apitypes.JSONText(value)
		return append(out, '\n'), err
	case "yaml":
		out, err := apitypes.JSONText(value)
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
	p := t.Page()
	p.Wide = format == "wide"
	text(p)
	return p.buf.Bytes(), nil
}

// Color is a terminal color code.
type Color string

// The colors for failures, successes and warnings.
const (
	Red    Color = "31"
	Green  Color = "32"
	Yellow Color = "33"
)

func (c Color) apply(enabled bool, text string) string {
	if !enabled {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

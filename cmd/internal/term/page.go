package term

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Page collects human-readable output. [Terminal.Page] creates one.
type Page struct {
	// Wide is set if the user asked for all columns.
	Wide bool

	colored   bool
	pasteable func(text string) string
	buf       bytes.Buffer
}

// String returns the text so far.
func (p *Page) String() string { return p.buf.String() }

// Paint colors a text, if the page has colors.
func (p *Page) Paint(c Color, text string) string { return c.apply(p.colored, text) }

// Linef adds a line of text and makes the commands in it pasteable.
func (p *Page) Linef(format string, args ...any) {
	p.Data(p.pasteable(fmt.Sprintf(format, args...)))
}

// Data adds a line of user data unchanged.
func (p *Page) Data(line string) { p.buf.WriteString(line + "\n") }

// LineWidth is the width of a small terminal.
const LineWidth = 80

// Either adds two parts of a text on one line, or on two if that is too long.
func (p *Page) Either(indent, first, second string) {
	switch {
	case second == "":
		p.Linef("%s%s", indent, first)
	case Width(indent+first+second)+2 <= LineWidth:
		p.Linef("%s%s; %s", indent, first, second)
	default:
		p.Linef("%s%s", indent, first)
		p.Linef("%s  %s", indent, second)
	}
}

// Wrapped adds a text in lines that fit the terminal, with a prefix for the first and the
// next lines.
func (p *Page) Wrapped(first, next, text string) {
	line := first
	for word := range strings.FieldsSeq(p.pasteable(text)) {
		if len(strings.TrimSpace(line)) > len(strings.TrimSpace(first)) && Width(line+word) > LineWidth-2 {
			p.Data(strings.TrimRight(line, " "))
			line = next
		}
		line += word + " "
	}
	p.Data(strings.TrimRight(line, " "))
}

// Table adds an aligned table. A cell wider than a line, such as a key of 512 bytes, does
// not widen its column.
func (p *Page) Table(head []string, rows [][]string) {
	widths := make([]int, len(head))
	all := append([][]string{head}, rows...)
	for _, row := range all {
		for i, cell := range row {
			if w := Width(cell); w < LineWidth {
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
				line.WriteString(strings.Repeat(" ", max(widths[i]-Width(cell), 0)+2))
			}
		}
		p.Data(strings.TrimRight(line.String(), " "))
	}
}

// Width is the number of columns of a text without its color codes.
func Width(s string) int {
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

// Paragraphs adds each block of lines, indented and after an empty line.
func (p *Page) Paragraphs(blocks ...[]string) {
	for _, lines := range blocks {
		if len(lines) > 0 {
			p.Linef("")
		}
		for _, line := range lines {
			p.Linef("%s", strings.TrimRight("  "+line, " "))
		}
	}
}

package simdriver

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// Lines says how much of the handlers and their helpers has run.
type Lines struct {
	Statements int         `json:"statements"`
	Reached    int         `json:"reached"`
	Unreached  []LineRange `json:"unreached"`
}

// LineRange is code that no run has reached.
type LineRange struct {
	File   string   `json:"file"`
	From   int      `json:"from"`
	To     int      `json:"to"`
	Source []string `json:"source"`

	// before is the preceding line, which usually has the condition.
	before string
}

// block is a sequence of statements with one counter.
type block struct {
	start, end        token.Pos
	statements, count int
}

// addProfile adds the blocks of a profile, whose lines look like "example.com/shop/cart.go:12.30,14.3 1 0".
func (s *source) addProfile(profile string) error {
	for _, f := range s.files {
		prefix := f.pkg + "/" + filepath.Base(f.path) + ":"
		for line := range strings.Lines(profile) {
			numbers, ok := strings.CutPrefix(line, prefix)
			if !ok {
				continue
			}
			var b block
			var from, to token.Position
			_, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d", &from.Line, &from.Column, &to.Line, &to.Column, &b.statements, &b.count)
			if err != nil || from.Line < 1 || from.Line > to.Line || to.Line > f.positions.LineCount() {
				return fmt.Errorf("the coverage counter %q does not fit %s", strings.TrimSpace(line), f.path)
			}
			b.start = f.positions.LineStart(from.Line) + token.Pos(from.Column-1)
			b.end = f.positions.LineStart(to.Line) + token.Pos(to.Column-1)
			f.blocks = append(f.blocks, b)
		}
		slices.SortStableFunc(f.blocks, func(a, b block) int { return cmp.Compare(a.start, b.start) })
	}
	return nil
}

func (c code) has(b block) bool { return c.node.Pos() <= b.start && b.end <= c.node.End() }

func (c code) hasRun() bool {
	return slices.ContainsFunc(c.file.blocks, func(b block) bool { return b.count > 0 && c.has(b) })
}

// lines sums up the blocks of some code.
func (s *source) lines(of map[code]bool) *Lines {
	l := &Lines{Unreached: []LineRange{}}
	for _, f := range s.files {
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			c := code{f, n}
			if of[c] {
				l.add(c)
			}
			return !of[c]
		})
	}
	return l
}

// add joins consecutive unreached blocks into one range.
func (l *Lines) add(c code) {
	text := strings.Split("\n"+strings.ReplaceAll(c.file.text, "\r\n", "\n"), "\n") // indexed by line number
	var open *LineRange
	for _, b := range c.file.blocks {
		if !c.has(b) {
			continue
		}
		l.Statements += b.statements
		if b.count > 0 {
			l.Reached += b.statements
			open = nil
		} else if b.statements > 0 {
			from, to := c.file.linesOf(b)
			if open == nil {
				l.Unreached = append(l.Unreached, LineRange{File: c.file.path, From: from, before: text[from-1]})
				open = &l.Unreached[len(l.Unreached)-1]
			}
			open.To, open.Source = to, text[open.From:to+1]
		}
	}
}

// linesOf returns the first and last line of a block, without its braces.
func (f *sourceFile) linesOf(b block) (from, to int) {
	const space = " \t\r\n"
	end := f.positions.Offset(b.end)
	text := strings.TrimLeft(f.text[f.positions.Offset(b.start):end], "{"+space)
	from = 1 + strings.Count(f.text[:end-len(text)], "\n")
	return from, from + strings.Count(strings.TrimRight(text, "}"+space), "\n")
}

// summary also describes nil.
func (l *Lines) summary() string {
	switch {
	case l == nil:
		return "not measured; 'sim --cover' lists those that no run reached"
	case l.Statements == 0:
		return "not measured; found no handlers in the source"
	}
	return fmt.Sprintf("reached %s of %s in handlers", term.Thousands(int64(l.Reached)), term.Quantity(l.Statements, "statement"))
}

// rangeShown limits the printed lines of a range.
const rangeShown = 8

func (r LineRange) text(wide bool) []string {
	place := fmt.Sprintf("unreached  %s:%d", term.Printable(r.File), r.From)
	if r.To > r.From {
		place += fmt.Sprintf("-%d", r.To)
	}
	numbered := func(mark string, number int, text string) string {
		return fmt.Sprintf("  %s %5d  %s", mark, number, term.Printable(strings.ReplaceAll(text, "\t", "  ")))
	}
	lines := []string{place, numbered(" ", r.From-1, r.before)}
	for i, text := range r.Source {
		if i == rangeShown && !wide {
			return append(lines, "           -o wide shows the rest")
		}
		lines = append(lines, numbered(">", r.From+i, text))
	}
	return lines
}

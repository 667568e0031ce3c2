package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Quoting is how a CSV file writes cells that contain its delimiter or a line end.
type Quoting string

const (
	// Quotes enclose a cell, and are doubled within it, as in RFC 4180.
	Quotes Quoting = "quotes"
	// NoQuoting means that quotes and backslashes are text.
	NoQuoting Quoting = "none"
	// Backslash escapes a character, as in the dumps of PostgreSQL and MySQL.
	Backslash Quoting = "backslash"
)

// nullEscape is how these dumps write NULL.
const nullEscape = `\N`

// isCSV reports whether a delimiter implies quotes. Files with tabs or bars often have none.
func isCSV(delimiter byte) bool { return delimiter != '\t' && delimiter != '|' }

// quotingSurvey collects what the lines of a file show about its quoting. The numbers are the first
// line with each finding, or 0.
type quotingSurvey struct {
	delimiter byte
	width     int

	// needed is a quoted cell that needs its quotes, and optional a quoted cell that does not.
	needed, optional int64
	// inner is a quote within an unquoted cell, and broken a quote that does not close a cell.
	inner, broken int64
	// swallowing is a quoted cell that looks like several cells or rows.
	swallowing int64
	// null is a cell \N. escape is a backslash that dumps often write, rare a backslash that they seldom
	// write, and literal a backslash that they never write.
	null, escape, rare, literal int64

	// open is the quoted cell that has not ended.
	open struct {
		line                     int64
		doubled, breaks, divided bool
	}
}

func first(finding *int64, line int64) { *finding = cmp.Or(*finding, line) }

func (s *quotingSurvey) add(l line) {
	if s.open.line == 0 && !strings.ContainsAny(l.text, `"\`) {
		return
	}
	cells := strings.Split(strings.TrimRight(l.text, "\r\n"), string(s.delimiter))
	for i, cell := range cells {
		s.addBackslashes(l.number, cell)
		switch rest, opens := strings.CutPrefix(strings.TrimLeft(cell, " "), `"`); {
		case s.open.line != 0:
			s.open.breaks, s.open.divided = s.open.breaks || i == 0, s.open.divided || i > 0
		case opens:
			cell = rest
			s.open.line = l.number
			s.open.doubled, s.open.breaks, s.open.divided = false, false, false
		default:
			if strings.Contains(cell, `"`) && !strings.HasPrefix(cell, `="`) {
				first(&s.inner, l.number)
			}
			continue
		}
		single := strings.ReplaceAll(cell, `""`, "")
		s.open.doubled = s.open.doubled || len(single) < len(cell)
		_, after, closed := strings.Cut(single, `"`)
		switch o := s.open; {
		case !closed:
			continue
		case strings.TrimSpace(after) != "":
			first(&s.broken, o.line)
		case o.divided && !o.doubled && (o.breaks || len(cells) == s.width):
			first(&s.swallowing, o.line)
		case o.doubled || o.breaks || o.divided:
			first(&s.needed, o.line)
		default:
			first(&s.optional, o.line)
		}
		s.open.line = 0
	}
}

func (s *quotingSurvey) addBackslashes(line int64, cell string) {
	if cell == nullEscape || cell == `\.` {
		first(&s.null, line)
		return
	}
	for {
		_, rest, found := strings.Cut(cell, `\`)
		switch {
		case !found:
			return
		case rest == "" || strings.IndexByte(`\tnr`, rest[0]) >= 0:
			first(&s.escape, line)
		case strings.IndexByte(`"0bfvZ`, rest[0]) >= 0:
			first(&s.rare, line)
		default:
			first(&s.literal, line)
		}
		cell = rest[min(1, len(rest)):]
	}
}

// decide returns the quoting of the file; empty if no line depends on it.
func (s *quotingSurvey) decide() (Quoting, error) {
	escape := cmp.Or(s.escape, s.rare)
	dump := s.null != 0 && s.literal == 0
	stray := cmp.Or(s.broken, s.swallowing)
	switch {
	case isCSV(s.delimiter) || (s.needed != 0 && stray == 0):
		if dump && escape != 0 {
			return "", unclearBackslash(escape, Quotes)
		}
		return Quotes, nil
	case s.needed != 0:
		return "", unclearQuote(stray)
	case dump && (s.optional == 0 || stray != 0 || s.inner != 0):
		return Backslash, nil
	case s.optional != 0 && cmp.Or(stray, s.inner, s.null) != 0:
		return "", unclearQuote(s.optional)
	case s.optional != 0:
		return Quotes, nil
	case s.swallowing != 0 && s.broken == 0 && s.inner == 0:
		return "", unclearQuote(s.swallowing)
	case s.delimiter == '\t' && s.escape != 0 && s.rare == 0 && s.literal == 0:
		return "", unclearBackslash(s.escape, NoQuoting)
	case stray != 0 || s.inner != 0:
		return NoQuoting, nil
	}
	return "", nil
}

func unclearQuote(line int64) error {
	return fmt.Errorf("line %d: a cell starts with a quote, which may enclose the cell or be part of its text; use\n"+
		"  --quoting quotes     if quotes enclose cells, as spreadsheets write them\n"+
		"  --quoting none       if quotes are text\n"+
		"  --quoting backslash  for a dump of PostgreSQL or MySQL", line)
}

func unclearBackslash(line int64, otherwise Quoting) error {
	return fmt.Errorf("line %d: a backslash may start an escape such as \\n, or be text; use\n"+
		"  --quoting backslash  for a dump of PostgreSQL or MySQL\n"+
		"  --quoting %-9s  if backslashes are text", line, otherwise)
}

var escapes = map[byte]byte{'n': '\n', 't': '\t', 'r': '\r', 'b': '\b', 'f': '\f', 'v': '\v', '0': 0, 'Z': 0x1a}

// splitEscaped reads one record of a dump. MySQL also escapes a line end by a backslash before it,
// and encloses the cells of CSV files in quotes.
func (r *Reader) splitEscaped(l line) (Row, error) {
	row := Row{Line: l.number, Problem: l.problem}
	var cell []byte
	var quoted, inQuotes bool
	for text, start, i := l.text, 0, 0; ; i++ {
		switch atEnd := i == len(text) || (!inQuotes && (text[i] == '\r' || text[i] == '\n') && strings.Trim(text[i:], "\r\n") == ""); {
		case i == len(text) && (inQuotes || text[i-1] == r.lines.end):
			next, err := r.lines.next()
			if errors.Is(err, io.EOF) || len(text) > RowBytesMax {
				return Row{}, fmt.Errorf("line %d: the row does not end; close its quote, or remove the last backslash", row.Line)
			} else if err != nil {
				return Row{}, err
			}
			text += next.text
			row.Problem = cmp.Or(row.Problem, next.problem)
			i--
		case atEnd || (text[i] == r.Delimiter && !inQuotes):
			switch raw := text[start:i]; raw {
			case nullEscape:
				cell = nil
			case `\.`:
				cell = []byte(raw)
			}
			r.addCell(&row, string(cell), quoted || len(cell) < i-start)
			if atEnd {
				return row, nil
			}
			cell, start, quoted = cell[:0], i+1, false
		case text[i] == '\\' && i+1 < len(text):
			i++
			c, known := escapes[text[i]]
			if !known {
				c = text[i]
			}
			cell = append(cell, c)
		case text[i] == '"' && isCSV(r.Delimiter) && (inQuotes || i == start):
			quoted, inQuotes = true, !inQuotes
		default:
			cell = append(cell, text[i])
		}
	}
}

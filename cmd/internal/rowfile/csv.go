package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/english"
)

// headerLinesMax is the number of lines among which the header is expected.
const headerLinesMax = 50

// delimiters are the candidates, the most common first.
const delimiters = ",;\t|"

// totalLabels start the rows that spreadsheets add below a table.
var totalLabels = []string{"Total", "TOTAL", "Totals", "Grand Total", "Grand total", "Subtotal", "Sum", "SUM"}

// findHeader chooses the line and the delimiter that give the most known columns. Without any, it
// chooses the first line with the most cells, so that the caller can name the unknown columns.
func (r *Reader) findHeader(isColumn func(string) bool) error {
	l := r.lines
	for size := 0; len(l.ahead) < headerLinesMax && size < RowBytesMax; {
		next, err := l.readLine()
		if err != nil {
			break // a later read returns it again
		}
		l.ahead, size = append(l.ahead, next), size+len(next.text)
	}
	candidates, first := delimiters, 0
	if len(l.ahead) > 0 {
		// Excel takes the delimiter from such a line.
		if sep, ok := strings.CutPrefix(strings.ToLower(strings.Trim(l.ahead[0].text, "\"\r\n")), "sep="); ok && sep != "" {
			candidates, first = sep[:1], 1
		}
	}
	var best struct{ known, cells, end int }
	for start := first; start < len(l.ahead); start++ {
		for _, delimiter := range []byte(candidates) {
			trial := &Reader{Delimiter: delimiter, lines: &lines{ahead: l.ahead[start:], err: io.EOF}}
			row, err := trial.split()
			if err != nil || row.Problem != "" {
				continue
			}
			known, cells := count(row.Cells, isColumn), count(row.Cells, isFilled)
			if known > best.known || known == best.known && cells > best.cells && (known == 0 || r.HeaderLine == row.Line) {
				best.known, best.cells, best.end = known, cells, len(l.ahead)-len(trial.lines.ahead)
				r.Header, r.HeaderLine, r.Delimiter = row.Cells, row.Line, delimiter
			}
		}
	}
	if r.Header == nil {
		if l.err != nil && !errors.Is(l.err, io.EOF) {
			return l.err
		}
		return errors.New("the file has no header that can be read; save it as CSV UTF-8, with the names of the columns in the first line")
	}
	above := count(l.ahead[first:r.HeaderLine-1], func(l line) bool { return strings.Trim(l.text, " \r\n\""+delimiters) != "" })
	if above > 0 && best.known > 0 {
		l.note(fmt.Sprintf("the header is in line %d; skipping %s above it", r.HeaderLine, english.Count(above, "line")))
	}
	l.ahead = l.ahead[best.end:]
	r.findMarks()
	return nil
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, one := range all {
		if matches(one) {
			n++
		}
	}
	return n
}

func isFilled(cell string) bool { return cell != "" }

func (r *Reader) nextCSV() (Row, error) {
	for {
		row, err := r.split()
		if err != nil {
			return Row{}, err
		}
		if r.OfBadRows {
			row.Cells = r.unmark(row.Cells)
		}
		// Files that were joined repeat their header.
		if !slices.ContainsFunc(row.Cells, isFilled) || slices.Equal(row.Cells, r.Header) {
			continue
		}
		if r.fit(&row); !r.OfBadRows && !r.Exact && slices.Contains(totalLabels, row.Cells[0]) {
			row.Problem = "the row looks like a spreadsheet's total; if it is data, import it from the file of bad rows"
		}
		return row, nil
	}
}

// fit gives a row as many cells as the header has, if the difference is only in empty ones.
func (r *Reader) fit(row *Row) {
	have, want := len(row.Cells), len(r.Header)
	switch {
	case have == want || row.Problem != "":
	case have > want && !slices.ContainsFunc(row.Cells[want:], isFilled):
		row.Cells = row.Cells[:want]
	case have < want && !slices.ContainsFunc(r.Header[have:], isFilled):
		row.Cells = append(row.Cells, make([]string, want-have)...)
	default:
		row.Problem = fmt.Sprintf("the row has %s, but the header has %d", english.Count(have, "cell"), want)
		if have > want {
			row.Problem += fmt.Sprintf("; a cell that contains %q needs quotes", r.Delimiter)
		}
	}
}

// split reads one record. Unlike encoding/csv, it accepts a quote within a cell (a 5" disk) and yet
// notices one that is never closed, and it limits the size of the record.
func (r *Reader) split() (Row, error) {
	first, err := r.lines.next()
	if err != nil {
		return Row{}, err
	}
	row := Row{Line: first.number, Problem: first.problem, Cells: make([]string, 0, len(r.Header)+len(r.marks))}
	for rest, more, joined := first.text, true, false; more; {
		quoted, isQuoted := strings.CutPrefix(strings.TrimLeft(rest, " "), `"`)
		var cell, plain string
		if isQuoted {
			if cell, rest, err = r.unquote(quoted, &row, &joined); err != nil {
				return Row{}, err
			}
		}
		if i := strings.IndexByte(rest, r.Delimiter); i >= 0 {
			plain, rest = rest[:i], rest[i+1:]
		} else {
			plain, more = strings.TrimRight(rest, "\r\n"), false
		}
		switch trimmed := strings.TrimSpace(plain); {
		case !isQuoted && r.Exact:
			cell = plain
		case !isQuoted:
			cell = trimmed
		case trimmed != "" && joined:
			// The quote that seems to close the cell probably opens one in a later row.
			return Row{}, unclosed(row.Line)
		case trimmed != "":
			cell = `"` + cell + `"` + plain
			row.Problem = fmt.Sprintf(`cell %d has text after its closing quote; write a quote within quotes as ""`, len(row.Cells)+1)
		}
		row.Cells = append(row.Cells, cell)
	}
	return row, nil
}

// unquote reads a cell from after its opening quote, and returns the text after the closing one.
// It sets joined if it needs further lines.
func (r *Reader) unquote(text string, row *Row, joined *bool) (cell, rest string, err error) {
	var out strings.Builder
	for {
		before, after, closed := strings.Cut(text, `"`)
		switch {
		case closed && strings.HasPrefix(after, `"`):
			out.WriteString(text[:len(before)+1])
			text = after[1:]
		case closed && out.Len() == 0:
			return before, after, nil
		case closed:
			return out.String() + before, after, nil
		default:
			if !r.Exact {
				text = strings.TrimRight(text, "\r\n") + "\n"
			}
			out.WriteString(text)
			next, err := r.lines.next()
			if errors.Is(err, io.EOF) || out.Len() > RowBytesMax {
				return "", "", unclosed(row.Line)
			} else if err != nil {
				return "", "", err
			}
			text, *joined, row.Problem = next.text, true, cmp.Or(row.Problem, next.problem)
		}
	}
}

func unclosed(line int64) error {
	return fmt.Errorf(`line %d: a quote is not closed, so the end of the row is unknown; close it, and write a quote within quotes as ""`, line)
}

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

// findHeader chooses the line and the delimiter that give the most known columns. Without any, it
// chooses the first line with the most cells, so that the caller can name the unknown columns.
func (r *Reader) findHeader() error {
	l, isColumn := r.lines, r.options.IsColumn
	for size := 0; len(l.ahead) < headerLinesMax && size < RowBytesMax; {
		next, err := l.readLine()
		if err != nil {
			break // a later read returns it again
		}
		l.ahead = append(l.ahead, next)
		size += len(next.text)
	}
	candidates, first := delimiters, 0
	if len(l.ahead) > 0 {
		// Excel takes the delimiter from such a line.
		if sep, ok := strings.CutPrefix(strings.ToLower(strings.Trim(l.ahead[0].text, "\"\r\n")), "sep="); ok && sep != "" {
			candidates, first = sep[:1], 1
		}
	}
	if len(r.options.Columns) > 0 && len(l.ahead) > first && !strings.Contains(strings.ToLower(l.ahead[first].text), errorColumn) {
		l.ahead = l.ahead[first:]
		r.useColumns(candidates)
		return nil
	}
	var best struct{ known, cells, end int }
	for start := first; start < len(l.ahead) && (best.known == 0 || !r.options.FirstMatch); start++ {
		for _, delimiter := range []byte(candidates) {
			trial := r.trial(start, delimiter)
			row, err := trial.split()
			if err != nil || row.Problem != "" {
				continue
			}
			known := count(row.Cells, isColumn)
			cells := count(row.Cells, isFilled)
			if known > best.known || (known == best.known && cells > best.cells && (known == 0 || r.HeaderLine == row.Line)) {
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
		r.options.Note(fmt.Sprintf("the header is in line %d; skipping %s above it", r.HeaderLine, english.Count(above, "line")))
	}
	r.quotedHeader = strings.HasPrefix(l.ahead[r.HeaderLine-1].text, `"`)
	l.ahead = l.ahead[best.end:]
	r.findMarks()
	return nil
}

// trial returns a reader for the lines that were read ahead, from one of them on.
func (r *Reader) trial(start int, delimiter byte) *Reader {
	return &Reader{Delimiter: delimiter, options: r.options, lines: &lines{ahead: r.lines.ahead[start:], end: r.lines.end, err: io.EOF}}
}

// useColumns prepares for a file without a header. It chooses the delimiter that gives the most lines
// one cell for each column.
func (r *Reader) useColumns(candidates string) {
	r.Header, r.Delimiter = r.options.Columns, candidates[0]
	best := 0
	for _, delimiter := range []byte(candidates) {
		score := 0
		for start := range r.lines.ahead {
			switch row, _ := r.trial(start, delimiter).split(); { // a row that cannot be read has no cells
			case len(row.Cells) == len(r.Header):
				score += headerLinesMax
			case len(row.Cells) > 1:
				score++
			}
		}
		if score > best {
			best, r.Delimiter = score, delimiter
		}
	}
	// The file may have a header after all.
	trial := r.trial(0, r.Delimiter)
	if row, err := trial.split(); err == nil && count(row.Cells, r.options.IsColumn) == len(r.Header) {
		r.HeaderLine, r.lines.ahead = row.Line, trial.lines.ahead
	}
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

// split reads one record. Unlike encoding/csv, it accepts a quote within a cell (a 5" disk) and yet
// notices a quote that is never closed, and it limits the size of the record.
func (r *Reader) split() (Row, error) {
	first, err := r.lines.next()
	if err != nil {
		return Row{}, err
	}
	if r.options.Quoting == Backslash && first.text != "" {
		return r.splitEscaped(first)
	}
	row := Row{Line: first.number, Problem: first.problem, Cells: make([]string, 0, len(r.Header)+len(r.marks))}
	for rest, more, joined := first.text, true, false; more; {
		quoted, isQuoted := strings.CutPrefix(strings.TrimLeft(rest, " "), `"`)
		var cell, plain string
		isQuoted = isQuoted && r.options.Quoting != NoQuoting
		if isQuoted {
			cell, rest, err = r.unquote(quoted, &row, &joined)
			if err != nil {
				return Row{}, err
			}
			// The survey of a stream has not seen this line.
			if r.options.Quoting == "" && !r.options.Legacy && !isCSV(r.Delimiter) && strings.IndexByte(cell, r.Delimiter) >= 0 && joined {
				return Row{}, unclearQuote(row.Line)
			}
		}
		if i := strings.IndexByte(rest, r.Delimiter); i >= 0 {
			plain, rest = rest[:i], rest[i+1:]
		} else {
			plain = strings.TrimRight(rest, "\r\n")
			more = false
		}
		switch trimmed := strings.TrimSpace(plain); {
		case !isQuoted:
			cell = trimmed
		case trimmed != "" && joined:
			// The quote that seems to close the cell probably opens one in a later row.
			return Row{}, unclosed(row.Line)
		case trimmed != "":
			cell = `"` + cell + `"` + plain
			row.Problem = fmt.Sprintf(`cell %d has text after its closing quote; write a quote within quotes as ""`, len(row.Cells)+1)
			if strings.Contains(cell, `\"`) {
				row.Problem += ", or import the original file with --quoting backslash"
			}
		}
		r.addCell(&row, cell, isQuoted)
	}
	// Releases up to 0.6.0 exported a key's byte order mark without an escape. That of a joined file precedes its header.
	if r.Exact && first.marked && len(row.Cells) > 1 && !strings.HasPrefix(first.text, `"`) && !slices.Equal(row.Cells, r.Header) {
		row.Cells[0], _, _ = strings.Cut(byteOrderMark+first.text, string(r.Delimiter))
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
			if r.options.Legacy && !r.Exact {
				text = strings.TrimRight(text, "\r\n") + "\n"
			}
			out.WriteString(text)
			next, err := r.lines.next()
			if errors.Is(err, io.EOF) || out.Len() > RowBytesMax {
				return "", "", unclosed(row.Line)
			} else if err != nil {
				return "", "", err
			}
			if next.marked && (r.Exact || !r.options.Legacy) {
				out.WriteString(byteOrderMark)
			}
			text, *joined = next.text, true
			row.Problem = cmp.Or(row.Problem, next.problem)
		}
	}
}

func unclosed(line int64) error {
	return fmt.Errorf(`line %d: a quote is not closed, so the end of the row is unknown; close it, and write a quote within quotes as ""`,
		line)
}

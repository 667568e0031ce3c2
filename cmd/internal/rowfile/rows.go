package rowfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/english"
)

var (
	// footer matches the last line of psql, sqlcmd and pg_dump, and rule their line below the header.
	footer = regexp.MustCompile(`^(\(\d+ rows?( affected)?\)|\\\.)$`)
	rule   = regexp.MustCompile(`^[-+]*---[-+]*$`)
	// remark matches the start of a comment or a footnote, and a line of signs.
	remark = regexp.MustCompile(`^([#*(]|//|--)|:( |$)|^[^\pL\pN]+$`)
)

func (r *Reader) nextCSV() (Row, error) {
	for afterGap := false; ; {
		row, err := r.split()
		if err != nil {
			return Row{}, err
		}
		if r.OfBadRows {
			r.unmarkRow(&row)
		}
		lenient := !r.Exact && !r.options.Legacy
		switch {
		case !slices.ContainsFunc(row.Cells, isFilled):
			afterGap = true
		case slices.Equal(row.Cells, r.Header): // files that were joined repeat their header
		case lenient && len(row.Cells) == 1 && footer.MatchString(row.Cells[0]):
		case lenient && row.Line == r.HeaderLine+1 && rule.MatchString(strings.Join(row.Cells, "")):
		default:
			if lenient && row.Problem == "" {
				r.complete(&row, afterGap)
			} else if r.Exact && row.Problem == "" && r.isRemark(row, afterGap) {
				row.Problem = remarkProblem
			}
			r.fit(&row)
			return row, nil
		}
	}
}

// IfData ends the problem of a row that is probably no data. A file of bad rows has no such problems.
const IfData = "; if it is data, import it from the file of bad rows"

const remarkProblem = "the row looks like a remark, not like the rows of the table" + IfData

// isShort reports whether a row lacks the cell of a named column.
func (r *Reader) isShort(row Row) bool {
	return len(row.Cells) < len(r.Header) && slices.ContainsFunc(r.Header[len(row.Cells):], isFilled)
}

// isRemark reports whether a row looks like a comment or a footnote.
func (r *Reader) isRemark(row Row, afterGap bool) bool {
	short := r.isShort(row)
	if r.OfBadRows || (!short && !afterGap && !r.Exact) { // an export has no row with only a key
		return false
	}
	alone := len(r.Header) > 1 && count(row.Cells, isFilled) == 1
	words := strings.ContainsAny(row.Cells[0], " "+delimiters)
	return ((short || alone) && remark.MatchString(row.Cells[0])) || (words && ((short && (alone || afterGap)) || (alone && afterGap)))
}

// complete adds the empty cells that some programs omit at the end of a row, unless the row looks like
// a remark or may be cut off.
func (r *Reader) complete(row *Row, afterGap bool) {
	have := len(row.Cells)
	short := r.isShort(*row)
	switch {
	case r.OfBadRows:
	case r.isRemark(*row, afterGap):
		row.Problem = remarkProblem
		return
	case short && r.lines.cutOff():
		row.Problem = fmt.Sprintf("the last row has %s and no line end, but the header has %d; the file may be truncated%s",
			english.Count(have, "cell"), len(r.Header), IfData)
		return
	}
	if short {
		if !r.sawShort {
			r.options.Note(fmt.Sprintf("line %d has fewer cells than the header; the last columns of such rows are empty", row.Line))
		}
		row.Cells = append(row.Cells, make([]string, len(r.Header)-have)...)
		r.sawShort = true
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

// NullWord is how SQL clients print a missing value. It can also be text.
const NullWord = "NULL"

// addCell appends a cell. A null marker becomes an empty cell, unless it is quoted.
func (r *Reader) addCell(row *Row, cell string, quoted bool) {
	switch nulls := r.options.Nulls; {
	case r.Exact || r.options.Legacy || r.Header == nil:
	case len(cell) > 2 && strings.HasPrefix(cell, `="`) && strings.IndexByte(cell[2:], '"') == len(cell)-3:
		cell = cell[2 : len(cell)-1] // ="007" keeps a spreadsheet from dropping the zeros
	case quoted:
	case nulls == nil && cell == nullEscape, slices.Contains(nulls, cell):
		cell = ""
	case nulls == nil && cell == NullWord:
		row.NullWords = append(row.NullWords, len(row.Cells))
	}
	row.Cells = append(row.Cells, cell)
}

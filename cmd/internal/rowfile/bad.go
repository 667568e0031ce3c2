package rowfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The columns that are added to a bad row, and removed when it is read again.
const (
	lineColumn  = "import_line"
	errorColumn = "import_error"
)

// badMark matches these columns in JSON.
var badMark = regexp.MustCompile(`^\{\s*"` + lineColumn + `":\s*\d+,\s*"` + errorColumn + `":\s*"(?:[^"\\]|\\.)*"\s*,?`)

// formulaStarts are the characters at which a spreadsheet starts a formula, and the apostrophe that
// prevents it.
const formulaStarts = "=+-@\t\r\n'"

var negativeNumber = regexp.MustCompile(`^-\d+([.,]\d+)?$`)

// BadExtension returns the extension of a file of bad rows.
func (r *Reader) BadExtension() string {
	if r.Header == nil {
		return ".jsonl"
	}
	return ".csv"
}

// BadHeader returns the start of a file of bad rows. Excel needs the byte order mark to read UTF-8.
func (r *Reader) BadHeader() []byte {
	if r.Header == nil {
		return nil
	}
	return r.appendCells([]byte(byteOrderMark), append([]string{lineColumn, errorColumn}, r.Header...))
}

// AppendBad appends a row with its line and the reason, in the format of the file. No cell of a CSV
// file becomes a formula. Open reads the result as the original row. It is safe to call while
// another goroutine reads.
func (r *Reader) AppendBad(to []byte, row Row, reason string) []byte {
	if r.Header != nil {
		return r.appendCells(to, append([]string{strconv.FormatInt(row.Line, 10), reason}, row.Cells...))
	}
	rest, isObject := bytes.CutPrefix(row.JSON, []byte("{"))
	if isObject {
		quoted, _ := json.Marshal(reason) // a string always encodes
		to = fmt.Appendf(to, `{"%s":%d,"%s":%s`, lineColumn, row.Line, errorColumn, quoted)
		if string(bytes.TrimSpace(rest)) != "}" {
			to = append(to, ',')
		}
	}
	return append(append(to, rest...), '\n')
}

func (r *Reader) appendCells(to []byte, cells []string) []byte {
	delimiter := cmp.Or(r.BadDelimiter, r.Delimiter)
	for i, cell := range cells {
		if i > 0 {
			to = append(to, delimiter)
		}
		if startsFormula(cell) && !negativeNumber.MatchString(cell) {
			cell = "'" + cell
		}
		isMarker := cell == nullEscape || cell == NullWord || (cell != "" && slices.Contains(r.options.Nulls, cell))
		// A spreadsheet may split at another delimiter than the file's.
		if isMarker || strings.ContainsAny(cell, "\"\r\n"+delimiters+string(delimiter)) || strings.TrimSpace(cell) != cell {
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		to = append(to, cell...)
	}
	return append(to, "\r\n"...)
}

func startsFormula(cell string) bool {
	cell = strings.TrimLeft(cell, " ")
	return cell != "" && strings.IndexByte(formulaStarts, cell[0]) >= 0
}

// findMarks removes the added columns from the header.
func (r *Reader) findMarks() {
	for i, name := range slices.Backward(r.Header) {
		if strings.EqualFold(name, lineColumn) || strings.EqualFold(name, errorColumn) {
			r.marks = append(r.marks, i)
			r.OfBadRows = true
		}
	}
	if r.OfBadRows {
		r.Header = r.unmark(r.Header)
	}
}

// unmarkRow undoes AppendBad for a row.
func (r *Reader) unmarkRow(row *Row) {
	row.Cells = r.unmark(row.Cells)
	row.NullWords = slices.DeleteFunc(row.NullWords, func(i int) bool { return slices.Contains(r.marks, i) })
	for n, i := range row.NullWords {
		row.NullWords[n] -= count(r.marks, func(mark int) bool { return mark < i })
	}
}

// unmark removes the added columns and apostrophes.
func (r *Reader) unmark(cells []string) []string {
	for _, i := range r.marks {
		if i < len(cells) {
			cells = slices.Delete(cells, i, i+1)
		}
	}
	for i, cell := range cells {
		if rest, ok := strings.CutPrefix(cell, "'"); ok && startsFormula(rest) {
			cells[i] = rest
		}
	}
	return cells
}

func unmarkJSON(text []byte) []byte {
	if !bytes.Contains(text[:min(len(text), 32)], []byte(lineColumn)) {
		return text
	}
	return badMark.ReplaceAllLiteral(text, []byte("{"))
}

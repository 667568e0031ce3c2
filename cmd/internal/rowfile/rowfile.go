// Package rowfile reads the rows of CSV and JSON files as people save them, in constant memory, and
// writes bad rows so that they can be fixed and read again.
//
// It detects compression, encoding, line ends, delimiter and header. A row that cannot be read is
// returned with its problem. An error means that the start of the next row is unknown.
package rowfile

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
)

// RowBytesMax limits a row. It is above the JSON form of the largest turn.
const RowBytesMax = 32 << 20

// headBytes is how much of a file is inspected to detect its format.
const headBytes = 64 << 10

// A Row is one record of a file. It stays valid after the next one is read.
type Row struct {
	// Line is the physical line on which the row starts, from 1.
	Line int64
	// Cells has one text for each column of a CSV file, unless the row has a problem.
	Cells []string
	// JSON is the row of a JSON file, on one line. It is a valid object unless the row has a problem.
	JSON []byte
	// Problem says why the row cannot be read; empty if it can.
	Problem string
}

// A Reader reads the rows of a file.
type Reader struct {
	// Header has the names of the columns; nil for JSON.
	Header []string
	// HeaderLine is the line of the header.
	HeaderLine int64
	// Delimiter separates the cells of a CSV file.
	Delimiter byte
	// Exact keeps spaces around cells and the line ends within them. Set it before the first row.
	Exact bool
	// OfBadRows means that [Reader.AppendBad] wrote the file.
	OfBadRows bool

	lines *lines
	// stream reads JSON that is not one object on each line.
	stream *jsonStream
	// marks are the positions of the columns that AppendBad added, in descending order.
	marks []int
}

// Open detects the format of a file. isColumn reports whether a name is one that the header may
// have, which tells the header from a title. note gets remarks on guesses, also from later reads.
func Open(in io.Reader, isColumn func(name string) bool, note func(text string)) (*Reader, error) {
	text, err := decompress(in)
	if err != nil {
		return nil, err
	}
	head, err := text.Peek(headBytes)
	start := bytes.TrimLeft(head, " \t\r\n")
	switch {
	case err != nil && !errors.Is(err, io.EOF) && len(start) == 0:
		return nil, readError(err)
	case bytes.IndexByte(head[:min(len(head), 512)], 0) >= 0:
		return nil, errors.New("the file contains NUL bytes, so it is not text; save it as CSV or JSON Lines in UTF-8")
	case bytes.HasPrefix(start, []byte("<")):
		return nil, errors.New("the file is XML or HTML; save it as CSV or JSON Lines")
	}
	r := &Reader{lines: newLines(text, head, note)}
	if len(start) > 0 && !startsJSON(start) {
		return r, r.findHeader(isColumn)
	}
	r.OfBadRows = badMark.Match(start)
	if first, _, _ := bytes.Cut(start, []byte{r.lines.end}); bytes.HasPrefix(start, []byte("[")) || string(bytes.TrimSpace(first)) == "{" {
		r.stream = &jsonStream{text: text, line: 1, lineEnd: r.lines.end}
	}
	return r, nil
}

// Next returns the next row that is not empty, or io.EOF.
func (r *Reader) Next() (Row, error) {
	if r.Header != nil {
		return r.nextCSV()
	}
	return r.nextJSON()
}

// startsJSON tells JSON from a title in brackets.
func startsJSON(start []byte) bool {
	rest := bytes.TrimLeft(start[1:], " \t\r\n")
	return start[0] == '{' || start[0] == '[' && (len(rest) == 0 || strings.IndexByte(`{[]"`, rest[0]) >= 0)
}

// decompress returns the text of a file, with UTF-16 converted to UTF-8.
func decompress(in io.Reader) (*bufio.Reader, error) {
	raw := bufio.NewReaderSize(&stickyReader{from: in}, headBytes)
	head, _ := raw.Peek(headBytes) // the next read returns the error
	if bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		plain, err := gzip.NewReader(raw)
		if err != nil {
			return nil, readError(err)
		}
		raw = bufio.NewReaderSize(plain, headBytes)
		head, _ = raw.Peek(headBytes)
	}
	if problem := otherFormat(head); problem != "" {
		return nil, errors.New("the file is " + problem)
	}
	return bufio.NewReaderSize(&stickyReader{from: files.Text(raw)}, headBytes), nil
}

// stickyReader repeats the first error. A bufio.Reader reports it only once, also to Peek.
type stickyReader struct {
	from io.Reader
	err  error
}

func (r *stickyReader) Read(p []byte) (n int, err error) {
	if r.err == nil {
		n, r.err = r.from.Read(p)
	}
	return n, r.err
}

// otherFormat names a format that is not read, with the remedy; empty for all others.
func otherFormat(head []byte) string {
	const save, unpack = "; save the sheet as CSV UTF-8", "; unpack it first (only gzip is read directly)"
	starts := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	has := func(text string) bool { return bytes.Contains(head, []byte(text)) }
	switch zip := starts("PK\x03\x04"); {
	case zip && (has("xl/") || has("[Content_Types].xml")):
		return "an Excel workbook (xlsx)" + save
	case zip && has("opendocument"):
		return "an OpenDocument spreadsheet (ods)" + save
	case zip:
		return "a zip archive" + unpack
	case starts("\xd0\xcf\x11\xe0"):
		return "an Excel workbook (xls)" + save
	case starts("\x28\xb5\x2f\xfd"):
		return "compressed with zstd" + unpack
	case starts("\xfd7zXZ"):
		return "compressed with xz" + unpack
	case starts("BZh") && has("1AY&SY"):
		return "compressed with bzip2" + unpack
	case starts("7z\xbc\xaf"):
		return "a 7z archive" + unpack
	case starts("\x1f\x8b"):
		return "compressed twice" + unpack
	case len(head) > 262 && string(head[257:262]) == "ustar" && has("\x00"):
		return "a tar archive; unpack it first. For a backup, use 'ringmaster restore'"
	case starts("PAR1") && has("\x00"):
		return "in the Parquet format; convert it to CSV or JSON Lines"
	case starts("SQLite format 3"):
		return "a SQLite database; write its table to a CSV file"
	case starts("\xff\xfe\x00\x00") || starts("\x00\x00\xfe\xff"):
		return "in UTF-32; save it as UTF-8"
	}
	return ""
}

func readError(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the file is truncated; copy or download it again")
	case errors.Is(err, gzip.ErrChecksum) || errors.Is(err, gzip.ErrHeader):
		return fmt.Errorf("the file is damaged: %w", err)
	}
	return err
}

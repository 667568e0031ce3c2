// Package rowfile reads the rows of CSV and JSON files as people save them, in constant memory, and writes bad
// rows so that they can be fixed and read again. A [Mapper] turns the rows into requests.
//
// It detects compression, line ends, delimiter and header from the start of a file. Encoding and
// quoting depend on all lines, so [Survey] reads the file once before [Open] does. A row that cannot
// be read is returned with its problem. An error means that no further row can be read.
package rowfile

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding"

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
	// Cells holds one text for each column of a CSV file, unless the row has a problem.
	Cells []string
	// NullWords lists the positions of the cells that are [NullWord] without quotes, unless
	// Options.Nulls is set. The caller decides what they mean.
	NullWords []int
	// JSON is the row of a JSON file, on one line. It is a valid object unless the row has a problem.
	JSON []byte
	// Problem says why the row cannot be read; empty if it can.
	Problem string
}

// Options say how to read a file.
type Options struct {
	// IsColumn reports whether the header may have a name, which tells the header from a title.
	IsColumn func(name string) bool
	// FirstMatch takes the first line with such a name for the header. Otherwise it is the line with the most.
	FirstMatch bool
	// Note gets remarks on what the reader has concluded, also from later reads.
	Note func(text string)
	// Encoding and Quoting are detected unless they are set.
	Encoding encoding.Encoding
	Quoting  Quoting
	// Columns names the columns of a CSV file without a header.
	Columns []string
	// Nulls are the cells that stand for no value; nil: \N.
	Nulls []string
	// Legacy reads each line by itself, as the first version of the import did. The journal of an
	// import that this version began matches only such rows.
	Legacy bool

	// isUTF8 is the result of a survey.
	isUTF8 bool
}

// A Reader reads the rows of a file.
type Reader struct {
	// Header lists the names of the columns; nil for JSON.
	Header []string
	// HeaderLine is the line of the header; 0 if the file has none.
	HeaderLine int64
	// Delimiter separates the cells of a CSV file.
	Delimiter byte
	// Exact is for exports: it knows no null markers, and needs all cells. Set it before the first row.
	Exact bool
	// OfBadRows means that [Reader.AppendBad] wrote the file.
	OfBadRows bool
	// BadDelimiter separates the cells of bad rows; 0: Delimiter. Set it before the first bad row.
	BadDelimiter byte

	options Options
	lines   *lines
	// quotedHeader means that the header starts with a quote, and sawShort that a row lacked cells.
	quotedHeader, sawShort bool
	// stream reads JSON that is not one object on each line.
	stream *jsonStream
	// marks are the positions of the columns that AppendBad added, in descending order.
	marks []int
}

// Open detects the format of a file. The options must come from [Survey].
func Open(in io.Reader, o Options) (*Reader, error) { return open(in, o, false) }

func open(in io.Reader, o Options, surveying bool) (*Reader, error) {
	text, marked, err := decompress(in)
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
	d := &decoder{named: o.Encoding, isUTF8: o.isUTF8 || (marked && !o.Legacy), legacy: o.Legacy, note: o.Note, surveying: surveying}
	r := &Reader{options: o, lines: newLines(text, head, d)}
	firstLine, _, _ := bytes.Cut(start, []byte{r.lines.end})
	if bytes.Contains(firstLine, []byte(errorColumn)) {
		r.options.Quoting = Quotes // as AppendBad writes, whatever the original had
	}
	if len(start) > 0 && !startsJSON(start) {
		return r, r.findHeader()
	}
	r.OfBadRows = badMark.Match(start)
	if bytes.HasPrefix(start, []byte("[")) || string(bytes.TrimSpace(firstLine)) == "{" {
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
	return start[0] == '{' || (start[0] == '[' && (len(rest) == 0 || strings.IndexByte(`{[]"`, rest[0]) >= 0))
}

// decompress returns the text of a file, with UTF-16 converted to UTF-8. marked means that the file
// has a byte order mark or is UTF-16.
func decompress(in io.Reader) (text *bufio.Reader, marked bool, err error) {
	raw := bufio.NewReaderSize(&stickyReader{from: in}, headBytes)
	head, _ := raw.Peek(headBytes) // the next read returns the error
	if bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		plain, err := gzip.NewReader(raw)
		if err != nil {
			return nil, false, readError(err)
		}
		raw = bufio.NewReaderSize(plain, headBytes)
		head, _ = raw.Peek(headBytes)
	}
	if problem := otherFormat(head); problem != "" {
		return nil, false, errors.New("the file is " + problem)
	}
	marked = bytes.HasPrefix(head, []byte(byteOrderMark)) || bytes.IndexByte(head[:min(len(head), 512)], 0) >= 0
	return bufio.NewReaderSize(&stickyReader{from: files.Text(raw)}, headBytes), marked, nil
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
	case starts("PGDMP") || starts("--\n-- PostgreSQL database dump") || starts("-- MySQL dump") || starts("PRAGMA foreign_keys="):
		return "the dump of a whole database; write one table to a CSV file"
	case starts("\xff\xfe\x00\x00") || starts("\x00\x00\xfe\xff"):
		return "in UTF-32; save it as UTF-8"
	}
	return ""
}

func readError(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("the file is truncated; copy or download it again")
	case isCorrupt(err):
		return fmt.Errorf("the file is damaged, and earlier rows may be wrong too: %w", err)
	case errors.Is(err, gzip.ErrHeader):
		return fmt.Errorf("the file is damaged: %w", err)
	}
	return err
}

func isCorrupt(err error) bool {
	_, corrupt := errors.AsType[flate.CorruptInputError](err)
	return corrupt || errors.Is(err, gzip.ErrChecksum)
}

// CheckCompressed returns an error if a file has gzip data that is corrupt. The checksum follows the data, so the reader of the rows
// would report that only after all of them. It leaves other errors to that reader, because the rows before those are intact.
func CheckCompressed(in io.Reader) error {
	plain, err := gzip.NewReader(in)
	if err == nil {
		_, err = io.Copy(io.Discard, plain)
	}
	if isCorrupt(err) {
		return fmt.Errorf("the file is damaged (%w); copy or download it again", err)
	}
	return nil
}

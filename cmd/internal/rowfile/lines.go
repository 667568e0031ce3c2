package rowfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// A line is a physical line.
type line struct {
	number int64
	// text includes the line's end.
	text string
	// problem is set if the text is not UTF-8.
	problem string
}

// lines splits a text into lines, and converts them to UTF-8.
type lines struct {
	text *bufio.Reader
	// end is the byte that ends a line.
	end  byte
	read int64
	// ahead has the lines that were read to find the header.
	ahead []line
	err   error
	note  func(string)
	// sawUTF8 and saw1252 record the encodings of the text beyond ASCII.
	sawUTF8, saw1252 bool
}

func newLines(text *bufio.Reader, head []byte, note func(string)) *lines {
	l := &lines{text: text, end: '\n', note: note}
	if i := bytes.IndexAny(head, "\r\n"); i >= 0 && !bytes.HasPrefix(bytes.TrimLeft(head[i:], "\r"), []byte("\n")) {
		l.end = '\r'
	}
	return l
}

func (l *lines) next() (line, error) {
	if len(l.ahead) > 0 {
		first := l.ahead[0]
		l.ahead = l.ahead[1:]
		return first, nil
	}
	return l.readLine()
}

// readLine reads the line after those in ahead. It drops a line that a read error cut short.
func (l *lines) readLine() (line, error) {
	if l.err != nil {
		return line{}, l.err
	}
	text, err := l.text.ReadSlice(l.end)
	if errors.Is(err, bufio.ErrBufferFull) {
		text = bytes.Clone(text)
	}
	for errors.Is(err, bufio.ErrBufferFull) && len(text) <= RowBytesMax {
		var more []byte
		more, err = l.text.ReadSlice(l.end)
		text = append(text, more...)
	}
	l.read++
	switch {
	case len(text) > RowBytesMax:
		l.err = tooLong(l.read)
		return line{}, l.err
	case errors.Is(err, io.EOF):
		l.err = io.EOF
		if text = bytes.TrimSuffix(text, []byte("\x1a")); len(text) == 0 { // DOS ends files with Ctrl-Z
			return line{}, io.EOF
		}
	case err != nil:
		l.err = fmt.Errorf("line %d: %w", l.read, readError(err))
		return line{}, l.err
	}
	// Files that were joined have a byte order mark in the middle.
	return l.decode(l.read, bytes.TrimPrefix(text, []byte(byteOrderMark))), nil
}

const byteOrderMark = "\ufeff"

func tooLong(line int64) error {
	return fmt.Errorf("line %d: the row has more than %d MiB", line, RowBytesMax>>20)
}

// decode reads a text as UTF-8 or, if nothing speaks against it, as Windows-1252.
func (l *lines) decode(number int64, text []byte) line {
	if utf8.Valid(text) {
		l.sawUTF8 = l.sawUTF8 || utf8.RuneCount(text) < len(text)
		return line{number: number, text: string(text)}
	}
	decoded, plausible := fromWindows1252(text)
	switch {
	case l.sawUTF8:
		return line{number, string(text), "the row is not UTF-8, although earlier rows are"}
	case !plausible:
		return line{number, string(text), "the row is neither UTF-8 nor Windows-1252; save the file as UTF-8"}
	case !l.saw1252:
		l.saw1252 = true
		l.note(fmt.Sprintf("line %d is not UTF-8; reading it as Windows-1252: %q", number, firstAccented(decoded)))
	}
	return line{number: number, text: decoded}
}

// fromWindows1252 decodes a text. Western languages have few accented letters in a row, whereas
// the words of other scripts consist of such bytes.
func fromWindows1252(text []byte) (decoded string, plausible bool) {
	const accentedMax = 3
	var out strings.Builder
	accented := 0
	for _, b := range text {
		if accented++; b < utf8.RuneSelf {
			accented = 0
		}
		r := charmap.Windows1252.DecodeByte(b)
		if accented > accentedMax || accented > 0 && (r == utf8.RuneError || unicode.IsControl(r)) {
			return "", false
		}
		out.WriteRune(r)
	}
	return out.String(), true
}

// firstAccented returns the first word that is not ASCII.
func firstAccented(text string) string {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r < utf8.RuneSelf && !unicode.IsLetter(r) }) {
		if utf8.RuneCountInString(word) < len(word) {
			return word
		}
	}
	return ""
}

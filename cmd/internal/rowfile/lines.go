package rowfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// A line is a physical line.
type line struct {
	number int64
	// text includes the line's end.
	text string
	// problem is set if the text is not UTF-8.
	problem string
	// marked means that a byte order mark precedes the text.
	marked bool
}

// lines splits a text into lines, and converts them to UTF-8.
type lines struct {
	text *bufio.Reader
	// end is the byte that ends a line.
	end  byte
	read int64
	// ahead holds the lines that were read to find the header.
	ahead   []line
	err     error
	decoder *decoder
	// unended means that the last line of the file has no line end.
	unended bool
}

func newLines(text *bufio.Reader, head []byte, d *decoder) *lines {
	l := &lines{text: text, end: '\n', decoder: d}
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
		text = bytes.TrimSuffix(text, []byte("\x1a"))
		if len(text) == 0 { // DOS ends files with Ctrl-Z
			return line{}, io.EOF
		}
		l.unended = true
	case err != nil:
		l.err = fmt.Errorf("line %d: %w", l.read, readError(err))
		return line{}, l.err
	}
	// Files that were joined have a byte order mark in the middle.
	text, marked := bytes.CutPrefix(text, []byte(byteOrderMark))
	decoded, err := l.decoder.decode(l.read, text)
	decoded.marked = marked
	if err != nil {
		l.err = err
	}
	return decoded, err
}

// cutOff reports whether the line that next has returned is the last one, and has no line end.
func (l *lines) cutOff() bool { return l.unended && len(l.ahead) == 0 }

const byteOrderMark = "\ufeff"

func tooLong(line int64) error {
	return fmt.Errorf("line %d: the row has more than %d MiB", line, RowBytesMax>>20)
}

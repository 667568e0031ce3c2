// Package files reads text files in UTF-8 or UTF-16, replaces files atomically, and encrypts temporary files.
package files

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"unicode/utf16"
	"unicode/utf8"
)

// ReadText reads a file as UTF-8; see Text.
func ReadText(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(Text(f))
}

// Text converts UTF-8 and UTF-16 text to UTF-8 without a byte order mark. The text must begin
// with an ASCII character, which identifies UTF-16 even without the mark.
func Text(from io.Reader) io.Reader {
	text := bufio.NewReader(from)
	head, _ := text.Peek(3) // the first read returns the error
	skip := func(mark int) { _, _ = text.Discard(mark) }
	switch {
	case bytes.HasPrefix(head, []byte("\xef\xbb\xbf")):
		skip(3)
	case bytes.HasPrefix(head, []byte("\xff\xfe")):
		skip(2)
		return &utf16Reader{from: text, order: binary.LittleEndian}
	case bytes.HasPrefix(head, []byte("\xfe\xff")):
		skip(2)
		return &utf16Reader{from: text, order: binary.BigEndian}
	case len(head) > 1 && head[0] != 0 && head[1] == 0:
		return &utf16Reader{from: text, order: binary.LittleEndian}
	case len(head) > 1 && head[0] == 0 && head[1] != 0:
		return &utf16Reader{from: text, order: binary.BigEndian}
	}
	return text
}

// utf16Reader converts UTF-16 to UTF-8.
type utf16Reader struct {
	from  *bufio.Reader
	order binary.ByteOrder
	ready []byte
}

func (r *utf16Reader) Read(p []byte) (int, error) {
	for len(r.ready) < len(p) {
		unit, err := r.unit()
		if err != nil {
			if len(r.ready) > 0 {
				break // the next read gets the same error
			}
			return 0, err
		}
		char := rune(unit)
		if utf16.IsSurrogate(char) {
			low, _ := r.unit() // at the end of the text: 0, which makes no pair
			char = utf16.DecodeRune(char, rune(low))
		}
		r.ready = utf8.AppendRune(r.ready, char)
	}
	n := copy(p, r.ready)
	r.ready = r.ready[n:]
	return n, nil
}

func (r *utf16Reader) unit() (uint16, error) {
	var b [2]byte
	if _, err := io.ReadFull(r.from, b[:]); err != nil {
		return 0, err
	}
	return r.order.Uint16(b[:]), nil
}

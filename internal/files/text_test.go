package files

import (
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

func asUTF16(text string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestTextEncodings(t *testing.T) {
	text := "{\"value\":\"Größe 🎪\"}\r\n" + strings.Repeat("€", 5000)
	for name, saved := range map[string]string{
		"UTF-8":                             text,
		"UTF-8 with a mark":                 "\ufeff" + text,
		"UTF-16, little endian":             asUTF16("\ufeff"+text, binary.LittleEndian),
		"UTF-16, big endian":                asUTF16("\ufeff"+text, binary.BigEndian),
		"UTF-16 without a mark":             asUTF16(text, binary.LittleEndian),
		"UTF-16 without a mark, big endian": asUTF16(text, binary.BigEndian),
	} {
		for way, from := range map[string]io.Reader{
			"whole": strings.NewReader(saved), "byte by byte": iotest.OneByteReader(strings.NewReader(saved)),
		} {
			got, err := io.ReadAll(Text(from))
			if err != nil || string(got) != text {
				t.Errorf("%s, %s: %d bytes, %v; want the %d of the text", name, way, len(got), err, len(text))
			}
		}
	}
	for _, text := range []string{"", "a", "{}"} {
		if got, err := io.ReadAll(Text(strings.NewReader(text))); err != nil || string(got) != text {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
	if got, err := io.ReadAll(Text(strings.NewReader("\xff\xfea"))); err == nil {
		t.Errorf("half a character is read as %q", got)
	}
}

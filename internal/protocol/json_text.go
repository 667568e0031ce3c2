package protocol

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// CheckJSONText returns an error if package json would replace characters of a text by U+FFFD, which can turn different keys
// into one. Programs with UTF-16 strings write half of a surrogate pair when they cut a text within an emoji.
func CheckJSONText(text []byte) error {
	if !utf8.Valid(text) {
		return errors.New("it is not valid UTF-8")
	}
	for {
		at := bytes.IndexByte(text, '\\')
		if at < 0 {
			return nil
		}
		text = text[at:]
		switch first := escapedRune(text); {
		case !utf16.IsSurrogate(first):
			text = text[min(len(text), 2):] // the next byte may be a backslash
		case utf16.DecodeRune(first, escapedRune(text[escapeBytes:])) == utf8.RuneError:
			return fmt.Errorf("%s is only half of a character; the text was probably cut within an emoji", text[:escapeBytes])
		default:
			text = text[2*escapeBytes:]
		}
	}
}

const escapeBytes = len(`\u0000`)

// escapedRune returns the code of the \u escape that starts a text, or 0.
func escapedRune(text []byte) rune {
	if len(text) < escapeBytes || text[0] != '\\' || text[1] != 'u' {
		return 0
	}
	code, _ := strconv.ParseUint(string(text[2:escapeBytes]), 16, 16) // the decoder reports a malformed escape
	return rune(code)
}

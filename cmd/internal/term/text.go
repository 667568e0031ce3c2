package term

import (
	"strconv"
	"strings"
	"unicode"
)

// Printable escapes the characters of user text that a terminal would act on, such as line breaks
// and the start of a color code.
func Printable(text string) string {
	var out strings.Builder
	for _, r := range text {
		if unicode.IsGraphic(r) {
			out.WriteRune(r)
		} else {
			out.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		}
	}
	return out.String()
}

// Shortened cuts a text after so many characters, and marks the cut.
func Shortened(text string, runesMax int) string {
	if runes := []rune(text); len(runes) > runesMax {
		return string(runes[:runesMax]) + "..."
	}
	return text
}

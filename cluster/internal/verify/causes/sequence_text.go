package causes

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits of a text: a line longer than lineMax is broken into at most piecesMax of about pieceMax bytes.
const (
	lineMax   = 400
	pieceMax  = 120
	piecesMax = 8
)

// Printable replaces control characters with spaces.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !strconv.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// Wrap prepares the text of a violation for a terminal. It removes control characters except line
// breaks, breaks long lines, and leaves out the middle of very long ones.
func Wrap(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = Printable(strings.ReplaceAll(line, "\t", "    "))
		if len(lines[i]) > lineMax {
			lines[i] = strings.Join(pieces(lines[i]), "\n    ")
		}
	}
	return strings.Join(lines, "\n")
}

func pieces(line string) (list []string) {
	for most := lineMax / 2; len(line) > most; most = pieceMax { // the first piece has the guarantee and the place
		cut := strings.LastIndexByte(line[:most], ' ')
		if cut < most/2 {
			for cut = most; !utf8.RuneStart(line[cut]); {
				cut--
			}
		}
		list = append(list, line[:cut])
		line = strings.TrimLeft(line[cut:], " ")
	}
	list = append(list, line)
	if left := len(list) - piecesMax; left > 1 {
		const tail = 2
		list = append(list[:piecesMax-tail:piecesMax-tail],
			append([]string{fmt.Sprintf("... %d more lines ...", left)}, list[len(list)-tail:]...)...)
	}
	return list
}

package protogo

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
)

// Renumbered compares two versions of generated code, and describes the fields and enum values
// whose numbers differ. Stored messages have only the numbers, so they would be misread.
func Renumbered(before, after []byte) []string {
	var changes []string
	old, current := numbersOf(before), numbersOf(after)
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if now, kept := current[name]; kept && now != old[name] {
			changes = append(changes, fmt.Sprintf("%s from %s to %s", name, old[name], now))
		}
	}
	return changes
}

// numbered matches the start of a type, the tag of a field, or an enum constant.
var numbered = regexp.MustCompile(`(?m)^type (\w+) |protobuf:"\w+,(\d+),[^"]*?name=(\w+)|^\t(\w+) +\w+ = (-?\d+)\b`)

func numbersOf(code []byte) map[string]string {
	numbers, message := map[string]string{}, ""
	for _, m := range numbered.FindAllStringSubmatch(string(code), -1) {
		switch {
		case m[1] != "":
			message = m[1]
		case m[2] != "":
			numbers[message+"."+m[3]] = m[2]
		default:
			numbers[m[4]] = m[5]
		}
	}
	return numbers
}

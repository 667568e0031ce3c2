// Package english forms the plurals and lists in human-readable messages.
package english

import (
	"fmt"
	"strings"
)

// Plural returns the plural of a regular noun.
func Plural(noun string) string {
	if strings.HasSuffix(noun, "ch") {
		return noun + "es"
	}
	return noun + "s"
}

// Count returns "1 replica" or "2 replicas".
func Count[N int | uint64](n N, noun string) string {
	if n != 1 {
		noun = Plural(noun)
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// List joins items as in "a, b and c". Beyond most items, it only counts the rest: "a, b and 3 more".
func List(items []string, most int) string {
	switch n := len(items); {
	case n > most:
		return fmt.Sprintf("%s and %d more", strings.Join(items[:most], ", "), n-most)
	case n > 1:
		return strings.Join(items[:n-1], ", ") + " and " + items[n-1]
	}
	return strings.Join(items, "")
}

// Nodes is [List] for the names of nodes.
func Nodes(names []string) string { return List(names, 4) }

// Thousands formats a number in groups of three digits.
func Thousands(n int64) string {
	text := fmt.Sprint(n)
	var parts []string
	for len(text) > 3 {
		parts = append([]string{text[len(text)-3:]}, parts...)
		text = text[:len(text)-3]
	}
	return strings.Join(append([]string{text}, parts...), " ")
}

// Package english forms the plurals in human-readable messages.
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

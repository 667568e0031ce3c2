package term

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Quantity is "no replicas", "1 replica" or "2 replicas".
func Quantity(n int, one string) string {
	if n == 0 {
		return "no " + english.Plural(one)
	}
	return english.Count(n, one)
}

// Thousands formats a number in groups of three digits.
func Thousands(n int64) string { return english.Thousands(n) }

// Size formats a number of bytes, such as 1.5 MiB.
func Size(bytes uint64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB"}
	value, unit := float64(bytes), 0
	for value >= 1024 && unit < len(units)-1 {
		value /= 1024
		unit++
	}
	if unit == 0 {
		return fmt.Sprintf("%d B", bytes)
	}
	return fmt.Sprintf("%.1f %s", value, units[unit])
}

// Ago returns the time since t, such as 5m.
func Ago(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return apitypes.FormatDuration(time.Since(t))
}

// Millis formats milliseconds, rounded up to seconds.
func Millis(millis uint64) string {
	return (time.Duration((millis+999)/1000) * time.Second).String()
}

// ShortDuration writes 5m0s as 5m. Zero is "0", which pflag does not show as a default.
func ShortDuration(text string) string {
	switch {
	case text == "0s":
		return "0"
	case strings.HasSuffix(text, "h0m0s"):
		return strings.TrimSuffix(text, "0m0s")
	case strings.HasSuffix(text, "m0s"):
		return strings.TrimSuffix(text, "0s")
	}
	return text
}

// FailingActor describes a failing actor.
func FailingActor(t *apitypes.FailingActor) string {
	text := fmt.Sprintf("%s  %s (%s ago", t.Actor, t.Reason, time.Duration(t.AgoMillis*uint64(time.Millisecond)).Round(time.Second))
	if n := t.Panics + t.Overstays; n > 1 {
		text += fmt.Sprintf(", %d times in 10 minutes", n)
	}
	text += ")"
	if t.Quarantined > 0 {
		text += fmt.Sprintf("; %s quarantined", Quantity(int(t.Quarantined), "request"))
	}
	if t.RestsMillis > 0 {
		text += fmt.Sprintf("; backing off for %v", time.Duration(t.RestsMillis*uint64(time.Millisecond)).Round(time.Second))
	}
	return text
}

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

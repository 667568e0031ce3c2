package apitypes

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var daysPattern = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?)d`)

// ParseDuration parses a duration in Go's format, and also accepts spaces and days, as in
// "1d 12h". A number without a unit is an error, since some users mean seconds and others
// milliseconds. So is a negative duration.
func ParseDuration(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return d, nil
	}
	compact := strings.Join(strings.Fields(text), "")
	n, err := strconv.ParseFloat(compact, 64)
	switch {
	case err == nil && n == 0:
		return 0, nil
	case err == nil && n > 0 && !math.IsInf(n, 0):
		return 0, fmt.Errorf("the unit is missing; write %.20sms or %.20ss", compact, compact)
	}
	if parts := daysPattern.FindStringSubmatch(compact); parts != nil {
		days, err := strconv.ParseFloat(parts[1], 64)
		if err != nil {
			return 0, err
		}
		compact = strconv.FormatFloat(days*24, 'f', -1, 64) + "h" + compact[len(parts[0]):]
	}
	d, err := time.ParseDuration(compact)
	switch {
	case err != nil:
		return 0, errors.New("write a duration such as 300ms, 1.5s, 5m, 2h or 7d")
	case d < 0:
		return 0, errors.New("it is below zero")
	}
	return d, nil
}

// FormatDuration writes a duration in its largest unit: "40s", "5m", "2h", "3d".
func FormatDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(max(d, 0).Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours()/24))
}

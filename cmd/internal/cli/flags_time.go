package cli

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// timeLayouts are the notations of a date. None has day and month in an order that depends on the country.
var timeLayouts = func() (layouts []string) {
	for _, clock := range []string{" 15:04:05", " 15:04", ""} {
		for _, zone := range []string{"", "Z07:00", " Z07:00", "Z0700", " Z0700", " UTC"} {
			layouts = append(layouts, "2006-1-2"+clock+zone)
		}
	}
	return layouts
}()

var (
	dateAndClock = regexp.MustCompile(`(\d)T(\d)`)
	dayAndClock  = regexp.MustCompile(`^(today|yesterday)? ?(\d\d?:\d\d.*)?$`)
	weeks        = regexp.MustCompile(`^(\d{1,4}) ?(?:weeks?|w)`)
	unitWords    = regexp.MustCompile(`(d)ays?|(h)(?:ou)?rs?|(m)in(?:ute)?s?|(s)ec(?:ond)?s?`)
)

// ParseTime reads a point in time as people type it: an age such as 2h or "3 days ago", now, today,
// yesterday, a time of today, or a date with an optional time and zone. The default zone is that of now.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.ToLower(strings.Join(strings.Fields(unquote(text)), " "))
	if text == "now" {
		return now, nil
	}
	if parts := dayAndClock.FindStringSubmatch(text); parts != nil && text != "" {
		day := now
		if parts[1] == "yesterday" {
			day = now.AddDate(0, 0, -1)
		}
		text = strings.TrimSpace(day.Format(time.DateOnly) + " " + parts[2])
	}
	date := dateAndClock.ReplaceAllString(strings.ToUpper(text), "$1 $2")
	for _, layout := range timeLayouts {
		zone := now.Location()
		if strings.HasSuffix(layout, "UTC") {
			zone = time.UTC
		}
		if t, err := time.ParseInLocation(layout, date, zone); err == nil {
			return t, nil
		}
	}
	if age, err := parseAge(text); err == nil {
		return now.Add(-age), nil
	}
	return time.Time{}, errors.New(`use an age (90m, 7d, "2 hours ago"), today, yesterday, 14:30, 2030-01-31 or 2030-01-31T14:30:00Z`)
}

func parseAge(text string) (time.Duration, error) {
	text = strings.TrimPrefix(strings.TrimSuffix(text, " ago"), "-")
	if parts := weeks.FindStringSubmatch(text); parts != nil {
		n, err := strconv.Atoi(parts[1])
		if err != nil {
			return 0, err
		}
		text = strconv.Itoa(7*n) + "d" + text[len(parts[0]):]
	}
	return apitypes.ParseDuration(unitWords.ReplaceAllString(text, "$1$2$3$4"))
}

package cli

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// TimeFlag is a flag with a point in time: what [ParseTime] reads, or "latest".
type TimeFlag struct {
	// Text is what the user typed.
	Text string
	// Time is zero if Latest is set, until the command has found the newest time.
	Time   time.Time
	Latest bool
	// Relative means that the same text names another time when the command is repeated.
	Relative bool
}

// Set implements pflag.Value.
func (t *TimeFlag) Set(text string) error {
	if strings.EqualFold(strings.TrimSpace(unquote(text)), "latest") {
		*t = TimeFlag{Text: text, Latest: true, Relative: true}
		return nil
	}
	now := time.Now().Truncate(time.Millisecond)
	at, err := ParseTime(text, now)
	if err != nil {
		return err
	}
	earlier, err := ParseTime(text, now.Add(-time.Nanosecond))
	*t = TimeFlag{Text: text, Time: at, Relative: err != nil || !earlier.Equal(at)}
	return nil
}

func (t *TimeFlag) String() string { return t.Text }

// Type implements pflag.Value.
func (*TimeFlag) Type() string { return "time" }

// IsSet reports whether the flag was given.
func (t *TimeFlag) IsSet() bool { return t.Text != "" }

// Explain tells the user how the value of a flag was understood.
func (t *TimeFlag) Explain(env *Env, flag string) {
	env.Say("--%s %s is %s", strings.TrimPrefix(flag, "--"), strings.Join(strings.Fields(t.Text), " "), DescribeTime(t.Time))
}

// DescribeTime shows a time in its own zone and in UTC, with its age.
func DescribeTime(t time.Time) string {
	const layout = "2006-01-02 15:04:05.999 MST"
	text := t.Format(layout)
	if _, offset := t.Zone(); offset != 0 {
		text += " (" + t.UTC().Format(layout) + ")"
	}
	age := time.Since(t).Round(time.Second)
	if age < 0 {
		return text + ", in " + time.Until(t).Round(time.Second).String()
	}
	return text + ", " + age.String() + " ago"
}

// ExactTime returns a text for which [ParseTime] returns the same time on any machine.
func ExactTime(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

var (
	// dateClockZone has no notation with day and month in an order that depends on the country.
	dateClockZone = regexp.MustCompile(`(?i)^(today|yesterday|\d{4}-\d\d?-\d\d?)?` +
		`(?:(?:^|[ t_]|\b-)(\d\d?(?::\d\d){0,2} ?[ap]m\b|\d\d?:\d\d(?::\d\d(?:[.,]\d+)?)?))? ?([-+a-z].*)?$`)
	// unixTime has seconds, milliseconds, microseconds or nanoseconds from 2001 to 2033; later times need the @. A number
	// that starts with 20 may be a date without separators.
	unixTime = regexp.MustCompile(`^(@\d{10}|1\d{9})(?:\.(\d{1,9})|((?:\d{3}){0,3}))$`)
	// namedMonth matches the output of date in English locales, and the dates of mail and HTTP. It captures the day with the
	// month, the year, the time with the zone, and the year again.
	namedMonth = regexp.MustCompile(`(?i)^(?:[a-z]{3},? )?([a-z]{3} \d\d?|\d\d? [a-z]{3}),?( \d{4})? (\d\d?:.*?)( \d{4})?$`)
	// slashedDate has the year first, as in the lines of Go's log package. basicTime is ISO 8601 without separators.
	slashedDate = regexp.MustCompile(`^(\d{4})/(\d\d?)/(\d\d?)\b`)
	basicTime   = regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)[Tt](\d\d)(\d\d)(\d\d)`)
	weeks       = regexp.MustCompile(`^(\d{1,4}) ?(?:weeks?|w)`)
	unitWords   = regexp.MustCompile(`(d)ays?|(h)(?:ou)?rs?|(m)in(?:ute)?s?|(s)ec(?:ond)?s?`)

	errTimeNotation = errors.New(`use an age (-10m, 7d, "2 hours ago"), today, yesterday, 14:30, "14:30 Europe/Berlin", ` +
		`2030-01-31 or 2030-01-31T14:30:00Z`)
)

// ParseTime reads a point in time as people type it: an age such as 2h or "3 days ago", now, today,
// yesterday, a time of today, a date with an optional time and zone, a Unix time, or the output of date. The default
// zone is that of now. A time that a change of daylight saving time skips or repeats is an error.
func ParseTime(text string, now time.Time) (time.Time, error) {
	text = strings.TrimPrefix(text, "\ufeff") // from a file that Windows wrote
	text = strings.Join(strings.Fields(unquote(text)), " ")
	if strings.EqualFold(text, "now") {
		return now, nil
	}
	if strings.HasPrefix(strings.TrimPrefix(text, "-"), "+") {
		return time.Time{}, errors.New("a plus sign means the future; write an age as -10m")
	}
	if parts := unixTime.FindStringSubmatch(text); parts != nil {
		elapsed, err := time.ParseDuration(strings.TrimPrefix(parts[1], "@") + "." + parts[2] + parts[3] + "s")
		return time.Unix(0, 0).Add(elapsed).In(now.Location()), err
	}
	parts := dateClockZone.FindStringSubmatch(withNumericDate(text))
	if parts == nil || parts[1]+parts[2] == "" {
		age, err := parseAge(strings.ToLower(text))
		if err != nil {
			return time.Time{}, errTimeNotation
		}
		return now.Add(-age), nil
	}
	if parts[2] == "" && strings.IndexAny(parts[3], "+-") == 0 { // it could be a time of day or an offset
		return time.Time{}, errTimeNotation
	}
	in, err := parseZone(parts[3], now)
	if err != nil {
		return time.Time{}, err
	}
	day := strings.ToLower(parts[1])
	clock := strings.ToUpper(strings.ReplaceAll(parts[2], " ", ""))
	switch day {
	case "", "today":
		day = now.In(in.location).Format(time.DateOnly)
	case "yesterday":
		day = now.In(in.location).AddDate(0, 0, -1).Format(time.DateOnly)
	}
	if start, err := time.ParseInLocation("2006-1-2", day, in.location); err == nil && clock == "" {
		return start, nil
	}
	for _, layout := range []string{"15:04:05", "15:04", "3:04:05PM", "3:04PM", "3PM"} {
		if shown, err := time.Parse("2006-1-2 "+layout, day+" "+clock); err == nil {
			return in.resolve(shown)
		}
	}
	return time.Time{}, errTimeNotation
}

// withNumericDate rewrites the other notations of a date for dateClockZone.
func withNumericDate(text string) string {
	text = slashedDate.ReplaceAllString(text, "$1-$2-$3")
	text = basicTime.ReplaceAllString(text, "$1-$2-$3 $4:$5:$6")
	parts := namedMonth.FindStringSubmatch(text)
	if parts == nil {
		return text
	}
	for _, layout := range []string{"Jan 2 2006", "2 Jan 2006"} {
		if day, err := time.Parse(layout, parts[1]+parts[2]+parts[4]); err == nil {
			return day.Format(time.DateOnly) + " " + parts[3]
		}
	}
	return text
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

package cron

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A field is one position of an expression.
type field struct {
	name      string
	low, high int
	// names lists the names of the values, starting at low.
	names []string
}

// Positions in an expression with seconds.
const (
	hourField    = 2
	dayField     = 3
	monthField   = 4
	weekdayField = 5
)

var allFields = []field{
	{"second", 0, 59, nil},
	{"minute", 0, 59, nil},
	{"hour", 0, 23, nil},
	{"day", 1, 31, nil},
	{"month", 1, 12, strings.Fields("JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC")},
	{"weekday", 0, 7, strings.Fields("SUN MON TUE WED THU FRI SAT")},
}

var (
	years       = regexp.MustCompile(`^\d{4}\b`)
	lastWeekday = regexp.MustCompile(`(?i)^(\d|[a-z]{3})?L$`)
	// quartzWeekday matches a weekday number that Quartz accepts, but not a step or an occurrence.
	quartzWeekday = regexp.MustCompile(`(^|[,-])0?[1-7]`)
	sundayAsZero  = regexp.MustCompile(`(^|[,-])0+($|\D)`)
)

// checkFields rejects what the parser would read differently from the expression's author. It
// returns the expression in a form that every release reads alike, because timers store it.
func checkFields(expression string) (string, error) {
	fields := strings.Fields(expression)
	if err := checkDialect(fields); err != nil {
		return "", err
	}
	if (len(fields) != 5 && len(fields) != 6) || strings.HasPrefix(expression, "@") {
		return expression, nil // the parser reports it
	}
	first := len(allFields) - len(fields)
	for i := range fields {
		f := allFields[first+i]
		items := strings.Split(fields[i], ",")
		for j, item := range items {
			var err error
			items[j], err = f.check(item)
			if err != nil {
				return "", fmt.Errorf("%s %.30q: %w", f.name, fields[i], err)
			}
		}
		checked := strings.Join(items, ",")
		// A day field that starts with * must match together with the other day field.
		if (first+i == dayField || first+i == weekdayField) && isWildcard(fields[i]) && !isWildcard(checked) &&
			!isWildcard(fields[dayField+weekdayField-2*first-i]) {
			return "", fmt.Errorf("%s %.30q: the step selects one value; write %s", f.name, fields[i], checked)
		}
		fields[i] = checked
	}
	return strings.Join(fields, " "), nil
}

func isWildcard(text string) bool {
	return strings.HasPrefix(text, "*") || strings.HasPrefix(text, "?")
}

// checkDialect recognizes the expressions of schedulers with other fields or weekday numbers.
func checkDialect(fields []string) error {
	const weekdays = "write weekdays as names, such as MON"
	switch {
	case len(fields) == 7 && (fields[6] == "*" || years.MatchString(fields[6])):
		return errors.New("its seventh field is a year, as in Quartz; remove that field, and " + weekdays)
	case len(fields) != 6:
		return nil
	case fields[hourField] == "?" || fields[monthField] == "?" || years.MatchString(fields[5]):
		return errors.New("its sixth field is a year, as in Amazon EventBridge; remove that field, and " + weekdays)
	case fields[dayField] == "?" && quartzWeekday.MatchString(fields[weekdayField]) && !sundayAsZero.MatchString(fields[weekdayField]):
		return errors.New("weekday 1 is Sunday in Quartz and Monday in crontab; " + weekdays)
	}
	return nil
}

// check checks one item of a list. It replaces a step that selects one value by that value.
func (f field) check(item string) (string, error) {
	span, stepText, stepped := strings.Cut(item, "/")
	from, to, ranged := strings.Cut(span, "-")
	weekday := f.name == "weekday"
	switch {
	case item == "":
		return "", errors.New("the list has an empty item")
	case span == "":
		return "", errors.New("a step needs a range before it, as in */5; if this is the command of a crontab line, remove it")
	case strings.Contains(item, "?") && !weekday && f.name != "day":
		return "", errors.New("only day and weekday take ?; use *")
	case ranged && isWildcard(from):
		return "", errors.New("a range needs a first value")
	case from == "H" || strings.HasPrefix(from, "H("):
		return "", errors.New("the H of Jenkins is not supported; choose a value")
	case weekday && lastWeekday.MatchString(item):
		return "", errors.New("write the last Friday of a month as FRI#L, and Saturday as SAT")
	case !stepped:
		return item, nil
	}
	step, err := strconv.Atoi(stepText)
	low, high, known := f.low, f.high, err == nil
	if known && from != "*" && from != "?" {
		low, known = f.value(from)
	}
	if known && ranged {
		high, known = f.value(to)
	}
	cycle := f.high - f.low + 1
	size := (high-low+cycle)%cycle + 1
	if weekday {
		cycle = 7 // Sunday is both 0 and 7
	}
	switch {
	case !known:
		return item, nil // the parser reports it
	case step > cycle:
		return "", fmt.Errorf("a step starts again after %d values, so it cannot be %d; for an interval, use actors.Every", cycle, step)
	case weekday && !ranged && low > 0:
		return "", errors.New("schedulers disagree on where this step ends; list the days, such as MON,WED,FRI")
	case step > 1 && step >= size:
		return strconv.Itoa(low), nil
	}
	return item, nil
}

// value reads a number or a name.
func (f field) value(text string) (n int, valid bool) {
	if i := slices.Index(f.names, strings.ToUpper(text)); i >= 0 {
		return f.low + i, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && f.low <= n && n <= f.high
}

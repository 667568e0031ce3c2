package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// A DateOrder is the order of day, month and year in a date.
type DateOrder string

// The orders.
const (
	DayFirst   DateOrder = "dmy"
	MonthFirst DateOrder = "mdy"
	YearFirst  DateOrder = "ymd"
)

// A TimeUnit says what a time that is a number counts.
type TimeUnit string

const (
	// excelDays counts the days since 1899-12-30, as spreadsheets do.
	excelDays TimeUnit = "excel"
	// compactDate is no count, but a date without separators.
	compactDate TimeUnit = "compact"
)

// units maps each unit to its duration.
var units = map[TimeUnit]time.Duration{
	"unix": time.Second, "unix-ms": time.Millisecond, "unix-us": time.Microsecond, "unix-ns": time.Nanosecond, excelDays: 24 * time.Hour,
}

// SetDateFormat sets Order or Unit from a value of the flag --date-format.
func (c *MapperConfig) SetDateFormat(name string) error {
	order := DateOrder(name)
	switch unit := TimeUnit(name); {
	case (order == DayFirst || order == MonthFirst || order == YearFirst) && cmp.Or(c.Order, order) == order:
		c.Order = order
	case units[unit] != 0 && cmp.Or(c.Unit, unit) == unit:
		c.Unit = unit
	default:
		return errors.New("use one of dmy, mdy and ymd for dates, and one of unix, unix-ms, unix-us, unix-ns and excel for numbers")
	}
	return nil
}

// clockPattern follows a date: the time of day, AM or PM, and the zone. A zone's abbreviation has
// several meanings, so it needs an offset before it.
const clockPattern = `(?:(?:T|,? +)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)? ?([AP]M)?` +
	`(?: ?(Z|UTC|GMT|(?:UTC|GMT)?[+-]\d\d(?::?\d\d)?)(?: [A-Z]{3,5}| \(.*\))?)?)?$`

var (
	// datePattern matches three numbers, of which the first or second may be the name of a month.
	datePattern = regexp.MustCompile(`^(?:(?:MON|TUE|WED|THU|FRI|SAT|SUN)[A-Z]*,? )?` +
		`(\d{1,4}|[A-Z]{3,9})([-/., ]+|年)(\d\d?|[A-Z]{3,9})(?:[-/., ]+|月)(\d{4}|\d\d?)[.日]?` + clockPattern)
	// basicPattern matches ISO 8601 without separators.
	basicPattern  = regexp.MustCompile(`^((?:19|20)\d\d)(\d\d)(\d\d)(?:T?(\d\d)(\d\d)(\d\d)?(Z|[+-]\d{4})?)?$`)
	numberPattern = regexp.MustCompile(`^-?(\d{1,19})([.,]\d{1,20})?$`)

	errNoTime = errors.New("is not a time such as 2024-12-31T23:59:00Z, 2024/12/31, 31.12.2024 23:59 or Dec 31, 2024")
	errNoZone = errors.New("has no time zone; use --time-zone with a name such as UTC or Europe/Berlin")
)

// time reads a date with or without a time of day, or a number.
func (m *Mapper) time(field protoreflect.FieldDescriptor, text string) (time.Time, error) {
	t, zoned, ok := parseISO(text)
	c := m.conventionsOf(field)
	c.hasFullYear = c.hasFullYear || ok
	switch {
	case ok && zoned:
		return t, nil
	case ok:
		return m.inZone(t)
	case m.cfg.Legacy:
		return t, errNoTime
	case numberPattern.MatchString(text):
		return m.numericTime(c, text)
	default:
		return m.writtenTime(c, text)
	}
}

// parseISO reads ISO 8601, also as databases write it. A time without a zone is returned as UTC.
func parseISO(text string) (t time.Time, zoned, ok bool) {
	iso := strings.Replace(strings.ToUpper(text), " ", "T", 1)
	iso = strings.ReplaceAll(strings.Replace(iso, "UTC", "Z", 1), " ", "")
	for _, layout := range []string{
		time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04Z07:00",
		"2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly,
	} {
		if t, err := time.Parse(layout, iso); err == nil {
			return t, strings.Contains(layout, "Z"), true
		}
	}
	return t, false, false
}

// inZone returns the time at which the clocks of the configured zone show the same as wall does in UTC.
func (m *Mapper) inZone(wall time.Time) (time.Time, error) {
	zone := m.cfg.Zone
	switch {
	case zone == nil && m.cfg.Legacy:
		return wall, errNoZone
	case zone == nil:
		return wall, ambiguous("zone", "%v", errNoZone)
	case m.cfg.Legacy:
		return time.Date(wall.Year(), wall.Month(), wall.Day(), wall.Hour(), wall.Minute(), wall.Second(), wall.Nanosecond(), zone), nil
	}
	// The offsets differ if the clocks change on this day.
	const day = 24 * time.Hour
	offset := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	before := wall.Add(-offset(wall.Add(-day)))
	after := wall.Add(-offset(wall.Add(day)))
	fits := func(t time.Time) bool { return t.Add(offset(t)).Equal(wall) }
	switch {
	case fits(after) && !fits(before):
		return after, nil
	case fits(before) && (!fits(after) || before.Equal(after)), wall.Truncate(day).Equal(wall): // a date means the start of its day
		return before, nil
	case fits(before):
		return wall, fmt.Errorf("occurs twice in %s, because the clocks go back; add its offset", zone)
	}
	return wall, fmt.Errorf("does not exist in %s, because the clocks go forward; check --time-zone", zone)
}

// writtenTime reads a date with separators or the name of a month.
func (m *Mapper) writtenTime(c *conventions, text string) (time.Time, error) {
	text = strings.ToUpper(typographic.Replace(text))
	if p := basicPattern.FindStringSubmatch(text); p != nil {
		return m.assemble(p[1], p[2], p[3], []string{p[4], p[5], p[6], "", "", p[7]})
	}
	p := datePattern.FindStringSubmatch(text)
	if p == nil {
		return time.Time{}, errNoTime
	}
	a := p[1]
	separator := p[2]
	b := p[3]
	last := p[4]
	clock := p[5:]
	dotted, order := separator[0] == '.', m.cfg.Order
	c.hasFullYear = c.hasFullYear || len(a) == 4 || len(last) == 4
	switch {
	case len(a) == 4 && isDigits(a):
		order = YearFirst
	case len(last) != 4 && order == "":
		return time.Time{}, c.unclear("year", "has a year with two digits; use --date-format dmy, mdy or ymd")
	case !isDigits(a):
		order = MonthFirst
	case !isDigits(b) && (len(last) == 4 || order != YearFirst):
		order = DayFirst
	case order == "" || (order == YearFirst && len(last) == 4):
		var err error
		order, err = m.dateOrder(c, a, b, last, dotted)
		if err != nil {
			return time.Time{}, err
		}
	}
	switch order {
	case DayFirst:
		return m.assemble(last, b, a, clock)
	case MonthFirst:
		return m.assemble(last, a, b, clock)
	}
	return m.assemble(a, b, last, clock)
}

// unclear returns the error for a time that only a flag can explain.
func (c *conventions) unclear(question, text string) error {
	if c.hasFullYear && len(c.unit.proved) == 0 {
		return errors.New(text)
	}
	return ambiguous(question, "%s", text)
}

// dateOrder decides whether a is the day and b the month, or the other way around.
func (m *Mapper) dateOrder(c *conventions, a, b, year string, dotted bool) (DateOrder, error) {
	var fallback DateOrder
	if dotted {
		// The countries that write dots put the day first, and most have a decimal comma.
		fallback, m.pointMayGroup = DayFirst, m.pointMayGroup || m.survey != nil
	}
	_, dayFirst := date(year, b, a)
	_, monthFirst := date(year, a, b)
	switch {
	case dayFirst == monthFirst && (!dayFirst || atoi(a) == atoi(b)):
		return DayFirst, nil
	case dayFirst != monthFirst:
		order := map[bool]DateOrder{true: DayFirst, false: MonthFirst}[dayFirst]
		return order, errors.Join(c.order.prove(order, "--date-format"), m.file.order.prove(order, "--date-format"))
	}
	order := decide(&c.order, &m.file.order, fallback)
	if order == "" || m.survey != nil {
		return "", ambiguous(fmt.Sprint("order ", dotted), "may mean %s %d or %s %d; use --date-format dmy or --date-format mdy",
			time.Month(atoi(b)), atoi(a), time.Month(atoi(a)), atoi(b))
	}
	c.order.assumed = order
	return order, nil
}

// atoi returns 0 for an empty text.
func atoi(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// date returns the start of a day in UTC, and whether the day exists.
func date(year, month, day string) (time.Time, bool) {
	y := atoi(year)
	m := time.Month(atoi(month))
	d := atoi(day)
	for named := time.January; named <= time.December && m == 0; named++ {
		if len(month) >= 3 && strings.HasPrefix(strings.ToUpper(named.String()), month) {
			m = named
		}
	}
	if len(year) == 2 { // 1969 to 2068, as in POSIX
		y = 1969 + (y+31)%100
	}
	t := time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
	return t, isDigits(year) && len(year)%2 == 0 && t.Year() == y && t.Month() == m && t.Day() == d
}

// assemble returns a time. clock has the hour, minute, second, fraction, AM or PM, and zone; each may be empty.
func (m *Mapper) assemble(year, month, day string, clock []string) (time.Time, error) {
	t, exists := date(year, month, day)
	hour := atoi(clock[0])
	minute := atoi(clock[1])
	second := atoi(clock[2])
	half := clock[4]
	if !exists || hour > 23 || minute > 59 || second > 59 || (half != "" && (hour < 1 || hour > 12)) {
		return t, errors.New("is not a date and time that exists")
	}
	if half != "" {
		hour = hour%12 + map[string]int{"PM": 12}[half]
	}
	t = time.Date(t.Year(), t.Month(), t.Day(), hour, minute, second, atoi((clock[3] + "000000000")[:9]), time.UTC)
	if clock[5] == "" {
		return m.inZone(t)
	}
	offset := strings.ReplaceAll(strings.TrimLeft(clock[5], "ZUTCGM"), ":", "")
	if offset == "" {
		return t, nil
	}
	zone, err := time.Parse("-0700", (offset + "00")[:5])
	if err != nil {
		return t, errNoTime
	}
	_, seconds := zone.Zone()
	return t.Add(-time.Duration(seconds) * time.Second), nil
}

// unitsByDigits maps a number of digits to the unit in which such a number is a time of recent decades.
var unitsByDigits = map[int]TimeUnit{9: "unix", 10: "unix", 12: "unix-ms", 13: "unix-ms", 16: "unix-us", 19: "unix-ns"}

// numericTime reads a time that is a number.
func (m *Mapper) numericTime(c *conventions, text string) (time.Time, error) {
	unit := m.cfg.Unit
	if unit == "" {
		proved := unitsByDigits[len(numberPattern.FindStringSubmatch(text)[1])]
		if p := basicPattern.FindStringSubmatch(text); p != nil {
			if _, exists := date(p[1], p[2], p[3]); exists {
				proved = compactDate
			}
		}
		if proved != "" {
			if err := c.unit.prove(proved, "--date-format"); err != nil {
				return time.Time{}, err
			}
		}
		unit = c.unit.only()
		if unit == compactDate {
			return m.writtenTime(c, text)
		} else if unit == "" || m.survey != nil {
			return time.Time{}, c.unclear("unit",
				"is a number with an unknown unit; use --date-format unix, unix-ms, unix-us, unix-ns or excel")
		}
		c.unit.assumed = unit
	}
	count, _ := new(big.Rat).SetString(strings.Replace(text, ",", ".", 1)) // the pattern has matched
	count.Mul(count, big.NewRat(int64(units[unit]), 1))
	seconds, nanoseconds := new(big.Int).DivMod(new(big.Int).Quo(count.Num(), count.Denom()), big.NewInt(1e9), new(big.Int))
	if !seconds.IsInt64() || seconds.Int64() < -62135596800 || seconds.Int64() > 253402300799 {
		return time.Time{}, fmt.Errorf("is not between the years 1 and 9999 as %s; check --date-format", unit)
	}
	t := time.Unix(seconds.Int64(), nanoseconds.Int64()).UTC()
	if unit != excelDays {
		return t, nil
	}
	// Day 25569 is 1970-01-01. Before March 1900, spreadsheets disagree with each other.
	t = t.AddDate(0, 0, -25569).Round(time.Second)
	if t.Before(time.Date(1900, time.March, 1, 0, 0, 0, 0, time.UTC)) {
		return t, errors.New("is not a spreadsheet's date after February 1900")
	}
	return m.inZone(t)
}

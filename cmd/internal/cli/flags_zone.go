package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// zone is a time zone as the user named it.
type zone struct {
	location *time.Location
	// abbreviation is set if the name also chooses between standard and daylight saving time.
	abbreviation string
}

// abbreviatedZones has a zone for each common abbreviation. CST, IST and BST are missing, because each names
// several zones.
var abbreviatedZones = map[string]string{
	"WET": "Europe/Lisbon", "WEST": "Europe/Lisbon", "CET": "Europe/Berlin", "CEST": "Europe/Berlin",
	"EET": "Europe/Athens", "EEST": "Europe/Athens", "MSK": "Europe/Moscow",
	"EST": "America/New_York", "EDT": "America/New_York", "CDT": "America/Chicago",
	"MST": "America/Denver", "MDT": "America/Denver", "PST": "America/Los_Angeles", "PDT": "America/Los_Angeles",
	"HKT": "Asia/Hong_Kong", "JST": "Asia/Tokyo", "KST": "Asia/Seoul",
	"AEST": "Australia/Sydney", "AEDT": "Australia/Sydney", "NZST": "Pacific/Auckland", "NZDT": "Pacific/Auckland",
}

var (
	// utcOffset ignores an abbreviation after the offset, as Go and many logs print it.
	utcOffset = regexp.MustCompile(`^(?:UTC|GMT)? ?([-+])(0?\d|1[0-4])(?::?([0-5]\d))?(?: [A-Z]{3,5})?$`)
	zoneWord  = regexp.MustCompile(`[a-z]+`)
)

// parseZone reads an offset, an abbreviation or an IANA name. Without one, it returns the zone of now.
func parseZone(name string, now time.Time) (zone, error) {
	upper := strings.ToUpper(name)
	if parts := utcOffset.FindStringSubmatch(upper); parts != nil {
		offset, err := time.ParseDuration(parts[1] + parts[2] + "h" + cmp.Or(parts[3], "0") + "m")
		return zone{location: time.FixedZone("", int(offset.Seconds()))}, err
	}
	isLocal := func(months int) bool { return now.AddDate(0, months, 0).Format("MST") == upper }
	switch {
	case name == "":
		return zone{location: now.Location()}, nil
	case upper == "Z" || upper == "UTC" || upper == "GMT":
		return zone{location: time.UTC}, nil
	case slices.ContainsFunc([]int{0, -3, -6, -9}, isLocal):
		return zone{now.Location(), upper}, nil
	case abbreviatedZones[upper] != "":
		location, err := time.LoadLocation(abbreviatedZones[upper])
		return zone{location, upper}, err
	case strings.Contains(name, "/"):
		titled := zoneWord.ReplaceAllStringFunc(strings.ToLower(name), func(word string) string {
			return strings.ToUpper(word[:1]) + word[1:]
		})
		for _, spelling := range []string{name, titled} {
			if location, err := time.LoadLocation(spelling); err == nil {
				return zone{location: location}, nil
			}
		}
	}
	return zone{}, fmt.Errorf("the time zone %q is unknown or ambiguous; use UTC, an offset such as +01:00, "+
		"or a name such as America/Chicago", name)
}

// resolve returns the time at which the zone's clocks showed the date and the time of day of shown, which is in UTC.
func (z zone) resolve(shown time.Time) (time.Time, error) {
	var times []time.Time
	for _, near := range []time.Time{shown.AddDate(0, 0, -1), shown.AddDate(0, 0, 1)} {
		_, offset := near.In(z.location).Zone()
		t := shown.Add(-time.Duration(offset) * time.Second).In(z.location)
		if _, actual := t.Zone(); actual == offset && !slices.ContainsFunc(times, t.Equal) {
			times = append(times, t)
		}
	}
	text := shown.Format("2006-01-02 15:04")
	named := slices.IndexFunc(times, func(t time.Time) bool { return t.Format("MST") == z.abbreviation })
	switch {
	case len(times) == 0:
		return time.Time{}, fmt.Errorf("the clocks skipped %s for daylight saving time; use another time, or UTC", text)
	case named >= 0:
		return times[named], nil
	case z.abbreviation != "":
		// People say CET in summer too, and then may mean either offset.
		return time.Time{}, fmt.Errorf("at %s, the zone has %s, not %s; write that, or an offset such as %s",
			text, times[0].Format("MST"), z.abbreviation, times[0].Format("-07:00"))
	case len(times) > 1:
		return time.Time{}, fmt.Errorf("the clocks showed %s twice, as daylight saving time ended; "+
			"add %s for the first time or %s for the second", text, times[0].Format("-07:00"), times[1].Format("-07:00"))
	}
	return times[0], nil
}

package cron_test

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/cron"
)

func TestNext(t *testing.T) {
	const layout = "2006-01-02T15:04Z07:00"
	// times has a starting point and the runs that follow it.
	for _, c := range []struct{ name, expression, zone, times string }{
		{"weekdays, as typed", "\ufeff 0  9 * * mon-FRI\r\n", " Asia/Kathmandu\n", "2027-01-01T09:00+05:45 2027-01-04T09:00+05:45"},
		{"shorthand", "@Monthly", "UTC", "2027-01-01T00:00Z 2027-02-01T00:00Z"},
		{"seconds", "0 5 * * * *", "UTC", "2027-01-01T00:00Z 2027-01-01T00:05Z"},
		{"Quartz with names", "0 15 10 ? * MON#2", "UTC", "2027-01-01T00:00Z 2027-01-11T10:15Z"},
		{"Spring's Sunday", "0 0 9 ? * 0,3", "UTC", "2027-01-01T00:00Z 2027-01-03T09:00Z 2027-01-06T09:00Z"},
		{"every 60 minutes", "*/60 * * * *", "UTC", "2027-01-01T00:00Z 2027-01-01T01:00Z 2027-01-01T02:00Z"},
		{"every 24 hours", "5 */24 * * *", "UTC", "2027-01-01T00:05Z 2027-01-02T00:05Z"},
		{"either day", "0 0 13 * FRI", "UTC", "2027-01-02T00:00Z 2027-01-08T00:00Z 2027-01-13T00:00Z"},
		{"last day", "0 0 L * *", "UTC", "2028-02-01T00:00Z 2028-02-29T00:00Z 2028-03-31T00:00Z"},
		{"second Tuesday", "0 0 * * TUE#2", "UTC", "2027-01-01T00:00Z 2027-01-12T00:00Z"},
		{"leap day", "0 0 29 2 *", "Europe/Berlin", "2096-03-01T00:00Z 2104-02-29T00:00+01:00"},
		{"end of a leap year", "0 12 * * *", "Europe/Berlin", "2040-12-30T13:00Z 2040-12-31T12:00+01:00 2041-01-01T12:00+01:00"},
		{"skipped time", "30 2 * * *", "Europe/Berlin", "2025-03-29T02:30+01:00 2025-03-30T03:00+02:00 2025-03-31T02:30+02:00"},
		{"several skipped times", "0,30 2,3 * * *", "Europe/Berlin", "2025-03-30T00:00Z 2025-03-30T03:00+02:00 2025-03-30T03:30+02:00"},
		{"repeated time", "30 2 * * *", "Europe/Berlin", "2025-10-25T02:30+02:00 2025-10-26T02:30+02:00 2025-10-27T02:30+01:00"},
		{"hourly in spring", "30 * * * *", "Europe/Berlin", "2025-03-30T01:30+01:00 2025-03-30T03:30+02:00"},
		{
			"hourly in fall", "30 * * * *", "Europe/Berlin",
			"2025-10-26T01:30+02:00 2025-10-26T02:30+02:00 2025-10-26T02:30+01:00 2025-10-26T03:30+01:00",
		},
		{"skipped midnight", "@daily", "America/Sao_Paulo", "2018-11-03T00:00-03:00 2018-11-04T01:00-02:00 2018-11-05T00:00-02:00"},
		{"change of half an hour", "15 2 * * *", "Australia/Lord_Howe", "2025-10-04T02:15+10:30 2025-10-05T02:30+11:00"},
		{"skipped day", "0 9 * * *", "Pacific/Apia", "2011-12-29T09:00-10:00 2011-12-31T00:00+14:00 2011-12-31T09:00+14:00"},
	} {
		s, err := cron.Parse(c.expression, c.zone)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		times := strings.Fields(c.times)
		for i, want := range times[1:] {
			from, err := time.Parse(layout, times[i])
			if err != nil {
				t.Fatal(err)
			}
			// A new master may ask at any moment between two runs.
			next := s.Next(from)
			for _, at := range []time.Time{from, from.Add(next.Sub(from) / 30), from.Add(next.Sub(from) / 2), next.Add(-1)} {
				if got := s.Next(at).Format(layout); got != want {
					t.Errorf("%s: the run after %v is at %s, want %s", c.name, at, got, want)
				}
			}
		}
	}
}

func TestDailyMeansOncePerDay(t *testing.T) {
	for _, zone := range []string{
		"America/New_York", "America/Havana", "Europe/Dublin", "Africa/Casablanca", "Pacific/Chatham", "Antarctica/Troll",
	} {
		for _, clock := range []string{"0 0", "0 1", "59 1", "0 2", "50 2", "0 3"} {
			s, err := cron.Parse(clock+" * * *", zone)
			if err != nil {
				t.Fatal(err)
			}
			at := time.Date(2023, 12, 31, 12, 0, 0, 0, s.Zone())
			for day := 1; day <= 366; day++ {
				at = s.Next(at)
				if at.YearDay() != day {
					t.Fatalf("%q in %s: run %d of the year is at %v", s.Expression(), zone, day, at)
				}
			}
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for _, c := range []struct{ expression, zone, want string }{
		{"", "UTC", "needs 5 fields"},
		{"0 9 * *", "UTC", "and has 4"},
		{"0 9 * * Monday", "UTC", "three letters"},
		{"0 10 * * ? *", "UTC", "year, as in Amazon EventBridge"},
		{"0 10 ? * 2 *", "UTC", "EventBridge"},
		{"cron(0/15 * * * ? *)", "UTC", "EventBridge"},
		{"0 10 * * * 2027", "UTC", "EventBridge"},
		{"0 0 10 * * ? *", "UTC", "year, as in Quartz"},
		{"0 0 10 ? * 2-6", "UTC", "Sunday in Quartz"},
		{"0 0 10 ? * 6#3", "UTC", "Sunday in Quartz"},
		{"0 10 * * 5L", "UTC", "FRI#L"},
		{"0 10 * * FRI/2", "UTC", "list the days"},
		{", * * * * *", "UTC", `second ",": the list has an empty item`},
		{"0 9, * * *", "UTC", "empty item"},
		{"? 9 * * *", "UTC", "only day and weekday"},
		{"0 *-5 * * *", "UTC", "needs a first value"},
		{"/5 * * * *", "UTC", "as in */5"},
		{"0 5 * * * /usr/bin/backup", "UTC", "command of a crontab line"},
		{"H/15 * * * *", "UTC", "Jenkins"},
		{"*/90 * * * *", "UTC", "cannot be 90; for an interval, use actors.Every"},
		{"0 0 * * */14", "UTC", "cannot be 14"},
		{"0 0 */31 * MON", "UTC", "selects one value"},
		{"*/0 * * * *", "UTC", "positive"},
		{"0 24 * * *", "UTC", "maximum (23)"},
		{"0 0 30 2 *", "UTC", "never occurs"},
		{"0 0 31W 2 *", "UTC", "no date matches"},
		{"@every 1h", "UTC", "actors.Every"},
		{"CRON_TZ=UTC 0 9 * * *", "UTC", "separately"},
		{strings.Repeat("1,", 200) + "1 * * * *", "UTC", "more than 256"},
		{"@daily", "", "unknown time zone"},
		{"@daily", "Local", "unknown time zone"},
		{"@daily", "Europe//Berlin", "unknown time zone"},
		{"@daily", "Europe/Atlantis", "unknown time zone"},
		{"@daily", "europe/berlin", "case-sensitive"},
	} {
		if _, err := cron.Parse(c.expression, c.zone); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.30q in %q: error %v, want one with %q", c.expression, c.zone, err, c.want)
		}
	}
}

// After a downgrade, the previous release must read what timers store.
func TestStepOfOneValueIsStoredAsTheValue(t *testing.T) {
	for expression, want := range map[string]string{
		"*/60 */24 */31 */12 *":       "0 0 1 1 *",
		"0/60 30/30 9-17/12,20 * * ?": "0 30 9,20 * * ?",
		"0 22-2/5 * NOV-feb/4 1-5/7":  "0 22 * 11 1",
		"*/59 22-2/4 */30 */11 */7":   "*/59 22-2/4 */30 */11 */7",
	} {
		s, err := cron.Parse(expression, "UTC")
		if err != nil {
			t.Errorf("%q: %v", expression, err)
		} else if s.Expression() != want {
			t.Errorf("%q is stored as %q, want %q", expression, s.Expression(), want)
		}
	}
}

func TestStoredExpressionsKeepTheirMeaning(t *testing.T) {
	friday := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for expression, want := range map[string]string{
		"0 10 * * ? *":  "Fri 00:10",
		"0 0 10 ? * 2":  "Tue 10:00",
		"0 9,,17 * * *": "Fri 09:00",
		"0 0 * * FRI/2": "Sun 00:00",
	} {
		s, err := cron.ParseStored(expression, "UTC")
		if err != nil {
			t.Errorf("%q: %v", expression, err)
		} else if got := s.Next(friday).Format("Mon 15:04"); got != want {
			t.Errorf("%q runs on %s, want %s", expression, got, want)
		}
	}
}

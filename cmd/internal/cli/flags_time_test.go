package cli

import (
	"strings"
	"testing"
	"time"
)

func TestTime(t *testing.T) {
	now := time.Date(2030, 3, 1, 10, 0, 0, 0, time.FixedZone("", 2*60*60))
	for text, want := range map[string]string{
		"now":                       "2030-03-01 08:00:00",
		"90m":                       "2030-03-01 06:30:00",
		"-1h":                       "2030-03-01 07:00:00",
		"2 Hours ago":               "2030-03-01 06:00:00",
		"1 day 5 min":               "2030-02-28 07:55:00",
		"2w":                        "2030-02-15 08:00:00",
		"today":                     "2030-02-28 22:00:00",
		"yesterday":                 "2030-02-27 22:00:00",
		"yesterday 14:30":           "2030-02-28 12:30:00",
		"9:15":                      "2030-03-01 07:15:00",
		"09:15 UTC":                 "2030-03-01 09:15:00",
		"2030-01-31":                "2030-01-30 22:00:00",
		"'2030-1-5 14:30'":          "2030-01-05 12:30:00",
		"2030-01-31T14:30:05":       "2030-01-31 12:30:05",
		"2030-01-31t14:30:05.25z":   "2030-01-31 14:30:05",
		"2030-01-31T14:30:05-05:00": "2030-01-31 19:30:05",
		"2030-01-31 14:30:05 +0100": "2030-01-31 13:30:05",
		"2030/01/31 14:30:05":       "2030-01-31 12:30:05",
		"20300131T143005Z":          "2030-01-31 14:30:05",
		"\ufeff2030-01-31 14:30\r":  "2030-01-31 12:30:00",
		"2:30 pm":                   "2030-03-01 12:30:00",
		"yesterday 12am":            "2030-02-27 22:00:00",
		"14:30 CET":                 "2030-03-01 13:30:00",
		"23:30 pst":                 "2030-03-02 07:30:00",
		"14:30 UTC+5:30":            "2030-03-01 09:00:00",
		"14:30 GMT-3":               "2030-03-01 17:30:00",
		"2:30 America/New_York":     "2030-03-01 07:30:00",
		"14:30 america/new_york":    "2030-03-01 19:30:00",
		"21:00 Pacific/Honolulu":    "2030-03-01 07:00:00",
		"2030-10-27 02:30 CEST":     "2030-10-27 00:30:00",
		"2030-10-27 02:30 CET":      "2030-10-27 01:30:00",
		"2030-1-5 9:30 +0100 CET":   "2030-01-05 08:30:00",
	} {
		if got, err := ParseTime(text, now); err != nil || got.UTC().Format(time.DateTime) != want {
			t.Errorf("%q: got %v, %v; want %s UTC", text, got.UTC(), err, want)
		}
	}
	for _, text := range []string{"", "5", "01/02/2030", "1.2.2030", "2030-02-30", "25:00", "14:30 pm", "2 months", "14:30 +25", "soon"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

func TestAmbiguousTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"2030-10-27 02:30":     "add +02:00 for the first time or +01:00 for the second",
		"2030-03-31 02:30":     "the clocks skipped 2030-03-31 02:30",
		"2030-07-01 14:30 CET": "the zone has CEST, not CET",
		"14:30 IST":            `"IST" is unknown or ambiguous`,
		"14:30 Europe/Bern":    `"Europe/Bern" is unknown`,
	} {
		if got, err := ParseTime(text, time.Date(2030, 11, 1, 10, 0, 0, 0, berlin)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v; want an error with %q", text, got, err, want)
		}
	}
}

func TestTimeFlag(t *testing.T) {
	for text, relative := range map[string]bool{"Latest": true, "-10m": true, "now": true, "2030-01-31T14:30:05.123456789Z": false} {
		var f TimeFlag
		if err := f.Set(text); err != nil || f.Relative != relative || f.Latest != (text == "Latest") {
			t.Errorf("%q: got %+v, %v", text, f, err)
		}
		if !relative && ExactTime(f.Time) != text {
			t.Errorf("%q: got the exact time %s", text, ExactTime(f.Time))
		}
	}
}

func TestPastedTime(t *testing.T) {
	want := time.Date(2026, 12, 30, 14, 0, 0, 0, time.FixedZone("", 60*60))
	for _, text := range []string{
		"2026-12-30-14:00", "2026-12-30_14:00:00", "1798635600", "@1798635600", "1798635600.0", "1798635600000", "1798635600000000000",
		"Wed Dec 30 13:00:00 UTC 2026", "Wed Dec 30 02:00:00 PM CET 2026", "Wed 30 Dec 13:00:00 GMT 2026", "Wed Dec 30 16:00:00 +03 2026",
		"Wed, 30 Dec 2026 14:00:00 +0100", "Wed 30 Dec 2026 01:00:00 PM UTC", "Dec 30, 2026 14:00",
	} {
		if got, err := ParseTime(text, want.AddDate(0, 0, 2)); err != nil || !got.Equal(want) {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"+10m", "+1d", "-10:00", "2026-12-30-10", "2026-12-30+10:00", "today-1", "2026123014", "Dec 30 14:00"} {
		if got, err := ParseTime(text, want); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

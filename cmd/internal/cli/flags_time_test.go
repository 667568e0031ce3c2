package cli

import (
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
	} {
		if got, err := ParseTime(text, now); err != nil || got.UTC().Format(time.DateTime) != want {
			t.Errorf("%q: got %v, %v; want %s UTC", text, got.UTC(), err, want)
		}
	}
	for _, text := range []string{"", "5", "01/02/2030", "1.2.2030", "2030-02-30", "25:00", "2:30 pm", "2 months", "14:30 CET", "soon"} {
		if got, err := ParseTime(text, now); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

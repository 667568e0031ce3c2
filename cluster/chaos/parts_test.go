package chaos

import (
	"slices"
	"testing"
	"time"
)

func TestLaterPartContinuesTheTimeline(t *testing.T) {
	first := Outage{Actor: "counter/a", For: time.Second}
	later := Outage{Actor: "counter/b", From: time.Second, For: 2 * time.Second}
	r := &Result{Seconds: make([]Second, 1), Outages: []Outage{first}}
	r.mergeTimeline(&Result{Seconds: []Second{{Outage: new(later)}}, Outages: []Outage{later}}, 3*time.Second)

	later.From = 4 * time.Second
	if want := []Outage{later, first}; !slices.Equal(r.Outages, want) {
		t.Errorf("the outages are %v, want %v", r.Outages, want)
	}
	if len(r.Seconds) != 4 || *r.Seconds[3].Outage != later {
		t.Errorf("the seconds are %+v; want four, the last with %v", r.Seconds, later)
	}
}

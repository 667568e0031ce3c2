package members

import (
	"maps"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
)

func TestClocksAhead(t *testing.T) {
	const wrong = 10 * time.Minute
	tests := []struct {
		name string
		// others are their offsets from this node's clock.
		others []time.Duration
		want   map[string]time.Duration
	}{
		{"alone", nil, map[string]time.Duration{"self": 0}},
		{"one of three is ahead", []time.Duration{wrong, 0}, map[string]time.Duration{"self": 0, "a": wrong, "b": 0}},
		{"this one of three is ahead", []time.Duration{-wrong, -wrong}, map[string]time.Duration{"self": wrong, "a": 0, "b": 0}},
		{"one of two is ahead", []time.Duration{wrong}, map[string]time.Duration{"self": 0, "a": wrong}},
		{"two of four are ahead", []time.Duration{0, wrong, wrong}, map[string]time.Duration{"self": 0, "a": 0, "b": wrong, "c": wrong}},
		{
			"this one of four is behind",
			[]time.Duration{wrong, wrong, wrong},
			map[string]time.Duration{"self": -wrong, "a": 0, "b": 0, "c": 0},
		},
	}
	for _, test := range tests {
		members := []gossip.Member{
			{NodeID: "self", State: gossip.Alive, Self: true},
			{NodeID: "dead", State: gossip.Failed, ClockKnown: true, ClockAhead: time.Hour},
			{NodeID: "old", State: gossip.Alive},
		}
		for i, ahead := range test.others {
			members = append(members,
				gossip.Member{NodeID: string(rune('a' + i)), State: gossip.Alive, ClockKnown: true, ClockAhead: ahead})
		}
		if got := ClockAhead(members); !maps.Equal(got, test.want) {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

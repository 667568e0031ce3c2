package ringowner

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLargeMovesAlternateBetweenSenders(t *testing.T) {
	for _, tc := range []struct {
		name    string
		bytes   uint64
		sending map[string]int
		dead    int // so many of the first steps repair a group
		want    []protocol.GroupID
	}{
		{name: "large", bytes: moveBytes, want: []protocol.GroupID{0, 3, 5, 1, 4, 2}},
		{name: "a sender is busy", bytes: moveBytes, sending: map[string]int{"a": 2}, want: []protocol.GroupID{3, 5, 4, 0, 1, 2}},
		{name: "repairs stay first", bytes: moveBytes, dead: 3, want: []protocol.GroupID{0, 1, 2, 3, 5, 4}},
		{name: "small", bytes: 1000, want: []protocol.GroupID{0, 1, 2, 3, 4, 5}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			masters := map[protocol.GroupID]master{}
			var steps []step
			for p, node := range []string{"a", "a", "a", "b", "b", "c"} {
				masters[protocol.GroupID(p)] = master{node, &messages.ReplicaReport{Bytes: tc.bytes}}
				steps = append(steps, step{group: protocol.GroupID(p), urgency: urgentBalance})
				if p < tc.dead {
					steps[p].urgency = urgentDead
				}
			}
			var got []protocol.GroupID
			for _, s := range (&traffic{sending: tc.sending}).spread(steps, masters) {
				got = append(got, s.group)
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("the order is %v, want %v", got, tc.want)
			}
		})
	}
}

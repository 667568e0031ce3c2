package ringaudit

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// A replica votes once in a term, and a candidate votes for itself.
func TestVotes(t *testing.T) {
	for _, test := range []struct {
		name  string
		words []raftMessage
		want  int
	}{
		{
			"a candidate that votes for another", []raftMessage{
				{kind: raftVote, partition: 1, term: 6, from: 2, to: 1}, {kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 1},
			}, 1,
		},
		{
			"the same vote again", []raftMessage{
				{kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 1}, {kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 1},
			}, 0,
		},
		{
			"another term", []raftMessage{
				{kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 1}, {kind: raftVoteResp, partition: 1, term: 7, from: 2, to: 3},
			}, 0,
		},
		{
			"two votes", []raftMessage{
				{kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 1}, {kind: raftVoteResp, partition: 1, term: 6, from: 2, to: 3},
			}, 1,
		},
		{
			"two masters", []raftMessage{
				{kind: raftApp, partition: 1, term: 6, from: 1, to: 2}, {kind: raftHeartbeat, partition: 1, term: 6, from: 3, to: 2},
			}, 1,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			j := journal.New(func() time.Duration { return 0 }, nil)
			r := New(Config{Journal: j})
			for _, m := range test.words {
				r.sentMessage(Machine{}, m)
			}
			if len(j.Violations) != test.want {
				t.Errorf("got %q, want %d", j.Violations, test.want)
			}
		})
	}
}

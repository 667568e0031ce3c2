package trust

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestCertificateSpeaksForOneNode(t *testing.T) {
	t.Parallel()
	table := &messages.Table{Members: []*messages.Member{{NodeId: "A", Name: "ada"}, {NodeId: "B", Name: "bob"}}}
	for _, test := range []struct {
		about        string
		table        *messages.Table
		nodeID, name string
		down         string
		fits         bool
	}{
		{"a member", table, "A", "ada", "", true},
		{"a member under the name of another", table, "B", "ada", "", false},
		{"a member under the name of another that is down", table, "B", "ada", "A", false},
		{"an unknown node under the name of a member", table, "C", "ada", "", false},
		{"a new node in the place of one whose disk was lost", table, "C", "ada", "A", true},
		{"a new node", table, "C", "cyd", "", true},
		{"before there is a table", nil, "B", "ada", "", true},
	} {
		if err := nameFits(test.table, test.nodeID, test.name, func(id string) bool { return id != test.down }); (err == nil) != test.fits {
			t.Errorf("%s: got %v, want it accepted: %t", test.about, err, test.fits)
		}
	}
}

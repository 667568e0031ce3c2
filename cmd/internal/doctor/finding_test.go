package doctor

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWorstKeepsOnlyTheProblems(t *testing.T) {
	for _, test := range []struct {
		findings []Finding
		want     Finding
	}{
		{[]Finding{passed("n1"), passed("n2")}, Finding{Result: OK, Detail: "n1; n2"}},
		{
			[]Finding{passed("n1"), warning("renew", "n2"), warning("renew", "n3")},
			Finding{Result: Warning, Detail: "n2; n3", Fix: "renew"},
		},
		{
			[]Finding{warning("renew", "n1"), failure("start", "n2"), skipped("n3")},
			Finding{Result: Failure, Detail: "n1; n2", Fix: "renew; start"},
		},
	} {
		if diff := cmp.Diff(test.want, worst(test.findings)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

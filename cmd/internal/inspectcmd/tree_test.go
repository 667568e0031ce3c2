package inspectcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestTreeShowsFailures(t *testing.T) {
	views := threeNodes()
	n2 := views["id-n2"]
	at := time.Now().Add(-3 * time.Minute)
	n2.Supervised = []apitypes.SupervisedStatus{
		{Name: "replica/1", Restarts: 2, State: "restarted", Reason: "invariant: applied beyond commit", At: at},
		{Name: "replica/2", Restarts: 5, State: "gave up", Reason: "rows cannot be read", At: at},
		{Name: "ringowner", Restarts: 1, State: "restarted", Reason: "nil map", At: at},
	}
	n2.Partitions[2].Role, n2.Partitions[2].Failure = apitypes.RoleStopped, "rows cannot be read"
	n2.Partitions[1].Troubled = []apitypes.FailingActor{
		{Actor: "bank/a", Reason: "Add panicked: no", Panics: 4, Quarantined: 1, AgoMillis: 2000, RestsMillis: 3000},
	}
	first := views["id-n1"]
	first.Members[2].Standing, first.Members[2].StandingReason, first.Members[2].StandingSince = apitypes.StandingQuarantined,
		"3 of its replicas failed within 10m", at
	show := func(only string, says ...string) {
		t.Helper()
		s, err := showTree(first, views, only)
		if err != nil {
			t.Fatal(err)
		}
		p := new(term.Terminal).Page()
		s.Text(p)
		for _, want := range says {
			if !strings.Contains(p.String(), want) {
				t.Errorf("the tree does not say %q:\n%s", want, p.String())
			}
		}
	}
	show("", "ring owner  n1  epoch 3, 2 partitions, 3 replicas each",
		"│   ├── replica/1  master  2 restarts  -> restart here: invariant: applied beyond commit (3m ago)",
		"│   │   └── actor bank/a  backing off for 3s  1 request quarantined  4 restarts  -> quarantine: Add panicked: no (2s ago)",
		"│   ├── replica/2  stopped  5 restarts  -> restart elsewhere: rows cannot be read (3m ago)",
		"│   ├── ringowner  restarted  1 restart  -> restart here: nil map (3m ago)",
		"└── n3  alive  masters 0, replicas 0, coordinators 0  -> quarantine: 3 of its replicas failed within 10m (3m ago)",
		"3 replicas  healthy")
	show("n3", "    ├── replica/0  slave")
	if _, err := showTree(first, views, "n33"); err == nil ||
		!strings.Contains(err.Error(), `the nodes are n1, n2, n3. Did you mean "n3"?`) {
		t.Errorf("an unknown node: %v", err)
	}
}

package activity

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

func TestEachIncidentRaisesAnAlertForAWhile(t *testing.T) {
	var now time.Duration
	node := turnwatch.New([]*actors.Behavior{counter.Behavior()})
	node.Clock = func() int64 { return int64(now) }
	for _, incident := range protocol.Incidents() {
		node.CountIncident("counter", incident)
		node.CountIncident("counter", incident)
		now += time.Minute
		got := IncidentAlerts("n1", node)
		if len(got) != 1 || got[0].Name != string(incident) || !strings.Contains(got[0].Message, "2 turns of counter") {
			t.Errorf("got %v, want only the alert %s, for 2 turns", got, incident)
		}
		now += 10 * time.Minute
	}
}

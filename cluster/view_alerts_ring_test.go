package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/messages"
)

func TestRefusedAlerts(t *testing.T) {
	now := time.Now()
	table := &messages.Table{Epoch: 3, Level: ring.Level2, Members: []*messages.Member{{NodeId: "member"}}}
	for id, test := range map[string]struct {
		level uint32
		age   time.Duration
		want  string
	}{
		"member":  {2, time.Hour, ""},
		"linked":  {2, time.Hour, ""},
		"joining": {2, time.Second, ""},
		"old":     {1, time.Second, "feature level 1"},
		"cut off": {2, time.Hour, "no link"},
	} {
		m := gossip.Member{State: gossip.Alive, Since: now.Add(-test.age)}
		m.NodeID, m.Name, m.Level = id, id, test.level
		alerts := refusedAlerts([]gossip.Member{m}, []string{"linked"}, table, now)
		if (len(alerts) > 0) != (test.want != "") || len(alerts) > 0 && !strings.Contains(alerts[0].Message, test.want) {
			t.Errorf("%s: alerts %v, want %q", id, alerts, test.want)
		}
	}
}

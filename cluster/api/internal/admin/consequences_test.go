package admin

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

func TestPreviewsPromiseOnlyWhatWillHappen(t *testing.T) {
	const (
		drained     = messages.StandingState_STANDING_STATE_DRAINED
		leaving     = messages.StandingState_STANDING_STATE_LEAVING
		quarantined = messages.StandingState_STANDING_STATE_QUARANTINED
	)
	type states = map[string]messages.StandingState
	// n1 masters the system partition and two others, whose replicas are on the first three nodes.
	for _, c := range []struct {
		nodes, action, down string
		states              states
		want                string
	}{
		{"n1 n2 n3", "drain", "", nil, "n1 gives 2 masterships to other nodes."},
		{"n1 n2 n3", "drain", "", states{"n2": drained, "n3": leaving}, "n1 cannot be drained now: it keeps 2 masterships"},
		{"n1 n2 n3 n4", "drain", "n3", states{"n2": drained}, "n1 cannot be drained now"},
		{"n1", "drain", "", nil, "n1 cannot be drained now"},
		{"n1", "decommission", "", nil, "0 would remain. It keeps its replicas and stays a member until you add 3 nodes."},
		{"n1 n2 n3", "decommission", "", nil, "until you add 1 node. Meanwhile, n1 gives 2 masterships"},
		{"n1 n2 n3 n4", "decommission", "", nil, "2 masterships and 2 replicas of n1 move"},
		{"n1 n2 n3 n4", "decommission", "", states{"n4": leaving}, "2 would remain"},
		{"n1 n2 n3 n4", "decommission", "", states{"n4": quarantined}, "its replicas need n4 back in service"},
		{"n1 n2 n3 n4", "decommission", "n4", nil, "its replicas need n4 back in service"},
		{"n1 n2 n3", "undrain", "n1", nil, "once it is reachable again"},
		{"n1 n2 n3", apitypes.FaultStop, "", nil, "Other nodes take over"},
		{"n1 n2 n3", apitypes.FaultPause, "n2", nil, "leaves 2 partitions without a majority"},
		{"n1", apitypes.FaultStop, "", nil, "leaves 2 partitions without a majority"},
		{"n1", apitypes.FaultIsolate, "", nil, "has no effect"},
	} {
		table := &messages.Table{ReplicationFactor: 3}
		var replicas []*messages.ReplicaAddress
		for name := range strings.FieldsSeq(c.nodes) {
			table.Members = append(table.Members, &messages.Member{NodeId: name, Name: name})
			replicas = append(replicas, &messages.ReplicaAddress{NodeId: name})
			if state, has := c.states[name]; has {
				table.Standings = append(table.Standings, &messages.Standing{NodeId: name, State: state})
			}
		}
		for p := range uint64(3) {
			table.Assignments = append(table.Assignments, &messages.Assignment{Partition: p, Replicas: replicas[:min(len(replicas), 3)]})
		}
		o := &outlook{table: table, member: table.GetMembers()[0], down: map[string]bool{c.down: true}}
		got := describeFault(o, c.action, time.Minute, 0)
		if d, p := decisionOf(c.action); p == nil {
			got = d.stake(o, []string{"n1", "n1", "n1"})
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

package operator

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// threeNodes returns the statuses of a healthy cluster by node ID.
func threeNodes() map[string]*apitypes.Status {
	views, names := map[string]*apitypes.Status{}, []string{"n1", "n2", "n3"}
	for i, name := range names {
		s := &apitypes.Status{
			Name: name, NodeID: name, Epoch: 1, PartitionCount: 1, ReplicationFactor: 3,
			Health: &apitypes.HealthStatus{Epoch: 1, CanLose: 1},
		}
		for _, m := range names {
			s.Members = append(s.Members, apitypes.MemberStatus{Name: m, NodeID: m, State: "alive", Linked: true})
			s.Health.Members = append(s.Health.Members, apitypes.MemberHealth{Name: m, NodeID: m})
		}
		role := map[bool]string{true: apitypes.RoleMaster, false: apitypes.RoleSlave}[i == 0]
		for id := range uint64(2) {
			s.Partitions = append(s.Partitions, apitypes.PartitionStatus{ID: id, Role: role, Master: "n1", Replicas: names})
		}
		views[name] = s
	}
	return views
}

func TestDamageShowsInTheVerdict(t *testing.T) {
	views := threeNodes()
	if c := Merge(views["n1"], views); c.Word != apitypes.Healthy || c.CanLose != 1 {
		t.Fatalf("without damage: %+v", c.Verdict)
	}
	for text, d := range map[string]apitypes.Damage{
		"being repaired": {}, "start all nodes": {Unrepaired: 1},
		"actor delete": {Unrepaired: 1, Lost: 1}, "one node at a time": {NodeRecords: true},
	} {
		d.Count, d.Groups, d.Examples = 1, []uint64{1}, []string{"the state of cart/7"}
		own := threeNodes()
		reported := threeNodes()
		own["n3"].Damage, reported["n1"].Health.Members[2].Damage = &d, &d
		for _, v := range []*apitypes.Verdict{&Merge(own["n1"], own).Verdict, Judge(reported["n1"])} {
			all := fmt.Sprint(v.Reasons, v.Fixes)
			if v.Word != apitypes.Degraded || v.CanLose != 0 || !strings.Contains(all, text) ||
				!strings.Contains(all, "n3 has damaged data in 1 place (the state of cart/7)") {
				t.Errorf("%s: %+v", text, v)
			}
		}
	}
}

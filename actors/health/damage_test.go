package health

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestDamageLowersToleranceButNotReadiness(t *testing.T) {
	in := cluster("abcde", 5, "abcde", "abcde")
	for i, want := range []int32{1, 0, 0} {
		node := "abc"[i : i+1]
		in.Reports[node].Damage = &messages.DamageReport{Count: 1, Groups: []uint64{1}}
		v := Judge(in)
		if _, why := Lacks(v, node, true); v.GetCanLose() != want || why != "" || v.GetMembers()[i].GetDamage() == nil {
			t.Errorf("with damage on %d nodes: %v, want to lose %d; not ready: %q", i+1, v, want, why)
		}
	}
}

package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// cluster is the input of a test: members a, b, ... and partitions with replicas on them.
// Partition p's replica on the i-th member has the ID 10*p+i.
func cluster(members string, factor uint32, partitions ...string) *Input {
	in := &Input{
		Table:   &messages.Table{Epoch: 7, ReplicationFactor: factor, PartitionCount: uint32(len(partitions)) - 1},
		Reports: map[string]*messages.NodeReport{}, Fresh: map[string]bool{},
	}
	for _, m := range members {
		in.Table.Members = append(in.Table.Members, &messages.Member{NodeId: string(m), Name: "n" + string(m)})
		in.Reports[string(m)] = &messages.NodeReport{}
	}
	for p, on := range partitions {
		a := &messages.Assignment{Partition: uint64(p), Replicas: replicas(p, on)}
		in.Table.Assignments = append(in.Table.Assignments, a)
		in.Plan = append(in.Plan, strings.Split(on, ""))
		master(in, p, on, "", on)
	}
	return in
}

func idOf(p int, member rune) uint64 { return uint64(10*p) + uint64(member-'a') + 1 }

func ids(p int, on string) (list []uint64) {
	for _, m := range on {
		list = append(list, idOf(p, m))
	}
	return list
}

func replicas(p int, on string) (list []*messages.ReplicaAddress) {
	for _, m := range on {
		list = append(list, &messages.ReplicaAddress{NodeId: string(m), ReplicaId: idOf(p, m)})
	}
	return list
}

// master adds the report of a partition's master, which is the first voter.
func master(in *Input, p int, voters, outgoing, current string) {
	report := in.Reports[voters[:1]]
	report.Replicas = slices.DeleteFunc(report.Replicas, func(r *messages.ReplicaReport) bool { return r.GetPartition() == uint64(p) })
	id := idOf(p, rune(voters[0]))
	report.Replicas = append(report.Replicas, &messages.ReplicaReport{
		Partition: uint64(p), ReplicaId: id, Master: id, Term: 3,
		Voters: ids(p, voters), Outgoing: ids(p, outgoing), Current: ids(p, current),
	})
}

func stand(in *Input, member string, state messages.StandingState) {
	in.Table.Standings = append(in.Table.Standings, &messages.Standing{NodeId: member, State: state})
}

// summary prints a result on one line: how many nodes can be lost, the partitions that
// lack replicas, and for each member the missing and expected ones.
func summary(v *messages.ClusterHealth) string {
	text := fmt.Sprintf("lose %d;", v.GetCanLose())
	for _, p := range v.GetPartitions() {
		text += fmt.Sprintf(" p%d %d/%d -%s", p.GetPartition(), p.GetCurrent(), p.GetWanted(), strings.Join(p.GetLacking(), ""))
	}
	text += ";"
	for _, m := range v.GetMembers() {
		if m.GetMissing()+m.GetComing() > 0 {
			text += fmt.Sprintf(" %s missing %d expected %d", m.GetNodeId(), m.GetMissing(), m.GetComing())
		}
	}
	return text
}

func TestJudge(t *testing.T) {
	const dead = messages.StandingState_STANDING_STATE_DEAD
	tests := []struct {
		name string
		in   func() *Input
		want string
	}{
		{"three healthy nodes", func() *Input { return cluster("abc", 3, "abc", "bca") }, "lose 1;;"},
		{"a single node", func() *Input { return cluster("a", 3, "a", "a") }, "lose 0;;"},
		{"five replicas", func() *Input { return cluster("abcde", 5, "abcde") }, "lose 2;;"},
		{"the system partition lacks a replica", func() *Input {
			in := cluster("abc", 3, "abc", "bca")
			master(in, 0, "abc", "", "ab")
			return in
		}, "lose 0; p0 2/3 -c; c missing 1 expected 0"},
		{"a member is silent, though its masters' slaves still count it", func() *Input {
			in := cluster("abc", 3, "abc", "abc")
			delete(in.Reports, "c")
			return in
		}, "lose 0; p0 2/3 -c p1 2/3 -c; c missing 2 expected 0"},
		{"a master is silent", func() *Input {
			in := cluster("abc", 3, "abc", "bca")
			delete(in.Reports, "b")
			return in
		}, "lose -1; p0 2/3 -b p1 0/3 -b; a missing 1 expected 0 b missing 2 expected 0 c missing 1 expected 0"},
		{"a new node replaces one whose disk is lost", func() *Input {
			in := cluster("abcd", 3, "abc", "bca")
			delete(in.Reports, "c")
			stand(in, "c", dead)
			return in
		}, "lose 0; p0 2/3 -c p1 2/3 -c; c missing 2 expected 0 d missing 0 expected 2"},
		{"a second node joins", func() *Input { return cluster("ab", 3, "a", "a") }, "lose 0; p0 1/2 - p1 1/2 -; b missing 0 expected 2"},
		{"a spare node joins", func() *Input { return cluster("abcd", 3, "abc", "bca") }, "lose 1;;"},
		{"a node is lost for good, and no other can take its replicas", func() *Input {
			in := cluster("abc", 3, "abc")
			delete(in.Reports, "c")
			stand(in, "c", dead)
			return in
		}, "lose 0; p0 2/2 -c; c missing 1 expected 0"},
		{"a replica replaces another: both configurations count", func() *Input {
			in := cluster("abcd", 3, "abc")
			in.Table.Assignments[0].Target = replicas(0, "abd")
			master(in, 0, "abd", "abc", "abd")
			return in
		}, "lose 0;; d missing 0 expected 1"},
		{"a replica replaces a healthy one", func() *Input {
			in := cluster("abcd", 3, "abc")
			in.Table.Assignments[0].Target = replicas(0, "abd")
			master(in, 0, "abd", "abc", "abcd")
			return in
		}, "lose 1;;"},
		{"two slaves cannot reach each other: without the master none is elected", func() *Input {
			in := cluster("abc", 3, "abc")
			in.Reports["b"].Unreachable = []string{"c"}
			return in
		}, "lose 0;;"},
		{"one of the links between five replicas is broken", func() *Input {
			in := cluster("abcde", 5, "abcde")
			in.Reports["b"].Unreachable = []string{"c"}
			return in
		}, "lose 1;;"},
		{"a master of level 1 uses another field", func() *Input {
			in := cluster("abc", 3, "abc")
			r := in.Reports["a"].GetReplicas()[0]
			r.Current = nil
			r.CaughtUp = ids(0, "ab")
			return in
		}, "lose 0; p0 2/3 -c; c missing 1 expected 0"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := summary(Judge(test.in())); got != strings.TrimSpace(test.want) {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

// A node is ready when it has its replicas, and stays ready while it receives others.
func TestLacks(t *testing.T) {
	v := &messages.ClusterHealth{Members: []*messages.MemberHealth{
		{NodeId: "well"}, {NodeId: "behind", Missing: 2}, {NodeId: "gets", Coming: 3}, {NodeId: "new", Fresh: true},
	}}
	tests := []struct {
		node     string
		complete bool
		missing  int
		ready    bool
	}{
		{"well", false, 0, true},
		{"behind", false, 2, false},
		{"behind", true, 2, false},
		{"gets", false, 3, false},
		{"gets", true, 0, true},
		{"new", false, 0, false},
		{"new", true, 0, true},
		{"unknown", false, 0, false},
	}
	for _, test := range tests {
		if missing, why := Lacks(v, test.node, test.complete); missing != test.missing || (why == "") != test.ready {
			t.Errorf("%s, complete %v: %d missing, %q", test.node, test.complete, missing, why)
		}
	}
}

// The data of a former member can be deleted when no group has a voter that the table
// does not list.
func TestRemovable(t *testing.T) {
	in := cluster("abc", 3, "abc", "abc")
	in.Table.Former = []*messages.FormerMember{{NodeId: "d", Name: "nd"}}
	if got := Judge(in).GetRemovable(); !slices.Equal(got, []string{"d"}) {
		t.Errorf("all groups match the table, removable are %v", got)
	}
	master(in, 1, "abcd", "", "abcd")
	if got := Judge(in).GetRemovable(); len(got) > 0 {
		t.Errorf("d still has a vote, but removable are %v", got)
	}
}

func TestReplaced(t *testing.T) {
	for _, test := range []struct {
		name, replacedBy string
		want             bool
	}{
		{"nc", "", false},
		{"any name", "a", true},
		{"na-c", "", true}, // as older programs record it
		{"nx-c", "", false},
	} {
		in := cluster("abc", 3, "abc")
		stand(in, "c", messages.StandingState_STANDING_STATE_DEAD)
		in.Table.Members[2].Name, in.Table.Standings[0].ReplacedBy = test.name, test.replacedBy
		if got := Replaced(in.Table, "c"); got != test.want {
			t.Errorf("a dead member %q, replaced by %q: Replaced is %v", test.name, test.replacedBy, got)
		}
	}
}

// A new member does not wait for replicas of a partition that has none left.
func TestNobodyExpectsLostPartitions(t *testing.T) {
	in := cluster("abc", 1, "a", "b")
	delete(in.Reports, "b")
	stand(in, "b", messages.StandingState_STANDING_STATE_DEAD)
	if _, why := Lacks(Judge(in), "c", false); why == "" {
		t.Error("c is ready although b may return with a partition to copy")
	}
	in.Table.Former = []*messages.FormerMember{{NodeId: "b"}}
	if _, why := Lacks(Judge(in), "c", false); why != "" {
		t.Errorf("c is not ready after b was removed: %s", why)
	}
}

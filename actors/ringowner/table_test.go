package ringowner

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// memory is the ring's table without a cluster: its behavior and its state.
type memory struct {
	t          testing.TB
	behavior   *actors.Behavior
	activation *actors.Activation
	state      []byte
}

func newMemory(t testing.TB, table *messages.Table) *memory {
	m := &memory{t: t, behavior: Behavior()}
	if table != nil {
		m.state = encode(t, table)
	}
	var err error
	m.activation, err = m.behavior.Activate(actors.ActorID{Kind: ring.SystemKind, Key: ring.TableKey}, actors.Stored{State: m.state}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func encode(t testing.TB, m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// call runs a method and returns the reply as a node would.
func (m *memory) call(method string, payload []byte) *messages.Reply {
	m.t.Helper()
	found, ok := m.behavior.Method(method)
	if !ok {
		m.t.Fatalf("no method %s", method)
	}
	run := m.activation.Command
	if found.Query {
		run = m.activation.Query
	}
	effects, err := run(actors.Input{Method: found, Payload: payload})
	switch {
	case err != nil:
		return actors.ToReply(err)
	case effects.Rejection != nil:
		return &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: effects.Rejection}
	}
	if effects.Changed {
		m.state = effects.State
	}
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: effects.Reply}
}

func (m *memory) table() *messages.Table {
	m.t.Helper()
	table := &messages.Table{}
	reply := m.call("GetTable", nil)
	if err := proto.Unmarshal(reply.GetPayload(), table); err != nil || reply.Code != messages.Code_CODE_OK {
		m.t.Fatalf("GetTable: %v, %v", reply, err)
	}
	return table
}

// change runs a command that must succeed, and returns the epoch.
func (m *memory) change(method string, request proto.Message) uint64 {
	m.t.Helper()
	reply := m.call(method, encode(m.t, request))
	change := &messages.RingChange{}
	if err := proto.Unmarshal(reply.GetPayload(), change); err != nil || reply.Code != messages.Code_CODE_OK {
		m.t.Fatalf("%s: %v, %v", method, reply, err)
	}
	if got := m.table().Epoch; got != change.Epoch {
		m.t.Fatalf("%s returned epoch %d, the table has %d", method, change.Epoch, got)
	}
	return change.Epoch
}

// refuse runs a command that must be rejected with the given code and change nothing.
func (m *memory) refuse(method string, request proto.Message, code string) {
	m.t.Helper()
	before := m.table()
	reply := m.call(method, encode(m.t, request))
	if reply.Rejection.GetCode() != code {
		m.t.Errorf("%s: %v, want a rejection with code %s", method, reply, code)
	}
	if diff := cmp.Diff(before, m.table(), protocmp.Transform()); diff != "" {
		m.t.Errorf("a rejected %s changed the table (-before +after):\n%s", method, diff)
	}
}

func nodes(ids ...string) []*messages.Member {
	var list []*messages.Member
	for _, id := range ids {
		list = append(list, &messages.Member{NodeId: id, Name: "name-" + id, PeerAddress: id + ":1", Boot: 1})
	}
	return list
}

func TestRegister(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "c", "d"), 8, 3))
	register := func(member *messages.Member) uint64 {
		t.Helper()
		return m.change("Register", &messages.RegisterMemberRequest{Member: member})
	}
	if got := register(nodes("c")[0]); got != 1 {
		t.Errorf("registering an unchanged member moved the epoch to %d", got)
	}
	moved := nodes("c")[0]
	moved.PeerAddress, moved.Boot = "elsewhere:1", 2
	if got := register(moved); got != 2 {
		t.Errorf("a new address gave epoch %d, want 2", got)
	}
	if got := register(nodes("c")[0]); got != 2 {
		t.Errorf("a delayed report of an older boot moved the epoch to %d", got)
	}
	if got := register(nodes("b")[0]); got != 3 {
		t.Errorf("a new member gave epoch %d, want 3", got)
	}
	moved.Life = 7
	if got := register(moved); got != 4 {
		t.Errorf("the process ID of a known boot gave epoch %d, want 4", got)
	}
	copied := proto.CloneOf(moved)
	copied.Life = 8
	if got := register(copied); got != 4 {
		t.Errorf("another process with the same boot moved the epoch to %d", got)
	}
	table := m.table()
	want := []*messages.Member{nodes("a")[0], nodes("b")[0], moved, nodes("d")[0]}
	if diff := cmp.Diff(want, table.Members, protocmp.Transform()); diff != "" {
		t.Errorf("members (-want +got):\n%s", diff)
	}
	if n := len(ring.PartitionsOn(table, "b")); n != 0 {
		t.Errorf("a new member received %d partitions immediately", n)
	}
}

func TestRegisterRejects(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b"), 8, 2))
	for _, c := range []struct {
		member *messages.Member
		code   string
	}{
		{&messages.Member{NodeId: "z", Name: "name-a"}, RejectNameTaken},
		{&messages.Member{NodeId: "b", Name: "name-a", Boot: 7}, RejectNameTaken},
		{&messages.Member{Name: "nobody"}, RejectInvalid},
		{&messages.Member{NodeId: "z"}, RejectInvalid},
		{nil, RejectInvalid},
	} {
		m.refuse("Register", &messages.RegisterMemberRequest{Member: c.member}, c.code)
	}
	newMemory(t, nil).refuse("Register", &messages.RegisterMemberRequest{Member: nodes("a")[0]}, RejectNotFormed)
}

// moves turns a plan's assignments into targets.
func moves(table *messages.Table, plan ring.PlanResult) *messages.MoveRequest {
	request := &messages.MoveRequest{Epoch: table.Epoch, NextReplicaId: plan.NextReplicaID}
	for i, a := range plan.Assignments {
		if !proto.Equal(a, table.Assignments[i]) {
			request.Assignments = append(request.Assignments, &messages.Assignment{
				Partition: a.Partition, Replicas: table.Assignments[i].Replicas, Target: a.Replicas, Reason: "test",
			})
		}
	}
	return request
}

func TestMoveAndSettle(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b", "c"), 8, 2))
	m.change("Register", &messages.RegisterMemberRequest{Member: nodes("d")[0]})
	table := m.table()
	plan := ring.PlanOf(table, table.Members)
	if plan.Added == 0 {
		t.Fatal("the plan gives no replicas to the new node")
	}
	request := moves(table, plan)
	if got := m.change("Move", request); got != table.Epoch+1 {
		t.Errorf("epoch %d, want %d", got, table.Epoch+1)
	}
	m.refuse("Move", request, RejectStaleEpoch)
	request.Epoch++
	if got := m.change("Move", request); got != request.Epoch {
		t.Errorf("repeating a move changed the epoch to %d", got)
	}
	// An arrival elsewhere than at the target does not count.
	first := request.Assignments[0]
	if got := m.change("Settle", &messages.SettleRequest{
		Assignments: []*messages.Assignment{{Partition: first.Partition, Replicas: first.Replicas}},
	}); got != request.Epoch {
		t.Errorf("settling at another place changed the epoch to %d", got)
	}
	settled := &messages.SettleRequest{}
	for _, a := range request.Assignments {
		settled.Assignments = append(settled.Assignments, &messages.Assignment{Partition: a.Partition, Replicas: a.Target})
	}
	m.change("Settle", settled)
	if diff := cmp.Diff(plan.Assignments, m.table().Assignments, protocmp.Transform()); diff != "" {
		t.Errorf("assignments (-want +got):\n%s", diff)
	}
	epoch := m.table().Epoch
	if got := m.change("Settle", settled); got != epoch {
		t.Errorf("settling twice changed the epoch to %d", got)
	}
}

func TestMoveIsCanceled(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b", "c"), 8, 2))
	before := m.table()
	a := before.Assignments[3]
	target := []*messages.ReplicaAddress{a.Replicas[0], {NodeId: pick(before, 3, ""), ReplicaId: before.NextReplicaId}}
	m.change("Move", &messages.MoveRequest{Epoch: 1, NextReplicaId: before.NextReplicaId + 1, Assignments: []*messages.Assignment{
		{Partition: 3, Replicas: a.Replicas, Target: target, Reason: "x"},
	}})
	if got := m.table().Assignments[3]; len(got.Target) != 2 || got.Reason != "x" || got.Since == 0 {
		t.Errorf("the table lacks the move: %v", got)
	}
	m.change("Move", &messages.MoveRequest{Epoch: 2, NextReplicaId: before.NextReplicaId + 1, Assignments: []*messages.Assignment{
		{Partition: 3, Replicas: a.Replicas, Reason: "canceled"},
	}})
	if diff := cmp.Diff(a, m.table().Assignments[3], protocmp.Transform()); diff != "" {
		t.Errorf("a canceled move changed the assignment (-before +after):\n%s", diff)
	}
	// A replica ID is never used twice.
	m.refuse("Move", &messages.MoveRequest{Epoch: 3, NextReplicaId: before.NextReplicaId + 1, Assignments: []*messages.Assignment{
		{Partition: 3, Replicas: a.Replicas, Target: target},
	}}, RejectInvalid)
}

func TestMoveRejects(t *testing.T) {
	table := ring.NewTable("cluster", nodes("a", "b", "c"), 8, 2)
	next := table.NextReplicaId
	to := func(partition uint64, places ...any) *messages.Assignment {
		a := &messages.Assignment{Partition: partition}
		if partition < uint64(len(table.Assignments)) {
			a.Replicas = table.Assignments[partition].Replicas
		}
		for i := 0; i < len(places); i += 2 {
			a.Target = append(a.Target, &messages.ReplicaAddress{NodeId: places[i].(string), ReplicaId: places[i+1].(uint64)})
		}
		return a
	}
	kept := table.Assignments[3].Replicas[0]
	for name, assignments := range map[string][]*messages.Assignment{
		"no such partition":       {to(9, "a", next)},
		"a partition twice":       {to(3, "a", next), to(3, "a", next+1)},
		"other copies":            {{Partition: 3, Replicas: table.Assignments[3].Replicas[:1]}},
		"no member":               {to(3, "z", next)},
		"twice on a node":         {to(3, "a", next, "a", next+1)},
		"an old id":               {to(3, pick(table, 3, ""), uint64(1))},
		"another's id":            {to(3, kept.NodeId, kept.ReplicaId, pick(table, 3, ""), table.Assignments[4].Replicas[0].ReplicaId)},
		"an id beyond the next":   {to(3, "a", next+2)},
		"an id in two partitions": {to(3, "a", next), to(4, "a", next)},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMemory(t, table)
			m.refuse("Move", &messages.MoveRequest{Epoch: 1, Assignments: assignments, NextReplicaId: next + 2}, RejectInvalid)
		})
	}
	m := newMemory(t, table)
	m.refuse("Move", &messages.MoveRequest{Epoch: 1, NextReplicaId: next - 1}, RejectInvalid)
	m.refuse("Move", &messages.MoveRequest{Epoch: 0, NextReplicaId: next}, RejectStaleEpoch)
}

func TestMemberState(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b", "c"), 8, 2))
	m.change("Stand", &messages.StandRequest{Node: "name-b", State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "sold"})
	if got := ring.MemberState(m.table(), "b").GetState(); got != messages.StandingState_STANDING_STATE_LEAVING {
		t.Errorf("b is in state %v", got)
	}
	if got := m.change("Stand", &messages.StandRequest{Node: "b", State: messages.StandingState_STANDING_STATE_LEAVING}); got != 2 {
		t.Errorf("setting the same state twice moved the epoch to %d", got)
	}
	m.refuse("Stand", &messages.StandRequest{Node: "zoe"}, RejectUnknown)
	m.refuse("Stand", &messages.StandRequest{Node: "b", State: 99}, RejectInvalid)
	m.refuse("Remove", &messages.RemoveRequest{Node: "b"}, RejectHolds)
	m.change("Stand", &messages.StandRequest{Node: "b"})
	if n := len(m.table().Standings); n != 0 {
		t.Errorf("%d member states remain after the only one was reset", n)
	}
}

func TestFormerMemberCannotReturn(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b"), 4, 2))
	newcomer := nodes("c")[0]
	m.change("Register", &messages.RegisterMemberRequest{Member: newcomer})
	m.change("Remove", &messages.RemoveRequest{Node: "name-c", Reason: "left"})
	if ring.MemberByID(m.table(), "c") != nil {
		t.Error("c is still a member")
	}
	m.refuse("Register", &messages.RegisterMemberRequest{Member: newcomer}, RejectFormer)
	epoch := m.table().Epoch
	if got := m.change("Remove", &messages.RemoveRequest{Node: "c"}); got != epoch {
		t.Errorf("removing twice moved the epoch to %d", got)
	}
}

func TestReplacementTakesTheName(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b", "c"), 4, 2))
	fresh := &messages.Member{NodeId: "fresh-one", Name: "name-b", Boot: 1}
	m.refuse("Register", &messages.RegisterMemberRequest{Member: fresh}, RejectNameTaken)
	m.refuse("Register", &messages.RegisterMemberRequest{Member: fresh, Replaces: "c"}, RejectNameTaken)
	m.change("Register", &messages.RegisterMemberRequest{Member: fresh, Replaces: "b"})
	table := m.table()
	if got := ring.MemberByName(table, "name-b").GetNodeId(); got != "fresh-one" {
		t.Errorf("name-b is node %q", got)
	}
	if got := ring.MemberState(table, "b").GetReplacedBy(); got != "fresh-one" {
		t.Errorf("b was replaced by %q", got)
	}
	if old := ring.MemberByID(table, "b"); old.GetName() != "name-b-b" ||
		ring.MemberState(table, "b").GetState() != messages.StandingState_STANDING_STATE_DEAD {
		t.Errorf("the replaced member has name %q and state %v", old.GetName(), ring.MemberState(table, "b").GetState())
	}
}

func TestLevel(t *testing.T) {
	members := nodes("a", "b")
	members[0].Level, members[1].Level = 3, 2
	m := newMemory(t, ring.NewTable("cluster", members, 4, 2))
	m.refuse("RaiseLevel", &messages.RaiseLevelRequest{Level: 3}, RejectInvalid)
	m.change("RaiseLevel", &messages.RaiseLevelRequest{Level: 2})
	if got := m.change("RaiseLevel", &messages.RaiseLevelRequest{Level: 1}); got != 2 || m.table().Level != 2 {
		t.Errorf("level %d at epoch %d", m.table().Level, got)
	}
}

func TestApprove(t *testing.T) {
	m := newMemory(t, ring.NewTable("cluster", nodes("a", "b"), 4, 2))
	plan := &messages.ApprovedPlan{
		Id: "p", Assignments: []*messages.Assignment{{Partition: 1, Target: []*messages.ReplicaAddress{{NodeId: "a"}}}},
	}
	m.refuse("Approve", &messages.ApproveRequest{Epoch: 7, Plan: plan}, RejectStaleEpoch)
	m.change("Approve", &messages.ApproveRequest{Epoch: 1, Plan: plan})
	if got := m.change("Approve", &messages.ApproveRequest{Epoch: 1, Plan: plan}); got != 2 {
		t.Errorf("approving twice moved the epoch to %d", got)
	}
	m.change("Approve", &messages.ApproveRequest{})
	if m.table().Approved != nil {
		t.Error("the table still has the plan")
	}
	for _, a := range []*messages.Assignment{
		{Partition: 5, Target: plan.Assignments[0].Target},
		{Partition: 1},
		{Partition: 1, Target: []*messages.ReplicaAddress{{NodeId: "z"}}},
	} {
		m.refuse("Approve", &messages.ApproveRequest{
			Epoch: 3, Plan: &messages.ApprovedPlan{Id: "q", Assignments: []*messages.Assignment{a}},
		}, RejectInvalid)
	}
	m.refuse("Approve", &messages.ApproveRequest{Epoch: 3, Plan: &messages.ApprovedPlan{Assignments: plan.Assignments}}, RejectInvalid)
}

// pick returns a member without a replica of the partition, or the given one.
func pick(table *messages.Table, partition uint64, otherwise string) string {
	for _, m := range table.Members {
		if _, ok := ring.ReplicaOn(table, partition, m.NodeId); !ok {
			return m.NodeId
		}
	}
	return otherwise
}

package replica

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// TestRecoveryMakesACopyAlone rewrites a copy that was in the middle of a change of
// its testGroup: it is the only voter, its log is what it was, and the changes in it that
// were not applied are void.
func TestRecoveryMakesACopyAlone(t *testing.T) {
	row := &messages.ReplicaRow{Partition: 3, ReplicaId: 7, Peers: []*messages.ReplicaAddress{
		{ReplicaId: 7, NodeId: "A"}, {ReplicaId: 8, NodeId: "B"}, {ReplicaId: 9, NodeId: "C"},
	}}
	disk := memstore.New()
	disk.Submit(Create(row, []*messages.Row{rows.ActorStateRow("counter", "alice", []byte("state"))}))
	effects, err := proto.Marshal(&messages.Entry{Term: 2, Time: 77})
	if err != nil {
		t.Fatal(err)
	}
	entry := func(index, term uint64, kind pb.EntryType, data []byte) rows.Op {
		return consensus.PutEntry(3, &pb.Entry{Term: &term, Index: &index, Type: &kind, Data: data})
	}
	applied := &messages.AppliedRow{
		Index: 12, Term: 2, Voters: []uint64{7, 10}, VotersOutgoing: []uint64{7, 8, 9}, TableEpoch: 5,
		Peers: append(slices.Clone(row.GetPeers()), &messages.ReplicaAddress{ReplicaId: 10, NodeId: "D"}),
	}
	disk.Submit(&rows.Write{Ops: []rows.Op{
		entry(11, 2, pb.EntryNormal, effects), entry(12, 2, pb.EntryConfChangeV2, []byte{}),
		entry(13, 2, pb.EntryNormal, effects), entry(14, 3, pb.EntryConfChangeV2, []byte{}),
		rows.PutMessage(rows.MetaKey(3, rows.MetaApplied), applied), consensus.PutHardState(3, 6, 8, 12),
	}})
	disk.Sync()
	h := NewHost(Config{Store: disk, NodeID: "A"})

	ask := &messages.RecoverCopy{Partition: 3, ReplicaId: 7, LastTerm: 3, LastIndex: 13, Term: 9, Epoch: 1005}
	if _, _, err := h.recovery(row, ask); err == nil || !strings.Contains(err.Error(), "create a new plan") {
		t.Errorf("a copy that is not as it was seen: %v", err)
	}
	ask.LastIndex = 14
	alone, w, err := h.recovery(row, ask)
	if err != nil {
		t.Fatal(err)
	}
	if !w.Sync {
		t.Error("the write is not synced")
	}
	disk.Submit(w)
	disk.Sync()

	c, err := CopyInStore(disk, alone, "A", "")
	if err != nil {
		t.Fatal(err)
	}
	if got := c.GetVoters(); len(got) != 1 || got[0].GetReplicaId() != 7 || got[0].GetNodeId() != "A" || len(c.GetOutgoing()) != 0 {
		t.Errorf("voters %v, outgoing %v; want replica 7 on A alone", got, c.GetOutgoing())
	}
	if c.GetTerm() != 9 || c.GetLastIndex() != 14 || c.GetLastTerm() != 3 || c.GetTableEpoch() != 1005 || c.GetLastTime() != 77 {
		t.Errorf("the copy is %v", c)
	}
	var kinds []pb.EntryType
	if err := consensus.EachEntry(disk, 3, 11, func(e *pb.Entry) error { kinds = append(kinds, e.GetType()); return nil }); err != nil {
		t.Fatal(err)
	}
	if want := []pb.EntryType{pb.EntryNormal, pb.EntryConfChangeV2, pb.EntryNormal, pb.EntryNormal}; !slices.Equal(kinds, want) {
		t.Errorf("the entries are %v, want %v", kinds, want)
	}
	if _, found, _ := disk.Get(rows.ActorKey(rows.Space(0, 3), actors.ActorID{Kind: "counter", Key: "alice"})); !found {
		t.Error("the rows are gone")
	}
}

// A replica has missed a split, and a newer replica on another node has the upper partitions. The
// recovery keeps only the first partition, although the log still has turns of the others.
func TestRecoveryKeepsPartOfAGroup(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.kill("A")
	n := g.nodes["A"]
	row := &messages.ReplicaRow{Partition: groupPartition, ReplicaId: 1, Others: 2, Peers: []*messages.ReplicaAddress{
		{ReplicaId: 1, NodeId: "A"}, {ReplicaId: 2, NodeId: "B"}, {ReplicaId: 3, NodeId: "C"},
	}}
	state := rows.StateChange(nil, rows.PutMessage(nil, &counterpb.Counter{Value: 5}).Value)
	effects := rows.PutMessage(nil, &messages.Entry{Term: originTerm, Turns: []*messages.Turn{
		{Kind: "counter", Key: "kept", State: state, Version: 1, BehaviorVersion: 1},
		{Kind: "counter", Key: "moved", State: state, Version: 1, BehaviorVersion: 1, Offset: 2},
	}})
	stored := rows.ActorStateRow("counter", "stored", nil)
	n.disk = memstore.New()
	n.disk.Edit(append(Create(row, nil).Ops,
		rows.Op{Kind: rows.Put, Key: rows.Key(rows.Space(0, groupPartition+1), stored.GetKey()), Value: stored.GetValue()},
		rows.Op{
			Kind: rows.Put, Key: rows.LogKey(groupPartition, originIndex+1),
			Value: rows.EncodeLogEntry(originTerm, byte(pb.EntryNormal), effects.Value),
		},
	)...)

	alone, w, err := NewHost(Config{Store: n.disk, NodeID: "A"}).recovery(row, &messages.RecoverCopy{
		Partition: groupPartition, ReplicaId: 1, LastTerm: originTerm, LastIndex: originIndex + 1, Others: new(uint32(0)),
	})
	if err != nil || alone.GetOthers() != 0 {
		t.Fatalf("the recovered replica is %v, %v; want one partition", alone, err)
	}
	n.disk.Edit(w.Ops...)
	g.start("A")
	g.added["kept"] = 5
	g.add("kept")
	g.until("the rows are written", func() bool { return g.master().state.Waiting() == 0 })
	g.verify()
	from, to := rows.GroupSpan(0, groupPartition+1, 2)
	if left := countRows(t, n.disk, from, to); left != 0 {
		t.Errorf("%d rows of the other partitions remain", left)
	}
	g.check()
}

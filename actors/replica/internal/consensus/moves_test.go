package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

func TestNextStepOfAMove(t *testing.T) {
	type ids = []uint64
	// Replica 1 is the master. The replicas 11, 12, ... share the nodes of 1, 2, ...
	for name, c := range map[string]struct {
		incoming, outgoing, learners, want, away, behind ids
		step                                             step
	}{
		"at rest":             {incoming: ids{1, 2}, want: ids{1, 2}},
		"first node away":     {incoming: ids{1}, want: ids{1, 2, 3}, away: ids{2}, step: step{kind: stepLearner, id: 3}},
		"only new node away":  {incoming: ids{1, 2, 3}, want: ids{1, 2, 4}, away: ids{4}, step: step{kind: stepWait}},
		"learner behind":      {incoming: ids{1}, learners: ids{2}, want: ids{1, 2}, behind: ids{2}, step: step{kind: stepWait}},
		"no majority left":    {incoming: ids{1, 2, 3}, want: ids{1, 2}, away: ids{2}, step: step{kind: stepWait}},
		"no successor":        {incoming: ids{2}, outgoing: ids{1}, want: ids{2}, behind: ids{2}, step: step{kind: stepWait}},
		"dead predecessor":    {incoming: ids{1, 2, 3}, want: ids{1, 12, 13}, away: ids{2}, step: step{kind: stepRemove, id: 2}},
		"other voter away":    {incoming: ids{1, 2, 3}, want: ids{1, 12, 3}, away: ids{3}, step: step{kind: stepWait}},
		"own place":           {incoming: ids{1, 2}, want: ids{11, 2}, step: step{kind: stepTransfer, candidates: ids{2}}},
		"own place, no other": {incoming: ids{1, 2}, want: ids{11, 2}, behind: ids{2}, step: step{kind: stepWait}},
		"learner comes first": {incoming: ids{1, 2}, learners: ids{3}, want: ids{1, 12, 3}, behind: ids{3}, step: step{kind: stepWait}},
		"wanted successors first": {
			incoming: ids{2, 3, 4}, outgoing: ids{1}, want: ids{5, 4}, behind: ids{3},
			step: step{kind: stepTransfer, candidates: ids{4, 2}},
		},
		"learner replaces a dead voter": {
			incoming: ids{1, 2, 3, 5}, learners: ids{4}, want: ids{1, 12, 4, 5}, away: ids{3, 5},
			step: step{kind: stepJoin, add: ids{4}, remove: ids{3}},
		},
	} {
		s := &groupState{
			self: 1, incoming: c.incoming, outgoing: c.outgoing, learners: c.learners, want: c.want,
			node: map[uint64]string{}, live: map[uint64]bool{}, caught: map[uint64]bool{},
			reached: func(node string) bool { return !slices.Contains(c.away, uint64(node[0]-'A'+1)) },
		}
		for id := range uint64(20) {
			s.node[id] = nodeOf(id % 10)
			s.live[id] = !slices.Contains(c.away, id)
			s.caught[id] = s.live[id] && !slices.Contains(c.behind, id)
		}
		if got := s.next(); fmt.Sprint(got) != fmt.Sprint(c.step) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.step)
		}
	}
}

func TestLearnerGetsAVoteOnceItKeepsUp(t *testing.T) {
	f := newMaster(t, withLearner)
	f.env.Cfg.Limits.PromoteLag = 1
	f.place(1, 1, 2, 3, 4)
	f.commit(&messages.Entry{}, 2)
	f.commit(&messages.Entry{}, 2)
	tick := func() uint64 {
		f.TickMove()
		return f.LastIndex()
	}
	f.confirm(11, 4)
	f.check("last entry while it lags", "13,13,13", tick(), tick(), tick())
	f.confirm(12, 4)
	f.check("last entry once it keeps up", "13,14,14", tick(), tick(), tick())
}

func TestMasterIgnoresATableOlderThanItsMembers(t *testing.T) {
	f := newMaster(t, func(a *messages.AppliedRow) { a.TableEpoch = 5 })
	f.commit(&messages.Entry{}, 2)
	f.place(4, 1, 2)
	f.place(3, 1)
	f.TickMove()
	f.Receive(&messages.ReplicaCheck{ReplicaId: 4, NodeId: "D"})
	f.check("last entry, answers, epoch", "12,[],4", f.LastIndex(), take[*messages.ReplicaGone](f), f.Report(false).GetTableEpoch())
}

func TestReplicaIsReleasedOnceAMajorityKnows(t *testing.T) {
	f := newMaster(t)
	f.place(5, 1, 2, 5)
	released := func(id, epoch, term uint64) bool {
		f.Receive(&messages.ReplicaCheck{ReplicaId: id, NodeId: nodeOf(id), TableEpoch: epoch, Term: term})
		f.settle()
		return len(take[*messages.ReplicaGone](f)) > 0
	}
	f.check("before the witness is committed", "false,false,12", released(4, 5, 2), released(4, 5, 2), f.LastIndex())
	f.confirm(12, 2)
	f.commit(&messages.Entry{})
	f.check("afterwards", "true", released(4, 5, 2))
	f.check("member, wanted, newer table", "false,false,false", released(3, 5, 2), released(5, 5, 2), released(4, 6, 2))
	f.check("newer term", "false", released(4, 5, 3))
	f.check("transfer to reach that term", "2,false", f.transfers.current.to, released(4, 5, 2))
}

func TestReleasedReplicaIsMutedUntilATableWantsIt(t *testing.T) {
	f := newSlave(t)
	muted := func(id, term uint64) bool {
		f.Receive(&messages.ReplicaGone{ReplicaId: id, Term: term})
		return f.Muted()
	}
	f.check("without a table", "false", muted(1, 1))
	f.place(1, 2, 3)
	f.check("other replica, old term, valid answer", "false,false,true", muted(9, 1), muted(1, 0), muted(1, 1))
	f.place(2, 2, 3)
	f.hear(voteRequest(2))
	for range f.limits.CheckTicks {
		f.env.Tick++
		f.TickRemoval()
	}
	f.check("votes, reports", "[],2", f.receivers(pb.MsgVoteResp), len(take[*Removable](f)))
	f.place(3, 1, 2, 3)
	f.check("muted, woken", "false,true", f.Muted(), f.env.Woken)
	f = newMaster(t)
	f.place(1, 2, 3)
	f.check("master", "false", muted(1, 2))
}

func TestTargetOfATransfer(t *testing.T) {
	drain := func(nodes ...string) func(*fixture) {
		return func(f *fixture) {
			table := proto.CloneOf(f.table)
			table.Epoch++
			for _, node := range nodes {
				state := messages.StandingState_STANDING_STATE_DRAINED
				table.Standings = append(table.Standings, &messages.Standing{NodeId: node, State: state})
			}
			f.Receive(&call.TableChanged{Table: table})
		}
	}
	for name, c := range map[string]struct {
		prepare     func(*fixture)
		asked, want uint64
	}{
		"longest log":    {drain(), 0, 3},
		"equal logs":     {func(f *fixture) { f.confirm(12, 2) }, 0, 2},
		"named":          {drain(), 2, 2},
		"learner":        {drain(), 4, 0},
		"drained":        {drain("C"), 0, 2},
		"drained before": {func(f *fixture) { drain("C")(f); f.place(9, 1, 2, 3) }, 0, 3},
		"others drained": {drain("B", "C"), 0, 3},
		"all drained":    {drain("A", "B", "C"), 0, 0},
		"unreachable":    {func(f *fixture) { f.link("C", false) }, 0, 2},
		"stopping":       {func(f *fixture) { f.Receive(&call.PeerEnds{Node: "C"}) }, 3, 0},
		"restarted":      {func(f *fixture) { f.Receive(&call.PeerEnds{Node: "C"}); f.link("C", true) }, 3, 3},
		"full disk":      {func(f *fixture) { f.host.Network.Heard("C", true) }, 0, 2},
		"silent":         {func(f *fixture) { f.env.Tick += 18 }, 0, 0},
		"pending change": {func(f *fixture) { f.raft.leading.changeAt = 13 }, 0, 0},
		"other transfer": {func(f *fixture) { f.Transfer(2) }, 3, 2},
	} {
		f := newMaster(t, withLearner)
		f.place(1, 1, 2, 3)
		f.commit(&messages.Entry{}, 3, 4)
		c.prepare(f)
		f.Transfer(c.asked)
		f.check(name, fmt.Sprint(c.want), cmp.Or(f.transfers.current, &transfer{}).to)
	}
}

func TestFailedTransferLetsTheMasterServeAgain(t *testing.T) {
	for name, fail := range map[string]func(*fixture){
		"timeout":     func(f *fixture) { f.env.Tick += f.limits.TransferTicks },
		"broken link": func(f *fixture) { f.link("B", false) },
		"target ends": func(f *fixture) { f.Receive(&call.PeerEnds{Node: "B"}) },
	} {
		f := newMaster(t)
		advance := func(what, want string) {
			t.Helper()
			f.Maintain()
			f.host.Network.Flush()
			f.check(what, want, f.raft.leading.mode.Is(shared.BlockTransferring), f.stub.returned, f.receivers(pb.MsgTimeoutNow))
		}
		f.stub.pending = 1
		f.Transfer(2)
		advance("with a pending request", "true,0,[]")
		f.env.Tick += drainTicks
		f.stub.pending = 0
		advance("drained", "true,1,[2]")
		_, err := f.Propose(nil)
		f.check("a proposal is refused", "true", errors.Is(err, raft.ErrProposalDropped))
		f.Receive(&call.PeerEnds{Node: "C"})
		f.link("C", false)
		advance("without the other slave", "true,1,[]")
		fail(f)
		advance(name, "false,1,[]")
		f.commit(&messages.Entry{})
		f.check("announcements, transfer", "1,<nil>", len(take[*call.MasterChanged](f)), f.transfers.current)
	}
}

func TestUnfitMasterRepeatsItsTransferAfterAPause(t *testing.T) {
	for name, unfit := range map[string]func(*fixture){
		"leaving":   func(f *fixture) { f.transfers.leaving = true },
		"full disk": func(f *fixture) { f.env.Cfg.DiskFull = func() bool { return true } },
	} {
		f := newMaster(t)
		unfit(f)
		transfers := func(ticks uint64) bool {
			f.env.Tick += ticks
			f.confirm(11, 2, 3)
			f.Maintain()
			return f.transfers.current != nil
		}
		f.check(name, "true,false,false,true", transfers(0), transfers(21), transfers(18), transfers(1))
	}
}

func TestFullDisksBlockOnlyWithoutAMajority(t *testing.T) {
	f := newMaster(t, withLearner)
	f.host.Network.Heard("C", true)
	f.host.Network.Heard("D", true)
	f.commit(&messages.Entry{})
	f.check("receivers, blocking disks", "[2],[]", f.receivers(pb.MsgApp), f.BlockingDisks())
	f.host.Network.Heard("B", true)
	f.check("two full disks", "[B C],false,true", f.BlockingDisks(), f.roster.skipsForSpace(3), f.roster.skipsForSpace(4))
	f.link("B", false)
	f.check("without B", "[C]", f.BlockingDisks())
	f.hear(message(pb.MsgHeartbeat, 3, 3))
	f.check("as a slave", "", f.NoSpace())
}

func TestSplitWaitsForRequestsUpToALimit(t *testing.T) {
	f := newMaster(t, twoPartitions)
	f.place(1, 1, 2, 3)
	f.stub.pending = 1
	f.check("idle, figures", "false,2,0", f.Idle(), len(f.Report(true).GetFigures()), len(f.Report(false).GetFigures()))
	for _, c := range []struct {
		ticks uint64
		want  string
	}{{0, "true,0,[]"}, {2, "true,0,[]"}, {1, "true,1,[]"}, {17, "false,2,[[2]]"}, {1, "false,2,[[2]]"}} {
		f.env.Tick += c.ticks
		f.AdvanceSplit()
		f.check("draining, returns, splits", c.want, f.raft.leading.mode.Is(shared.BlockDraining), f.stub.returned, f.stub.splits)
	}
	f.commit(&messages.Entry{Split: []uint64{2}}, 2)
	f.check("reader, moved partition", "[shrunk],2", take[notice](f), take[*call.MasterChanged](f)[0].Partition)
	f.check("archive and purge before the write", "<nil>,0", f.CommittedLog(0), f.PurgeLog(2))
	f.flush()
	f.check("master, archived splits", "true,1", take[*Resized](f)[0].Master, len(f.CommittedLog(0).GetSplits()))
	replicas, err := rows.List(f.disk)
	f.check("stored replicas", "2,1,<nil>", len(replicas), replicas[0].GetPartition(), err)
	f.confirm(12, 3)
	f.PurgeLog(2)
	f.settle()
	f.check("log after a purge of the moved partition", "[]", f.storedLog())
}

func TestOutgoingMasterYieldsToAVoterThatKnowsTheChange(t *testing.T) {
	f := newMaster(t, func(a *messages.AppliedRow) { a.Voters, a.VotersOutgoing = []uint64{2, 3}, []uint64{1, 2, 3} })
	f.place(1, 2, 3)
	target := func(ticks uint64) uint64 {
		f.env.Tick += ticks
		f.confirm(11, 2, 3)
		f.TickMove()
		return cmp.Or(f.transfers.current, &transfer{}).to
	}
	f.check("before any has the witness", "0,0,0,12", target(1), target(1), target(1), f.LastIndex())
	f.confirm(12, 3)
	f.check("target, a majority of both halves knows", "3,false", target(1), f.moves.majorityKnows())
	f.transfers.abort()
	f.confirm(12, 2)
	f.check("after a failure", "0,2", target(f.limits.TransferPauseTicks-1), target(1))
	f.check("woken", "true", f.env.Woken)
}

func TestTransfersForAKindTryTheSuitableNodesInTurn(t *testing.T) {
	f := newMaster(t, func(a *messages.AppliedRow) { a.Voters = []uint64{1, 2, 3, 4, 5} })
	var asked []string
	for range 9 {
		f.env.Tick += kindRetryTicks / 2
		f.confirm(11, 2, 3, 5)
		node, _ := f.TransferForKind([]string{"none", "k"}, func(node, kind string) bool { return kind == "k" && node != "C" })
		if node != "" {
			asked = append(asked, node)
			f.transfers.abort()
		}
	}
	f.check("asked", "BBEEE", strings.Join(asked, ""))
	suits := func(node string) bool { return node != "E" }
	f.link("B", false)
	f.Receive(&call.PeerEnds{Node: "C"})
	f.check("a silent successor", "true", f.HasSuccessor(suits))
	f.roster.nodes.drained["D"] = true
	f.check("none", "false", f.HasSuccessor(suits))
}

func TestLeavingMasterTriesAnotherTargetAtOnceIfOneEnds(t *testing.T) {
	f := newMaster(t)
	f.SetLeaving(true)
	f.check("first target", "2", f.transfers.current.to)
	f.transfers.retryAt = f.env.Tick + 9
	f.Receive(&call.PeerEnds{Node: "B"})
	f.Maintain()
	f.check("second target", "3", f.transfers.current.to)
}

func TestDeposedMasterProposesNoChangeOrSplit(t *testing.T) {
	for name, propose := range map[string]func(*fixture){
		"split":   (*fixture).AdvanceSplit,
		"change":  func(f *fixture) { f.moves.change("leave", &pb.ConfChangeV2{}) },
		"witness": func(f *fixture) { f.moves.addWitness() },
	} {
		f := newMaster(t, twoPartitions)
		f.place(1, 1, 2, 3)
		f.step(message(pb.MsgHeartbeat, 2, 3))
		propose(f)
		f.check(name, "1,[],11", f.stub.ended, f.stub.splits, f.LastIndex())
	}
}

func TestOnlyCopyMakesRoomForItsSuccessorOnItsNode(t *testing.T) {
	successor := []*messages.ReplicaAddress{{ReplicaId: 9, NodeId: "A"}}
	for name, c := range map[string]struct {
		voters []uint64
		target []*messages.ReplicaAddress
		want   string
	}{
		"successor":   {[]uint64{1}, successor, "2"},
		"two voters":  {[]uint64{1, 3}, successor, "9"},
		"two targets": {[]uint64{1}, slices.Concat(successor, addresses(3)), "9"},
		"itself":      {[]uint64{1}, addresses(1), "1"},
		"other node":  {[]uint64{1}, addresses(3), "3"},
	} {
		f := newSlave(t, func(a *messages.AppliedRow) { a.Voters = c.voters })
		f.roster.placement.assignment = &messages.Assignment{Replicas: addresses(2), Target: c.target}
		f.check(name, c.want, f.roster.destination()[0].GetReplicaId())
	}
}

func TestEachChangeOfMembersNeedsItsOwnWitness(t *testing.T) {
	f := newMaster(t)
	f.commit(&messages.Entry{}, 2)
	f.place(1, 1, 2, 3, 4)
	f.check("before the change", "true", f.moves.majorityKnows())
	f.TickMove()
	f.confirm(13, 2)
	f.check("after it", "false", f.moves.majorityKnows())
	f.must(f.restart())
	f.settle()
	f.check("the log names the learner's node", "D", f.NodeOf(4))
}

func TestUnwantedReplicaWaitsForTheArchive(t *testing.T) {
	f := newSlave(t)
	archived := uint64(9)
	f.env.Cfg.Archived = func(_, _ uint64) uint64 { return archived }
	f.place(1, 2, 3)
	f.table.Archive = 1
	for _, want := range []string{"0", "2"} {
		for range f.limits.CheckTicks {
			f.env.Tick++
			f.TickRemoval()
		}
		f.check("asked nodes", want, len(take[*messages.ReplicaCheck](f)))
		archived++
	}
}

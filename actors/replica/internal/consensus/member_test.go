package consensus

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

func voteRequest(from uint64) *pb.Message {
	m := message(pb.MsgVote, from, 2)
	m.Index, m.LogTerm = &origin.index, &origin.term
	return m
}

func TestPromisesLeaveAfterASyncedWrite(t *testing.T) {
	for promise, cause := range map[pb.MessageType]*pb.Message{
		pb.MsgVoteResp: voteRequest(2), pb.MsgAppResp: appendOf(1, origin, 10, blanks(1)...), pb.MsgVote: message(pb.MsgTimeoutNow, 2, 1),
	} {
		f := newSlave(t)
		f.Deliver("B", cause)
		f.work()
		f.check(promise.String()+" before the write", "[]", f.receivers(promise))
		f.settle()
		f.check(promise.String()+" and syncs", "true,1", slices.Contains(f.receivers(promise), 2), f.disk.Batches)
	}
}

func TestVoteSurvivesARestart(t *testing.T) {
	f := newSlave(t)
	f.hear(message(pb.MsgVote, 3, 2))
	f.must(f.restart())
	f.check("term after a refused vote", "2", f.env.Term)
	f.hear(voteRequest(2))
	f.must(f.restart())
	f.hear(voteRequest(3))
	f.hear(voteRequest(2))
	f.check("votes", "[2]", f.receivers(pb.MsgVoteResp))
}

func TestCommitIndexAloneIsNotWritten(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 10, blanks(2)...))
	beat := message(pb.MsgHeartbeat, 2, 2)
	beat.Commit = new(uint64(12))
	f.hear(beat)
	f.check("applied, writes", "12,1", f.state.Applied, f.host.Disk.Newest())
}

func TestMessagesForAnotherReplicaOnlyShowTheirSender(t *testing.T) {
	f := newSlave(t)
	m := voteRequest(5)
	m.To = new(uint64(9))
	f.hear(m)
	f.Deliver("", voteRequest(6))
	f.Learn(2, "Z")
	f.Learn(0, "Z")
	f.settle()
	f.check("term, peers", "1,[B C E]", f.env.Term, f.Peers())
}

func TestSlaveNoticesReplacedCommittedEntries(t *testing.T) {
	snapshot := func(index, term uint64) *pb.Message {
		m := message(pb.MsgSnap, 2, 4)
		m.Snapshot = &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: &index, Term: &term}}
		return m
	}
	for name, c := range map[string]struct {
		m        *pb.Message
		diverged bool
	}{
		"repeated entries":       {appendOf(3, origin, 10, blanks(5)...), false},
		"deposed master":         {appendOf(2, origin, 10, blanks(2)...), false},
		"uncommitted entry":      {appendOf(4, entryID{12, 3}, 10, blanks(1)...), false},
		"committed entry":        {appendOf(4, entryID{11, 3}, 10, blanks(5)...), true},
		"same snapshot":          {snapshot(12, 3), false},
		"later snapshot":         {snapshot(20, 4), false},
		"snapshot of older term": {snapshot(12, 2), true},
		"snapshot below the log": {snapshot(5, 1), false},
		"newer term below it":    {snapshot(5, 2), true},
	} {
		f := newSlave(t)
		f.hear(appendOf(3, origin, 12, blanks(3)...))
		f.must(f.restart())
		reason := panicOf(func() { f.step(c.m) })
		if err, _ := reason.(error); (reason != nil) != c.diverged || errors.Is(err, call.ErrDiverged) != c.diverged {
			t.Errorf("%s: the panic is %v", name, reason)
		}
	}
}

func changeOf(kind pb.ConfChangeType, id uint64) *pb.Entry {
	return &pb.Entry{Type: pb.EntryConfChangeV2.Enum(), Data: encoded(&pb.ConfChangeV2{
		Changes: []*pb.ConfChangeSingle{singleChange(kind, id)}, Context: encoded(&messages.ChangeContext{Epoch: 7, Added: addresses(id)}),
	})}
}

func TestCommittedChangeOfMembersSurvivesRestarts(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 10, changeOf(pb.ConfChangeAddLearnerNode, 4), changeOf(pb.ConfChangeRemoveNode, 3)))
	f.must(f.restart())
	f.hear(appendOf(2, entryID{12, 2}, 11))
	f.check("uncommitted changes", "[12]", f.roster.conf.changes)
	f.hear(appendOf(2, entryID{12, 2}, 12))
	f.check("rows are due, change", "true,12", f.state.FlushDue(0), f.roster.conf.changedAt)
	for _, source := range []string{"the log", "the rows"} {
		f.must(f.restart())
		f.settle()
		f.check("members from "+source, "voters 1 2 learners 4,[B D],7", describe(f.roster.conf.state), f.Peers(), f.roster.conf.epoch)
		f.flush()
	}
}

func TestRowsGetTheMembersOfTheirOwnEntry(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 13, &pb.Entry{}, changeOf(pb.ConfChangeAddLearnerNode, 4), changeOf(pb.ConfChangeRemoveNode, 3)))
	for i, want := range []string{"voters 1 2 3,3,0", "voters 1 2 3 learners 4,4,7", "voters 1 2 learners 4,3,7"} {
		a := &messages.AppliedRow{Index: 11 + uint64(i), Peers: addresses(9)}
		f.roster.withConfigurationAtIndex(a)
		f.check("members, peers, epoch", want, describe(ConfStateOf(a)), len(a.GetPeers()), a.GetTableEpoch())
	}
}

func TestLearnerGetsNothingAfterAnUncommittedChange(t *testing.T) {
	for _, c := range []struct {
		to, commit, proposed uint64
		logged               []uint64
		want                 string
	}{
		{4, 10, 0, nil, "true,3"},
		{2, 10, 0, nil, "true,4"},
		{4, 14, 0, nil, "true,4"},
		{4, 10, 12, nil, "true,1"},
		{4, 10, 12, []uint64{11}, "false,0"},
		{4, 11, 0, []uint64{11, 13}, "true,2"},
		{4, 14, 15, nil, "true,4"},
	} {
		f := newMaster(t, withLearner)
		f.raft.leading.changeAt, f.roster.conf.changes = c.proposed, c.logged
		m := appendOf(2, entryID{11, 2}, c.commit, &pb.Entry{}, &pb.Entry{}, changeOf(pb.ConfChangeAddNode, 4), &pb.Entry{})
		m.To = &c.to
		sends := f.trimForLearner(m)
		f.check(fmt.Sprintf("%+v", c), c.want, sends, len(m.GetEntries()))
	}
}

func TestSlavesStandInTurnAfterTheirMastersLinkBreaks(t *testing.T) {
	for _, c := range []struct {
		broken  string
		leaving bool
		want    string
	}{{"B", false, "[2 3],false"}, {"C", false, "[],true"}, {"B", true, "[],false"}} {
		f := newSlave(t)
		f.hear(message(pb.MsgHeartbeat, 2, 2))
		f.SetLeaving(c.leaving)
		f.link(c.broken, false)
		f.check("woken", "true", f.env.Woken)
		f.settle()
		f.check(fmt.Sprintf("pre-votes and master with %+v", c), c.want, f.receivers(pb.MsgPreVote), f.HasMaster())
		f.env.Tick++
		f.TickElection()
		f.settle()
		f.check("pre-votes and plan a tick later", "[],0", f.receivers(pb.MsgPreVote), f.election.standAt)
	}
	f := newSlave(t)
	for _, c := range []struct{ self, dead, at uint64 }{{4, 1, 0}, {3, 1, 104}, {2, 3, 104}, {3, 9, 107}} {
		f.env.ID = c.self
		f.election.plan(c.dead)
		f.check(fmt.Sprintf("plan of %+v", c), fmt.Sprint(c.at), f.election.standAt)
	}
}

func TestPlannedElectionYieldsToAMaster(t *testing.T) {
	for elected, want := range map[bool]string{false: "[2 3]", true: "[]"} {
		f := newSlave(t)
		f.election.standAt = f.env.Tick + 2
		if elected {
			f.hear(message(pb.MsgHeartbeat, 2, 2))
		}
		for _, want := range []string{"[]", want, "[]"} {
			f.env.Tick++
			f.TickElection()
			f.settle()
			f.check("pre-votes", want, f.receivers(pb.MsgPreVote))
		}
	}
}

func TestCampaignOfANewGroupEnds(t *testing.T) {
	for answer, want := range map[pb.MessageType]string{pb.MsgHeartbeat: "2", pb.MsgPreVoteResp: "2", pb.MsgHeartbeatResp: "24"} {
		f := newSlave(t)
		f.BeginCampaign()
		for range 20 {
			f.StandIfCampaigning()
			f.settle()
			f.hear(message(answer, 2, 2))
		}
		f.check("pre-votes after "+answer.String(), want+",0", len(f.receivers(pb.MsgPreVote)), f.election.campaigns)
	}
}

func TestTicksBeforeAHeartbeatDoNotCountAgainstTheMaster(t *testing.T) {
	for heard, want := range map[int64]string{500: "100", 1600: "106", 2000: "110", 2500: "100"} {
		f := newSlave(t)
		f.TicksArrived(&call.Tick{Now: 1000, Number: 100})
		f.host.Network.HeardAt = heard
		f.hear(message(pb.MsgHeartbeat, 2, 2))
		f.TicksArrived(&call.Tick{Now: 2000, Number: 110})
		f.check("tick of the heartbeat", want, f.election.heardAt)
	}
}

func TestDistanceSlowsTheElectionTimer(t *testing.T) {
	f := newSlave(t, withLearner)
	f.env.Cfg.RoundTrip = func(node string) time.Duration { return time.Duration(node[0]-'A') * 100 * time.Millisecond }
	f.TicksArrived(&call.Tick{})
	skipped := uint64(0)
	for range uint64(f.limits.ElectionTicks) + f.env.TripTicks(2) {
		if f.election.isSkipped() {
			skipped++
		}
	}
	f.check("skipped ticks", fmt.Sprint(f.env.TripTicks(2)), skipped)
	f.check("distance", "100ms,300ms", f.env.Distance.Majority, f.env.Distance.Farthest)
	f.env.Distance = shared.Distance{Majority: time.Minute, Farthest: time.Minute}
	for range 2*f.limits.ElectionTicks + 1 {
		f.env.Tick++
		f.TickElection()
	}
	f.settle()
	f.check("pre-votes of a very distant slave", "[]", f.receivers(pb.MsgPreVote))
	f.check("a replica without a node is unreachable", "true", f.roster.unreachable(9))
	f.link("B", false)
	f.check("without B", "200ms,true", f.roster.distance().Majority, f.roster.reachesMajority())
	f.link("C", false)
	f.check("alone", "0s,false", f.roster.distance().Majority, f.roster.reachesMajority())
}

func TestStoppingNodeTakesNoMastership(t *testing.T) {
	f := newSlave(t)
	f.Receive(&call.PeerEnds{Node: "A"})
	f.hear(message(pb.MsgTimeoutNow, 2, 1))
	f.check("term", "1", f.env.Term)
	f.hear(voteRequest(2))
	f.check("votes", "[2]", f.receivers(pb.MsgVoteResp))
}

func TestMasterIsAnnouncedOnceItServes(t *testing.T) {
	f := newMaster(t)
	for loading, want := range map[bool]string{true: "", false: "A"} {
		f.raft.leading.mode.Set(shared.BlockLoading, loading)
		f.Announce()
		f.check("master", want, take[*call.MasterChanged](f)[0].Node)
	}
	f.commit(&messages.Entry{}, 2)
	f.hear(message(pb.MsgHeartbeat, 2, 3))
	f.check("next master, ended terms", "B,1", take[*call.MasterChanged](f)[0].Node, f.stub.ended)
}

func TestAppendsWithoutEntriesAreRare(t *testing.T) {
	f := newMaster(t)
	sends := func(ticks uint64) int {
		f.env.Tick += ticks
		f.sent = nil
		f.send(&pb.Message{Type: pb.MsgApp.Enum(), From: new(uint64(1)), To: new(uint64(2))})
		f.settle()
		return len(f.receivers(pb.MsgApp))
	}
	f.check("quiet group", "1,0,1", sends(1), sends(0), sends(1))
	f.stub.gathering = true
	f.check("before a round", "0,1", sends(11), sends(1))
	f.stub.gathering = false
	for range 4 {
		f.commit(&messages.Entry{})
	}
	f.check("after frequent entries", "0,1", sends(1), sends(1))
}

func TestMemberWithWorkIsNotIdle(t *testing.T) {
	for name, disturb := range map[string]func(*fixture){
		"leaving":   func(f *fixture) { f.transfers.leaving = true },
		"muted":     func(f *fixture) { f.removal.muted = true },
		"unwanted":  func(f *fixture) { f.place(1, 2, 3) },
		"transfer":  func(f *fixture) { f.transfers.current = &transfer{} },
		"election":  func(f *fixture) { f.election.standAt = 1 },
		"unwritten": func(f *fixture) { f.commit(&messages.Entry{}, 2) },
		"sending":   func(f *fixture) { f.sender.trailing[2] = &trailing{} },
		"receiving": func(f *fixture) { f.receiver.incoming = &incoming{} },
		"repairing": func(f *fixture) { f.repairs.round = &repairRound{} },
		"changing":  func(f *fixture) { f.raft.leading.changeAt = 12 },
		"moving":    func(f *fixture) { f.raft.leading.progress.step.kind = stepWait },
	} {
		f := newMaster(t)
		before := f.Idle()
		disturb(f)
		f.check(name, "true,false", before, f.Idle())
	}
	f := newSlave(t)
	f.TickElection()
	f.check("without a master", "false", f.Idle())
	f.hear(message(pb.MsgHeartbeat, 2, 2))
	f.env.Tick += 9
	f.check("between heartbeats", "true", f.Idle())
	f.env.Tick++
	f.check("after a missed heartbeat", "false", f.Idle())
}

func TestReportShowsWhoFollows(t *testing.T) {
	f := newMaster(t, withLearner)
	f.env.Cfg.Limits.PromoteLag = 1
	follow := func(what, want string) {
		t.Helper()
		r := f.Report(false)
		f.check(what, want, r.GetCaughtUp(), r.GetCurrent(), r.GetCopies()[0].GetStep())
	}
	follow("at first", "[1 2 3],[1 2 3],waiting for its node")
	f.hear(message(pb.MsgHeartbeatResp, 4, 2))
	f.commit(&messages.Entry{}, 2)
	f.commit(&messages.Entry{Time: 77}, 2)
	follow("after a burst", "[1 2],[1 2 3],waiting for a snapshot")
	for _, want := range []string{"[1 2],[1 2 3],catching up", "[1 2],[1 2],catching up"} {
		f.env.Tick += 12
		f.confirm(11, 2, 3, 4)
		follow("an election timeout later", want)
	}
	f.link("B", false)
	f.raft.leading.progress.steady = map[uint64]int{4: caughtUpTicks}
	follow("without B", "[1],[1],caught up")
	r := f.Report(true)
	f.check("established, recovered, figures", "false,false,[]", r.GetEstablished(), r.GetRecovered(), r.GetFigures())
	f.check("time of the last entry", "77", f.RecoveryReport().GetLastTime())
}

func TestLeavingSlaveStandsAfterAllOthers(t *testing.T) {
	for leaving, limits := range map[bool][2]int{false: {12, 23}, true: {16, 60}} {
		f := newSlave(t)
		f.SetLeaving(leaving)
		f.hear(message(pb.MsgHeartbeat, 2, 2))
		for range 30 {
			f.TickElection()
		}
		ticks := 0
		for ; ticks < 99 && len(f.receivers(pb.MsgPreVote)) == 0; ticks++ {
			f.check("has a master", fmt.Sprint(!leaving || ticks < 11), f.HasMaster())
			f.env.Tick++
			f.TickElection()
			f.settle()
		}
		if ticks < limits[0] || ticks > limits[1] {
			t.Errorf("leaving %v: it stands after %d ticks, want %v", leaving, ticks, limits)
		}
	}
}

func TestNewMasterConfirmsReadsAfterItsFirstEntry(t *testing.T) {
	f := newSlave(t, func(a *messages.AppliedRow) { a.Voters, a.Learners = []uint64{1}, []uint64{2} })
	f.SetLeaving(true)
	f.election.stand()
	for f.Master() == nil {
		f.disk.Sync()
		f.work()
	}
	f.ReadIndex([]byte("own"))
	m := message(pb.MsgReadIndex, 2, 0)
	m.Entries = []*pb.Entry{{Data: []byte("forwarded")}}
	f.Deliver("B", m)
	f.work()
	f.check("before", "[],[]", take[notice](f), f.receivers(pb.MsgReadIndexResp))
	f.settle()
	f.commit(&messages.Entry{Restore: &messages.RestoreStep{}})
	f.check("afterwards", "[confirmed 11 restored],[2]", take[notice](f), f.receivers(pb.MsgReadIndexResp))
	f.check("leaving", "true", f.raft.leading.mode.Is(shared.BlockLeaving))
	f.SetLeaving(false)
	f.check("staying", "false", f.raft.leading.mode.Is(shared.BlockLeaving))
}

func TestRepeatedEntriesAreConfirmedAgain(t *testing.T) {
	f := newSlave(t)
	for range 2 {
		f.hear(appendOf(2, origin, 10, blanks(1)...))
		f.check("answers", "[2]", f.receivers(pb.MsgAppResp))
	}
}

func TestObserverGetsEachPartitionsShareOfAnEntry(t *testing.T) {
	f := newSlave(t, twoPartitions)
	var seen []string
	f.env.Cfg.Applied = func(partition, index, _ uint64, data []byte) {
		e, err := rows.DecodeEffects(data)
		f.must(err)
		seen = append(seen, fmt.Sprintf("%d/%d/%d/%v", index, partition, len(e.GetTurns()), len(data) > 0))
	}
	data := encoded(&messages.Entry{Term: 2, Turns: []*messages.Turn{{Offset: 1}}})
	f.hear(appendOf(2, origin, 12, &pb.Entry{Data: data}, changeOf(pb.ConfChangeRemoveNode, 3)))
	f.check("index, partition, turns, data", "[11/1/0/true 11/2/1/true 12/1/0/false 12/2/0/false]", seen)
}

func TestMasterEndsWithItsTermEvenIfItIsElectedAgain(t *testing.T) {
	f := newMaster(t)
	f.roleChanged(nil, &pb.HardState{Term: new(uint64(3))})
	f.check("ended terms, current term", "1,3", f.stub.ended, f.raft.leading.term)
}

func TestLaterEntriesKeepAChangePending(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 10, changeOf(pb.ConfChangeRemoveNode, 3)))
	f.hear(appendOf(2, entryID{11, 2}, 11, blanks(1)...))
	f.must(f.restart())
	f.settle()
	f.check("members after a restart", "voters 1 2", describe(f.roster.conf.state))
}

package consensus

import (
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// streamOf returns a snapshot at entry 50 from replica 2 in term 3, with one row in each piece.
func streamOf(t *testing.T, number uint64, keys ...string) []*messages.SnapshotChunk {
	var parts [][]*messages.Row
	for _, key := range keys {
		parts = append(parts, []*messages.Row{row(key, "value")})
	}
	list := pieces(t, parts...)
	for _, c := range list {
		c.Partition, c.Attempt = 1, number
		c.FromReplica, c.ToReplica = 2, 1
	}
	list[len(list)-1].RaftMessage = encoded(snapshotMessage())
	return list
}

func snapshotMessage() *pb.Message {
	m := message(pb.MsgSnap, 2, 3)
	m.Snapshot = &pb.Snapshot{Metadata: &pb.SnapshotMetadata{
		Index: new(uint64(50)), Term: new(uint64(3)), ConfState: &pb.ConfState{Voters: []uint64{1, 2}},
	}}
	return m
}

// offer delivers pieces, and returns the answers.
func (f *fixture) offer(list ...*messages.SnapshotChunk) (answers []string) {
	for _, c := range list {
		f.Receive(c)
	}
	f.settle()
	for _, a := range take[*messages.SnapshotAck](f) {
		switch {
		case a.GetRefused():
			answers = append(answers, "refused")
		case a.GetResume():
			answers = append(answers, fmt.Sprint("resume at ", a.GetNumber()))
		default:
			answers = append(answers, fmt.Sprint(a.GetNumber()))
		}
	}
	return answers
}

func TestSnapshotReplacesRowsLogAndMembersInOneSyncedWrite(t *testing.T) {
	f := newSlave(t)
	f.put(0, "old")
	f.hear(appendOf(3, origin, 11, &pb.Entry{}, changeOf(pb.ConfChangeAddLearnerNode, 4)))
	f.Log().Kept = []*messages.KeptLog{{To: 10, Bytes: 5}}
	s := streamOf(t, 1, "a", "b", "c", "d")
	f.check("in order, repeated, early", "[0 1],[1],[resume at 2]", f.offer(s[:2]...), f.offer(s[0]), f.offer(s[3], s[3]))
	f.check("repeated before its write", "[2]", f.offer(s[2], s[2]))
	f.Flush()
	f.Receive(s[3])
	f.check("loaded, reader", "false,[replaced]", f.RowsLoaded(), take[notice](f))
	f.settle()
	f.check("syncs, rows, log", "2,[],[a b c d],[]", f.disk.Batches, f.storedRows(0), f.storedRows(1), f.storedLog())
	f.check("log in memory", "50,50,0,{50 3}", f.LastIndex(), f.Log().written.GetIndex(), f.Log().BytesAfter(0), f.Log().floor)
	f.check("peers, changes, streams", "[B],[],false,0", f.Peers(), f.roster.conf.changes, f.Receiving(), f.host.streams.receiving.Load())
}

func TestSnapshotsAreNeverMixed(t *testing.T) {
	f := newSlave(t)
	f.put(1, "left")
	f.must(f.restart())
	first := streamOf(t, 1, "a", "b", "c")
	second := streamOf(t, 2, "x", "y", "z")
	f.check("first stream", "[0],[a]", f.offer(first[0]), f.storedRows(1))
	f.check("second stream", "[refused],[0],[x]", f.offer(second[1]), f.offer(first[1], second[0]), f.storedRows(1))
	f.must(f.restart())
	f.env.Tick += f.limits.SnapshotAwayTicks
	f.TickStorage()
	f.check("after a restart", "[refused],[1],1", f.offer(first[0]), f.offer(second[1]), f.host.streams.receiving.Load())
	f.hear(message(pb.MsgHeartbeat, 3, 4))
	f.check("from a deposed master", "[2],[],10", f.offer(second[2]), f.storedRows(1), f.state.Applied)
	f.check("its next stream", "[refused]", f.offer(streamOf(t, 3, "a")...))
}

func TestForeignSnapshotIsNotInstalled(t *testing.T) {
	for name, edit := range map[string]func(*messages.SnapshotChunk, *pb.Message){
		"type":       func(_ *messages.SnapshotChunk, m *pb.Message) { m.Type = pb.MsgApp.Enum() },
		"sender":     func(_ *messages.SnapshotChunk, m *pb.Message) { *m.From = 3 },
		"receiver":   func(_ *messages.SnapshotChunk, m *pb.Message) { *m.To = 3 },
		"index":      func(_ *messages.SnapshotChunk, m *pb.Message) { *m.Snapshot.Metadata.Index = 51 },
		"row count":  func(c *messages.SnapshotChunk, _ *pb.Message) { c.TotalRows++ },
		"partitions": func(c *messages.SnapshotChunk, _ *pb.Message) { twoPartitions(c.Applied) },
	} {
		f := newSlave(t)
		s := streamOf(t, 1, "a", "b")
		m := snapshotMessage()
		edit(s[1], m)
		s[1].RaftMessage = encoded(m)
		f.check("other "+name, "[refused],[],false", f.offer(s...), f.storedRows(1), f.Receiving())
	}
	f := newSlave(t)
	s := streamOf(t, 1, "a", "b", "c")
	s[0].Others, s[1].ToReplica, s[2].FromReplica = 1, 9, 9
	f.check("larger group, other receiver, unknown sender", "[refused],[],[]", f.offer(s[0]), f.offer(s[1]), f.offer(s[2]))
}

func TestSilentSnapshotFreesItsSlotAndThenItsRows(t *testing.T) {
	f := newSlave(t)
	s := streamOf(t, 1, "a", "b", "c")
	slots := &f.host.streams.receiving
	slots.Add(1)
	f.check("beside another stream", "[refused]", f.offer(s[0]))
	slots.Add(-1)
	after := func(ticks uint64) string {
		f.env.Tick += ticks
		f.TickStorage()
		f.settle()
		return fmt.Sprint(slots.Load(), f.storedRows(1))
	}
	f.offer(s[0])
	f.check("slots and rows", "1 [a],0 [a],0 [a]", after(100), after(1), after(1))
	f.offer(s[1])
	f.check("after another piece", "1 [a b],0 [a b],0 []", after(100), after(500), after(1))
	f.offer(streamOf(t, 2, "a", "b")[0])
	f.Stop()
	f.check("after a stop", "0", slots.Load())
}

func TestSnapshotDoesNotSkipASplitInTheLog(t *testing.T) {
	for term, want := range map[uint64]string{2: "[refused],11", 3: "[0],50"} {
		f := newSlave(t, twoPartitions)
		f.hear(appendOf(2, origin, 10, &pb.Entry{Data: encoded(&messages.Entry{Term: 2, Split: []uint64{2}})}))
		c := streamOf(t, 1, "a")[0]
		c.Splits = []*messages.LogSplit{{Index: 10, Term: 1}, {Index: 11, Term: term}}
		answers := f.offer(c)
		f.check("answers, applied", want, answers, f.state.Applied)
		f.Maintain()
		f.settle()
		stored := &messages.ReplicaRow{}
		f.must(rows.ReadMeta(f.disk, 1, rows.MetaReplica, stored))
		f.check("reader, stored replica", "shrunk,true", take[notice](f)[0], proto.Equal(stored, take[*Resized](f)[0].Row))
	}
}

// newSender returns a master that has started a snapshot of five pieces to its learner.
func newSender(t *testing.T) *fixture {
	f := newMaster(t, withLearner)
	f.env.Cfg.Limits.SnapshotChunkBytes, f.env.Cfg.Limits.SnapshotWindow = 1, 3
	f.put(0, "a", "b", "c", "d", "e")
	f.needSnapshot()
	f.check("first pieces", "[0]", f.sentPieces())
	return f
}

// needSnapshot lets the learner reject the start of the log.
func (f *fixture) needSnapshot() {
	m := message(pb.MsgAppResp, 4, 2)
	m.Index = &origin.index
	m.Reject = new(true)
	f.hear(m)
}

func (f *fixture) sentPieces() (numbers []uint64) {
	for _, c := range take[*messages.SnapshotChunk](f) {
		numbers = append(numbers, c.GetNumber())
	}
	return numbers
}

func (f *fixture) piecesAfter(ticks uint64) []uint64 {
	f.env.Tick += ticks
	f.sender.ticked()
	return f.sentPieces()
}

func (f *fixture) answer(number uint64, resume bool) []uint64 {
	f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 10, Attempt: 1, Number: number, Resume: resume})
	return f.sentPieces()
}

func TestSenderKeepsAWindowOfPieces(t *testing.T) {
	f := newSender(t)
	f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 10, Attempt: 2})
	f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 9, Attempt: 1})
	f.check("answers to unsent pieces", "[],[]", f.answer(1, false), f.answer(2, true))
	f.check("window", "[1 2],[3],[],[1 2]", f.answer(0, false), f.piecesAfter(1), f.piecesAfter(19), f.piecesAfter(1))
	f.check("late and repeated answers", "[4],[],[4]", f.answer(3, false), f.answer(0, false), f.piecesAfter(90))
	f.check("resumed", "[2 3]", f.answer(2, true))
	f.link("D", false)
	f.link("D", false)
	f.check("without a link", "[],0", f.piecesAfter(200), f.host.streams.sending.Load())
	f.check("step", "waiting for its node to resume a snapshot", f.Report(false).GetCopies()[0].GetStep())
	f.link("D", true)
	f.check("with a new link", "[2 3],[4],1", f.sentPieces(), f.piecesAfter(1), f.host.streams.sending.Load())
	f.check("needed log", "false,true", f.sender.needs(10), f.sender.needs(11))
	f.answer(4, false)
	f.piecesAfter(100)
	f.check("after the last piece", "false,true,StateProbe", f.sender.needs(10), f.sender.needs(11), f.raft.Status().Progress[4].State)
	f.confirm(11, 4)
	f.piecesAfter(0)
	f.check("caught up", "false,0", f.sender.busy(), f.host.streams.sending.Load())
}

func TestEndedStreamFreesItsSlot(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"refused":        func(f *fixture) { f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 10, Attempt: 1, Refused: true}) },
		"stalled":        func(f *fixture) { f.piecesAfter(101) },
		"away":           func(f *fixture) { f.link("D", false); f.piecesAfter(601) },
		"deposed":        func(f *fixture) { f.hear(message(pb.MsgHeartbeat, 2, 3)) },
		"stopped":        func(f *fixture) { f.sender.trailing[3] = &trailing{}; f.Stop() },
		"member removed": func(f *fixture) { f.place(1, 1, 2, 3); f.TickMove(); f.confirm(12, 2) },
	} {
		f := newSender(t)
		o := f.sender.outgoing[4]
		end(f)
		f.check(name, "false,0,true", f.sender.busy(), f.host.streams.sending.Load(), o.reader.closed)
	}
}

func TestPiecesAreReadAheadInTheBackground(t *testing.T) {
	f := newSender(t)
	var reads []func()
	f.env.Cfg.Background = func(read func()) { reads = append(reads, read) }
	f.check("during the read", "[1],[]", f.answer(0, false), f.piecesAfter(1))
	reads[0]()
	f.Receive(take[*piecesRead](f)[0])
	f.check("afterwards", "[2 3],1", f.sentPieces(), len(reads))
	f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 10, Attempt: 1, Number: 1, Resume: true})
	f.check("row of a repeated piece", "b", string(take[*messages.SnapshotChunk](f)[0].GetRows()[0].GetKey()))
	f.Stop()
	reads[1]()
	f.check("after a stop", "[]", take[*piecesRead](f))
}

func TestSnapshotOfAGroupArrivesInBulksWithItsLostRows(t *testing.T) {
	f := newMaster(t, withLearner, twoPartitions)
	f.env.Cfg.Limits.SnapshotChunkBytes = 1
	f.put(0, "a", "b", "c", "d", "e")
	lost := rows.Key(rows.Space(0, 2), []byte("lost"))
	f.disk.Edit(rows.Op{Kind: rows.Lose, Key: lost})
	f.env.Repairs = map[string]*shared.Repair{string(lost): {Damage: rows.RowDamage(lost, ""), Lost: true}}
	f.needSnapshot()
	for number := range uint64(6) {
		f.Receive(&messages.SnapshotAck{ToReplica: 4, Index: 10, Attempt: 1, Number: number})
	}
	s := take[*messages.SnapshotChunk](f)
	in := &incoming{from: 1, index: 10}
	f = newSlave(t, twoPartitions)
	f.env.Cfg.Limits.SnapshotBulkPieces = 4
	var stored []int
	for _, c := range s {
		_, err := in.take(c, 4)
		f.must(err)
		f.receiver.stage(c, in)
		f.settle()
		stored = append(stored, len(f.storedRows(1)))
	}
	f.check("stored rows after each piece, answers", "[1 1 1 4 4 5],6", stored, len(take[*messages.SnapshotAck](f)))
	_, _, err := f.disk.Get(rows.Key(rows.Space(1, 2), []byte("lost")))
	f.check("the lost row is damaged", "true", rows.IsDamage(err))
	for _, first := range []uint64{0, 3} {
		s[5].Partition = first
		_, err = new(incoming).take(s[5], 4)
		f.check("a row of another group is refused", "true", strings.Contains(fmt.Sprint(err), "another group"))
	}
}

func TestInterruptedSnapshotDiscardsItsBulk(t *testing.T) {
	for name, end := range map[string]func(*snapshotReceiver){"stop": (*snapshotReceiver).stop, "drop": (*snapshotReceiver).dropIncoming} {
		f := newSlave(t)
		f.env.Cfg.Limits.SnapshotBulkPieces = 4
		f.offer(streamOf(t, 1, "a", "b", "c")[:2]...)
		in := f.receiver.incoming
		end(&f.receiver)
		f.check("bulk after a "+name, "<nil>", in.bulk)
	}
}

func TestSnapshotThatMeetsDamageFindsAllOfIt(t *testing.T) {
	for _, background := range []func(func()){nil, func(run func()) { run() }} {
		f := newMaster(t, withLearner)
		f.env.Cfg.Background = background
		for _, key := range []string{"a", "b"} {
			f.put(0, key)
			f.disk.Corrupt(rows.Key(rows.Space(0, 1), []byte(key)))
		}
		f.needSnapshot()
		f.check("pieces, damage, busy", "[],2,false,false", f.sentPieces(), len(f.disk.Damage()), f.sender.busy(), f.sender.searching)
		f.check("raft tries again", "StateProbe", f.raft.Status().Progress[4].State)
	}
}

func TestSnapshotWaitsUntilItCanBeSent(t *testing.T) {
	for name, hinder := range map[string]func(*fixture){
		"no link":     func(f *fixture) { f.link("D", false) },
		"full disk":   func(f *fixture) { f.host.Network.Heard("D", true) },
		"other loop":  func(f *fixture) { f.host.OnLoop(f.env.Node).streams.sending.Add(f.limits.SnapshotsSent) },
		"searching":   func(f *fixture) { f.sender.searching = true },
		"applied row": func(f *fixture) { f.disk.Corrupt(rows.MetaKey(1, rows.MetaApplied)) },
		"old rows": func(f *fixture) {
			f.disk.Edit(rows.PutMessage(rows.MetaKey(1, rows.MetaApplied), &messages.AppliedRow{}))
		},
	} {
		f := newMaster(t, withLearner)
		hinder(f)
		f.needSnapshot()
		f.check(name, "false,StateProbe", f.sender.busy(), f.raft.Status().Progress[4].State)
		f.check(name+", rows are written", fmt.Sprint(name == "old rows"), f.stub.written == 11)
	}
}

func TestSnapshotsShareTheRateOfTheirNode(t *testing.T) {
	f := newSender(t)
	f.commit(&messages.Entry{}, 2)
	f.Transfer(2)
	progress := f.Report(false).GetCopies()[0]
	size := progress.GetSnapshotSent()
	f.check("progress", "receiving a snapshot,true,<nil>", progress.GetStep(), progress.GetSnapshotTotal() > size, f.transfers.current)
	f.env.Cfg.Limits.SnapshotRate = 20 * int(size)
	f.env.Tick++
	f.check("a piece in each tick", "[1],[],[2]", f.answer(0, false), f.piecesAfter(0), f.piecesAfter(1))
	f.env.Cfg.Limits.SnapshotRate *= 2
	f.host.streams.sending.Add(3)
	f.check("a quarter of twice that rate", "[],[3],[4]", f.answer(2, false), f.piecesAfter(1), f.piecesAfter(1))
}

func TestSplitEndsSnapshotsOfTheWholeGroup(t *testing.T) {
	f := newSlave(t, twoPartitions)
	first := func(number uint64) *messages.SnapshotChunk {
		return &messages.SnapshotChunk{FromReplica: 2, ToReplica: 1, Term: 2, Attempt: number, Others: 1, Checksum: rows.Checksum(nil)}
	}
	f.check("before", "[0]", f.offer(first(1)))
	f.hear(appendOf(2, origin, 11, &pb.Entry{Data: encoded(&messages.Entry{Term: 2, Split: []uint64{2}})}))
	f.flush()
	f.check("afterwards", "false,[refused]", f.Receiving(), f.offer(first(2)))
}

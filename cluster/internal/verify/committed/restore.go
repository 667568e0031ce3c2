package committed

import (
	"bytes"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Backup is a backup of a cluster.
type Backup interface {
	Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
}

// Expect reads the sends that were in flight between partitions at the time of the backup. It
// returns the keys of the backup's actors, by kind.
func (l *Log) Expect(b Backup) (keys map[string][]string) {
	keys = map[string][]string{}
	waiting, got := map[streamID]map[uint64]*messages.Send{}, map[streamID]*messages.SessionRow{}
	newest := map[streamID]uint64{}
	for p := uint64(1); p <= uint64(l.ringSize); p++ {
		err := b.Chunks(p, func(chunk *messages.BackupChunk) error {
			for _, d := range chunk.GetApplied().GetLastSends() {
				newest[streamID{p, d.GetPartition()}] = d.GetSequence()
			}
			for _, row := range chunk.GetRows() {
				parsed, err := rows.Parse(row)
				if err != nil {
					return err
				}
				switch v := parsed.Value.(type) {
				case *messages.Send:
					id := streamID{p, parsed.Partition}
					if waiting[id] == nil {
						waiting[id] = map[uint64]*messages.Send{}
					}
					waiting[id][parsed.Number] = v
				case *messages.ActorRow:
					keys[parsed.Kind] = append(keys[parsed.Kind], parsed.Key)
				case *messages.SessionRow:
					if parsed.Stream {
						got[streamID{parsed.Source, p}] = v
					}
				}
			}
			return nil
		})
		if err != nil {
			l.World.Violate("a backup can be read", "partition %d: %v", p, err)
		}
	}
	for _, id := range sortedStreams(newest) {
		l.streams[id] = streamOf(id, newest[id], waiting[id], got[id])
	}
	return keys
}

// streamOf creates a stream of which only the sends are known that the sender still has.
func streamOf(id streamID, newest uint64, waiting map[uint64]*messages.Send, got *messages.SessionRow) *sendStream {
	st := &sendStream{queues: map[[2]actors.ActorID][]*sendRecord{}, newest: newest}
	for _, n := range slices.Sorted(maps.Keys(waiting)) {
		s := &sendRecord{by: &Turn{Entry: &Entry{Partition: id.from}, Message: &messages.Turn{}}, send: waiting[n]}
		st.add(s)
		taken := n < got.GetLowWater() ||
			slices.ContainsFunc(got.GetAnswers(), func(a *messages.Answer) bool { return a.GetSequence() == n })
		s.by.Actor = actors.ActorID{Kind: s.send.GetFromKind(), Key: s.send.GetFromKey()}
		if taken {
			s.taken = s.by
			continue
		}
		st.queues[s.pair()] = append(st.queues[s.pair()], s)
		st.open++
	}
	return st
}

// restored reads an entry with rows of a backup. Each row counts as a turn of which nothing
// else is known.
func (l *Log) restored(b *partitionLog, e *Entry, s *messages.RestoreStep) {
	chunk := &messages.BackupChunk{}
	if err := proto.Unmarshal(s.GetChunk(), chunk); err != nil || s.GetNumber() != b.chunks {
		return // void: it came twice
	}
	b.chunks++
	b.backupTime = max(b.backupTime, chunk.GetApplied().GetTime())
	b.tasks = max(b.tasks, chunk.GetApplied().GetLastWork())
	for i, row := range chunk.GetRows() {
		p, err := rows.Parse(row)
		if err != nil {
			l.World.Violate("a backup can be read", "partition %d: %v", e.Partition, err)
			return
		}
		r := &Turn{
			Entry: e, number: i, restored: true, Message: &messages.Turn{Kind: p.Kind, Key: p.Key},
			Actor: actors.ActorID{Kind: p.Kind, Key: p.Key},
		}
		switch v := p.Value.(type) {
		case *messages.ActorRow:
			r.Message.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: v.GetState()}}
			r.Message.Version = v.GetVersion()
			r.Message.BehaviorVersion = v.GetBehaviorVersion()
			l.versions[r.Actor] = v.GetVersion()
			if b := l.behavior(p.Kind); b != nil && max(v.GetBehaviorVersion(), 1) < b.Version() {
				l.markNondeterministic(p.Kind) // a search runs no upgrade functions
			}
		case *messages.TimerChange:
			r.Message.Timers = []*messages.TimerChange{v}
			if l.timers[r.Actor] == nil {
				l.timers[r.Actor] = map[string]*timerSet{}
			}
			l.timers[r.Actor][v.GetName()] = &timerSet{change: v, by: r}
		case *messages.Work:
			r.Actor = actors.ActorID{Kind: v.GetKind(), Key: v.GetKey()}
			l.addTask(r, v)
			continue
		case *messages.PreparedTurn:
			l.prepared(r, v)
			continue
		case *messages.SessionRow:
			l.restoredSession(p.Client, v)
			continue
		case *messages.EventRow:
			r.Actor = actors.ActorID{Kind: v.GetKind(), Key: v.GetKey()}
			l.emitted(r, &messages.Emitted{Type: v.GetType(), Payload: v.GetPayload()})
			continue
		default:
			if p.Sort != "bucket" {
				continue
			}
			head := append(rowKey(rowBucket, r.Actor, p.Name), 0)
			r.Message.Buckets = []*messages.BucketWrite{{Bucket: p.Name, Key: bytes.Clone(row.GetKey()[len(head):]), Value: row.GetValue()}}
		}
		l.relationsOf(r)
		l.turns[r.Actor] = append(l.turns[r.Actor], r)
		l.ordered = append(l.ordered, r)
	}
}

// restoredSession records the answers to atomic sends, for which restored prepared turns may wait.
func (l *Log) restoredSession(client string, row *messages.SessionRow) {
	if protocol.IsAtomicSession(client) {
		for _, a := range row.GetAnswers() {
			l.restoredAnswers[atomicID{client, a.GetSequence()}] = a.GetRejection()
		}
	}
}

// SetInitialStates gives the checker the actors as the backup has them.
func SetInitialStates(checker *consistency.Checker, paths map[actors.ActorID][]TurnState) {
	for id, path := range paths {
		for _, m := range path {
			if !m.restored {
				break
			}
			checker.SetInitial(id, m.State)
		}
	}
}

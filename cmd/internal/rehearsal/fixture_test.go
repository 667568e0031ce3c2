package rehearsal

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

var fixtureTime = time.Date(2029, 3, 1, 12, 0, 0, 0, time.UTC)

// fixture builds a backup from the effects of turns, without a cluster.
type fixture struct {
	t        testing.TB
	manifest *messages.BackupManifest
	// rows has the values of each partition by their relative keys.
	rows      []map[string][]byte
	lastTask  uint64
	lastSends map[[2]uint64]uint64
}

// newFixture starts the backup of a cluster that runs the behaviors.
func newFixture(t testing.TB, partitions uint32, behaviors ...*actors.Behavior) *fixture {
	t.Helper()
	f := &fixture{t: t, lastSends: map[[2]uint64]uint64{}, manifest: &messages.BackupManifest{
		Id: "b1", ClusterId: "c1", Time: fixtureTime.UnixNano(),
		Table: &messages.Table{ClusterId: "c1", PartitionCount: partitions, ReplicationFactor: 1, Level: ring.Level3},
	}}
	for range partitions + 1 {
		f.rows = append(f.rows, map[string][]byte{})
	}
	for _, b := range behaviors {
		f.manifest.Served = append(f.manifest.Served, &messages.KindVersion{Kind: b.Kind(), Version: b.Version()})
	}
	f.manifest.Kinds = f.manifest.GetServed()
	program, err := schema.Describe(behaviors)
	f.check(err)
	f.manifest.Programs = append(f.manifest.Programs, program)
	return f
}

func (f *fixture) check(err error) {
	if err != nil {
		f.t.Helper()
		f.t.Fatal(err)
	}
}

func (f *fixture) encode(m proto.Message) []byte {
	data, err := proto.Marshal(m)
	f.check(err)
	return data
}

func (f *fixture) partition(id actors.ActorID) uint64 {
	return ring.Partition(id.Kind, id.Key, f.manifest.GetTable().GetPartitionCount())
}

// put stores a row in an actor's partition. Its key is that in space 0.
func (f *fixture) put(id actors.ActorID, key, value []byte) {
	f.rows[f.partition(id)][string(rows.RelativeKey(key))] = value
}

func (f *fixture) putState(id actors.ActorID, version uint64, state []byte) {
	f.put(id, rows.ActorKey(0, id), f.encode(&messages.ActorRow{State: state, BehaviorVersion: version, Version: 1}))
}

func (f *fixture) putTimer(id actors.ActorID, c *messages.TimerChange) {
	if c.GetWasDue() != 0 {
		delete(f.rows[f.partition(id)], string(rows.RelativeKey(rows.DueKey(0, c.GetWasDue(), id, c.GetName()))))
		delete(f.rows[f.partition(id)], string(rows.RelativeKey(rows.TimerKey(0, id, c.GetName()))))
	}
	if c.GetTimer() != nil {
		f.put(id, rows.TimerKey(0, id, c.GetName()), f.encode(c))
		f.put(id, rows.DueKey(0, c.GetTimer().GetDue(), id, c.GetName()), nil)
	}
}

func (f *fixture) putTask(id actors.ActorID, w *messages.Work) {
	f.lastTask++
	w.Id, w.Kind, w.Key = f.lastTask, id.Kind, id.Key
	f.put(id, rows.WorkKey(0, w.GetId()), f.encode(w))
}

func (f *fixture) putSend(from actors.ActorID, s *messages.Send) {
	route := [2]uint64{f.partition(from), f.partition(actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()})}
	f.lastSends[route]++
	s.FromKind = from.Kind
	s.FromKey = from.Key
	s.Partition = route[1]
	s.Sequence = f.lastSends[route]
	f.put(from, rows.SendKey(0, s.GetPartition(), s.GetSequence()), f.encode(s))
}

// fixtureActor is a new actor that handles commands.
type fixtureActor struct {
	f          *fixture
	behavior   *actors.Behavior
	activation *actors.Activation
	// sends are those of the last turn.
	sends []*messages.Send
}

func (f *fixture) actor(b *actors.Behavior, key string) *fixtureActor {
	activation, err := b.Activate(actors.ActorID{Kind: b.Kind(), Key: key}, actors.Stored{}, nil)
	f.check(err)
	return &fixtureActor{f: f, behavior: b, activation: activation}
}

// call runs a command at the time of the backup, and stores its effects except the sends.
func (a *fixtureActor) call(method string, request proto.Message) *fixtureActor {
	return a.turn(method, request, actors.Input{})
}

func (a *fixtureActor) turn(method string, request proto.Message, in actors.Input) *fixtureActor {
	f := a.f
	id := a.activation.ID()
	in.Method, _ = a.behavior.Method(method)
	in.Payload = f.encode(request)
	in.Now = fixtureTime
	e, err := a.activation.Command(in)
	f.check(err)
	if e.Rejection != nil {
		f.t.Fatalf("%s of %s: %v", method, id, e.Rejection)
	}
	if e.Changed {
		f.putState(id, a.behavior.Version(), e.State)
	}
	for _, w := range e.Buckets {
		f.put(id, rows.BucketKey(0, id, w.GetBucket(), w.GetKey()), w.GetValue())
	}
	for _, c := range e.Timers {
		f.putTimer(id, c)
	}
	for _, w := range e.Works {
		f.putTask(id, w)
	}
	a.sends = e.Sends
	return a
}

// keepSends stores the sends of the last turn as undelivered.
func (a *fixtureActor) keepSends() {
	for _, s := range a.sends {
		a.f.putSend(a.activation.ID(), s)
	}
}

// Manifest implements backup.Source.
func (f *fixture) Manifest() *messages.BackupManifest { return f.manifest }

// Chunks implements backup.Source.
func (f *fixture) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	keys := slices.Sorted(maps.Keys(f.rows[partition]))
	total, sum := uint64(len(keys)), uint64(0)
	for number := uint64(0); ; number++ {
		c := &messages.BackupChunk{Partition: partition, Number: number}
		for size := 0; len(keys) > 0 && size < 1<<20; keys = keys[1:] {
			row := &messages.Row{Key: []byte(keys[0]), Value: bytes.Clone(f.rows[partition][keys[0]])}
			c.Rows = append(c.Rows, row)
			size = size + len(row.GetKey()) + len(row.GetValue())
		}
		c.Checksum = rows.Checksum(c.GetRows())
		sum = rows.RunningChecksum(sum, c.GetChecksum())
		if len(keys) == 0 {
			c.Last, c.TotalRows, c.TotalChecksum = true, total, sum
			c.Applied = f.applied(partition)
		}
		if err := visit(c); err != nil || c.GetLast() {
			return err
		}
	}
}

func (f *fixture) applied(partition uint64) *messages.AppliedRow {
	applied := &messages.AppliedRow{Index: 1, Term: 1, Time: f.manifest.GetTime(), LastWork: f.lastTask}
	for to := range uint64(len(f.rows)) {
		if last := f.lastSends[[2]uint64{partition, to}]; last > 0 {
			applied.LastSends = append(applied.LastSends, &messages.Delivered{Partition: to, Sequence: last})
		}
	}
	if partition > 0 {
		applied.Kinds = f.manifest.GetKinds()
	}
	return applied
}

// write writes the backup to files.
func (f *fixture) write(location string, recipients ...string) string {
	location, err := filepath.Abs(location)
	f.check(err)
	w, err := backup.CreateAt(f.t.Context(), location, recipients...)
	f.check(err)
	for p := range uint64(len(f.rows)) {
		out, err := w.Partition(p)
		f.check(err)
		f.check(f.Chunks(p, out.Add))
		file, err := out.Close()
		f.check(err)
		f.manifest.Files = append(f.manifest.Files, file)
	}
	f.check(w.Finish(f.manifest))
	return location
}

// rehearse checks a program against the backup.
func (f *fixture) rehearse(behaviors ...*actors.Behavior) *Report {
	f.t.Helper()
	report, err := Run(f.t.Context(), Config{Backup: f, Behaviors: behaviors})
	f.check(err)
	return report
}

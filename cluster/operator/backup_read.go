package operator

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// read copies a snapshot into a backup: all nodes at the same time, and each node's partitions
// one after the other.
func (o *Operator) read(ctx context.Context, cfg BackupConfig, s *snapshot, w *backup.Writer) (*messages.BackupManifest, error) {
	limit := &rateLimiter{rate: cfg.Rate}
	m := &messages.BackupManifest{
		Id: s.id, ClusterId: s.topology.status.ClusterID, Time: s.at.UnixNano(), Program: o.Program,
		Files: make([]*messages.BackupFile, len(s.topology.status.Partitions)), Held: int64(s.paused), Attempts: uint32(s.attempts),
		Lost: s.topology.status.LostPartitions, Programs: s.programs, Revocations: s.revocations,
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	kinds, receivers := map[string]uint64{}, map[uint64][]uint64{}
	tally := backups.NewTally(o.Say, "read", len(m.Files)-len(m.Lost))
	var mu sync.Mutex
	var wait sync.WaitGroup
	for address, partitions := range s.masters {
		wait.Go(func() {
			for _, p := range partitions {
				r := &partitionReader{o: o, snapshot: s, w: w, limit: limit, progress: cfg.Progress, partition: p, address: address}
				r.skipsDamaged = cfg.SkipDamaged
				if err := r.read(ctx); err != nil {
					stop(err)
					return
				}
				tally.Add()
				mu.Lock()
				m.Files[p] = r.file
				m.Skipped = append(m.Skipped, r.skipped...)
				for _, k := range r.applied.GetKinds() {
					kinds[k.GetKind()] = max(kinds[k.GetKind()], k.GetVersion())
				}
				for _, sender := range r.senders {
					receivers[sender] = append(receivers[sender], p)
				}
				if r.table != nil {
					m.Table = r.table
				}
				mu.Unlock()
			}
		})
	}
	wait.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	slices.Sort(m.Skipped)
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		m.Kinds = append(m.Kinds, &messages.KindVersion{Kind: kind, Version: kinds[kind]})
	}
	for _, k := range s.kinds {
		m.Served = append(m.Served, &messages.KindVersion{Kind: k.Kind, Version: k.Version})
	}
	if int(m.GetTable().GetPartitionCount())+1 != len(m.GetFiles()) {
		return nil, errors.New("the system partition has no ring table")
	}
	return m, writeLost(w, m, receivers)
}

// writeLost writes empty files for the lost partitions. receivers has, for each partition,
// those that remember its sends.
func writeLost(w *backup.Writer, m *messages.BackupManifest, receivers map[uint64][]uint64) error {
	if !slices.Equal(m.GetLost(), ring.Lost(m.GetTable())) {
		return errors.New("the lost partitions have changed")
	}
	for _, p := range m.GetLost() {
		out, err := w.Partition(p)
		if err != nil {
			return err
		}
		sum := rows.Checksum(nil)
		err = out.Add(&messages.BackupChunk{
			Partition: p, Checksum: sum, Last: true, TotalChecksum: rows.RunningChecksum(0, sum),
			Applied: rows.Emptied(time.Unix(0, m.GetTime()), slices.Sorted(slices.Values(receivers[p]))),
		})
		file, closeErr := out.Close()
		if err := cmp.Or(err, closeErr); err != nil {
			return err
		}
		m.Files[p] = file
	}
	return nil
}

// partitionReader copies the snapshot of one partition.
type partitionReader struct {
	o            *Operator
	snapshot     *snapshot
	w            *backup.Writer
	limit        *rateLimiter
	progress     func(bytes int, verifying bool)
	partition    uint64
	address      string
	skipsDamaged bool

	// The results.
	file    *messages.BackupFile
	applied *messages.AppliedRow
	table   *messages.Table
	senders []uint64
	skipped []string
}

func (r *partitionReader) read(ctx context.Context) error {
	query := url.Values{"id": {r.snapshot.id}, "partition": {strconv.FormatUint(r.partition, 10)}}
	if r.skipsDamaged {
		query.Set("skip_damaged", "true")
	}
	body, err := r.o.open(ctx, r.address, apitypes.BackupRowsPath+"?"+query.Encode())
	if err != nil {
		return fmt.Errorf("read partition %d: %w", r.partition, err)
	}
	defer body.Close()
	out, err := r.w.Partition(r.partition)
	if err != nil {
		return err
	}
	err = r.copy(ctx, bufio.NewReaderSize(body, 256<<10), out)
	file, closeErr := out.Close()
	if err := cmp.Or(err, closeErr); err != nil {
		return fmt.Errorf("read partition %d from %s: %w", r.partition, nodehttp.HostPort(r.address), err)
	}
	r.file = file
	_, r.file.Node = r.snapshot.topology.master(r.partition)
	return nil
}

func (r *partitionReader) copy(ctx context.Context, in *bufio.Reader, out *backup.PartitionWriter) error {
	for {
		raw, c, err := backup.ReadChunk(in)
		if err != nil {
			return err
		}
		r.skipped = append(r.skipped, c.GetSkipped()...)
		c.Skipped = nil
		if err := out.Add(c); err != nil {
			return err
		}
		r.progress(len(raw), false)
		if err := r.limit.wait(ctx, len(raw)); err != nil {
			return err
		}
		for _, row := range c.GetRows() {
			if sender, ok := rows.SenderOf(row.GetKey()); ok {
				r.senders = append(r.senders, sender)
			}
		}
		if r.partition == ring.SystemPartition {
			if err := r.findTable(c); err != nil {
				return err
			}
		}
		if c.GetLast() {
			r.applied = c.GetApplied()
			return nil
		}
	}
}

// findTable finds the ring's table among the rows of the system partition.
func (r *partitionReader) findTable(c *messages.BackupChunk) error {
	for _, row := range c.GetRows() {
		parsed, err := rows.Parse(row)
		if err != nil {
			return err
		}
		actor, ok := parsed.Value.(*messages.ActorRow)
		if !ok || parsed.Kind != actors.SystemKind || parsed.Key != ring.TableKey {
			continue
		}
		r.table = &messages.Table{}
		if err := proto.Unmarshal(actor.GetState(), r.table); err != nil {
			return fmt.Errorf("invalid ring table: %w", err)
		}
	}
	return nil
}

// rateLimiter limits the bytes per second of all readers together. A rate.Limiter would need a burst as large as the
// largest chunk, and would allow that burst after every stall.
type rateLimiter struct {
	rate int // below 1: no limit

	mu   sync.Mutex
	next time.Time
}

// wait waits until a number of bytes may be read.
func (l *rateLimiter) wait(ctx context.Context, bytes int) error {
	if l.rate < 1 {
		return ctx.Err()
	}
	l.mu.Lock()
	now := time.Now()
	if l.next.Before(now) {
		l.next = now
	}
	d := l.next.Sub(now)
	l.next = l.next.Add(time.Duration(float64(bytes) / float64(l.rate) * float64(time.Second)))
	l.mu.Unlock()
	if d < time.Millisecond {
		return ctx.Err()
	}
	return sched.Sleep(ctx, d)
}

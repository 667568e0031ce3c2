package simdriver

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// This file reduces a backup to as many actors as a simulation can run.
//
// It selects actors of every kind and version, with and without pending work. It then adds the actors
// that they refer to: those with the same key, and those whose key occurs as a text in their data. Each
// actor keeps its buckets, timers, tasks and sends, and its prepared turn if that is committed. Events, subscriptions
// and clients' sessions are left out.
//
// The same backup and size give the same sample. It exists only in memory, because the backup may be encrypted.

// partitions is the number of a sample's partitions. Many make a simulation slow. With one or two,
// the low limits of some seeds make most sends queue.
const partitions = 8

// Sample is a small backup. It can be encoded as JSON.
type Sample struct {
	// Actors counts the actors of the sample, and Of the actors of the backup.
	Actors int `json:"actors"`
	Of     int `json:"of"`
	// Header is the encoded manifest. Parts has the encoded chunks of each partition.
	Header []byte              `json:"header"`
	Parts  map[uint64][][]byte `json:"parts"`
}

// TakeSample reads a backup up to three times, and returns a sample of at most size actors. It leaves out
// those whose kind or version the behaviors don't have.
func TakeSample(ctx context.Context, from repartition.Source, behaviors []*actors.Behavior, size int) (*Sample, error) {
	versions := served{}
	for _, b := range behaviors {
		versions[b.Kind()] = b.Version()
	}
	s := newSelector(versions, size)
	if err := eachRow(ctx, from, s.add, nil); err != nil {
		return nil, err
	}
	e := newExcerpt(from, versions, size, &s.decisions)
	keys := s.keys()
	for range 2 {
		if len(keys) == 0 {
			break
		}
		var err error
		keys, err = e.copy(ctx, keys)
		if err != nil {
			return nil, err
		}
	}
	sample := &Sample{Actors: e.actors, Of: s.total, Parts: map[uint64][][]byte{}}
	if err := sample.fill(e); err != nil {
		return nil, fmt.Errorf("take a sample of the backup: %w", err)
	}
	return sample, nil
}

// fill moves the rows into few partitions, and renumbers their sends and tasks.
func (s *Sample) fill(e *excerpt) error {
	manifest := e.Manifest()
	survey := repartition.NewSurvey(e)
	for p := range uint64(manifest.GetTable().GetPartitionCount()) {
		if err := survey.Chunks(p+1, func(*messages.BackupChunk) error { return nil }); err != nil {
			return err
		}
	}
	plan, err := survey.Plan(partitions)
	for part := 1; err == nil && part <= plan.Parts(); part++ {
		err = plan.Convert(uint64(part), func(c *messages.BackupChunk) error {
			data, err := proto.Marshal(c)
			s.Parts[c.GetPartition()] = append(s.Parts[c.GetPartition()], data)
			return err
		})
	}
	if err != nil {
		return err
	}
	s.Header, err = proto.Marshal(&messages.BackupManifest{
		Format: manifest.GetFormat(), Id: manifest.GetId(), ClusterId: manifest.GetClusterId(), Time: manifest.GetTime(),
		Table: &messages.Table{PartitionCount: partitions},
	})
	return err
}

// Manifest returns the time and the number of partitions.
func (s *Sample) Manifest() *messages.BackupManifest {
	m := &messages.BackupManifest{}
	_ = proto.Unmarshal(s.Header, m) // fill has encoded it
	return m
}

// Chunks visits the chunks of a partition in order.
func (s *Sample) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	for _, data := range s.Parts[partition] {
		c, err := rows.DecodeChunk(data)
		if err == nil {
			err = visit(c)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eachRow visits the rows of all partitions with actors. After each partition it calls end, which may be nil.
func eachRow(
	ctx context.Context, from repartition.Source, visit func(uint64, *messages.Row, *rows.Parsed), end func(uint64, *messages.AppliedRow),
) error {
	for p := uint64(1); p <= uint64(from.Manifest().GetTable().GetPartitionCount()); p++ {
		err := from.Chunks(p, func(c *messages.BackupChunk) error {
			for _, row := range c.GetRows() {
				parsed, err := rows.Parse(row)
				if err != nil {
					return fmt.Errorf("partition %d: %w", p, err)
				}
				visit(p, row, parsed)
			}
			if c.GetLast() && end != nil {
				end(p, c.GetApplied())
			}
			return context.Cause(ctx)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// served maps each kind of the program to its version.
type served map[string]uint64

// has reports whether the program can run the actor that a row belongs to.
func (s served) has(kind string, p *rows.Parsed) bool {
	row, _ := p.Value.(*messages.ActorRow)
	prepared, _ := p.Value.(*messages.PreparedTurn)
	return s[kind] >= max(row.GetBehaviorVersion(), prepared.GetTurn().GetBehaviorVersion(), 1)
}

// owner returns the kind and key of the actor that a row belongs to. A send belongs to its sender.
func owner(p *rows.Parsed) (kind, key string) {
	if send, ok := p.Value.(*messages.Send); ok {
		return send.GetFromKind(), send.GetFromKey()
	}
	return p.Kind, p.Key
}

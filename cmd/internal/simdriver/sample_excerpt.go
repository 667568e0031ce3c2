package simdriver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// actorBytesMax leaves out actors with large buckets. bytesMax limits the rows of one pass. A
	// simulation stores each row on several nodes, and in its record of the log.
	actorBytesMax = 2 << 20
	bytesMax      = 32 << 20
)

// excerpt is a backup with only the rows of some actors, in their original partitions.
type excerpt struct {
	repartition.Source
	served       served
	size, actors int
	parts        map[uint64]*messages.BackupChunk
	// done is the set of keys of earlier passes.
	done map[string]bool
	// decisions are those of the whole backup.
	decisions *decisions.Set
}

func newExcerpt(from repartition.Source, kinds served, size int, all *decisions.Set) *excerpt {
	return &excerpt{
		Source: from, served: kinds, size: size, parts: map[uint64]*messages.BackupChunk{}, done: map[string]bool{}, decisions: all,
	}
}

// Chunks implements repartition.Source.
func (e *excerpt) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	return visit(e.part(partition))
}

func (e *excerpt) part(partition uint64) *messages.BackupChunk {
	if e.parts[partition] == nil {
		e.parts[partition] = &messages.BackupChunk{}
	}
	return e.parts[partition]
}

// copied holds the rows of one actor.
type copied struct {
	partition uint64
	rows      []*messages.Row
	bytes     int
	// stored is set if the actor has a state, and dropped if its rows exceed a limit or the program cannot run it.
	stored, dropped bool
	refers          []string
}

// copy adds the actors with the given keys while there is room, first those whose value is true. It
// returns the new keys that they refer to.
func (e *excerpt) copy(ctx context.Context, keys map[string]bool) (map[string]bool, error) {
	found, err := e.find(ctx, keys)
	maps.Copy(e.done, keys)
	later := func(id actors.ActorID) int {
		if keys[id.Key] {
			return 0
		}
		return 1
	}
	next := map[string]bool{}
	for _, id := range slices.SortedFunc(maps.Keys(found), func(a, b actors.ActorID) int {
		return cmp.Or(later(a)-later(b), strings.Compare(a.Key, b.Key), strings.Compare(a.Kind, b.Kind))
	}) {
		a := found[id]
		if a.dropped || (a.stored && e.actors == e.size) {
			continue
		}
		if a.stored {
			e.actors++
		}
		part := e.part(a.partition)
		part.Rows = append(part.Rows, a.rows...)
		for _, text := range a.refers {
			if _, done := e.done[text]; !done {
				next[text] = true
			}
		}
	}
	if e.actors == e.size {
		clear(next)
	}
	return next, err
}

// find reads the rows of the actors with the given keys. The first pass also copies the rows that
// describe partitions.
func (e *excerpt) find(ctx context.Context, keys map[string]bool) (map[actors.ActorID]*copied, error) {
	found, first, total := map[actors.ActorID]*copied{}, len(e.done) == 0, 0
	return found, eachRow(ctx, e.Source, func(partition uint64, row *messages.Row, p *rows.Parsed) {
		if first && (p.Stream || (p.Sort == "index" && e.served.has(p.Name, p))) {
			e.part(partition).Rows = append(e.part(partition).Rows, proto.CloneOf(row))
		}
		kind, key := owner(p)
		if _, wanted := keys[key]; !wanted || kind == "" || p.Sort == "event" {
			return
		}
		if prepared, ok := p.Value.(*messages.PreparedTurn); ok { // the excerpt may lack the other actors
			e.decisions.Settle(prepared)
			row = &messages.Row{Key: row.GetKey(), Value: rows.PutMessage(nil, prepared).Value}
		}
		id := actors.ActorID{Kind: kind, Key: key}
		a := found[id]
		if a == nil {
			a = &copied{partition: partition}
			found[id] = a
		}
		if a.dropped {
			return
		}
		size := len(row.GetKey()) + len(row.GetValue())
		a.bytes, total = a.bytes+size, total+size
		if a.bytes > actorBytesMax || total > bytesMax || !e.served.has(kind, p) {
			total -= a.bytes
			*a = copied{dropped: true}
			return
		}
		a.rows = append(a.rows, proto.CloneOf(row))
		a.stored = a.stored || p.Sort == "actor"
		a.refers = texts(a.refers, row.GetValue())
	}, func(partition uint64, applied *messages.AppliedRow) {
		kept := &messages.AppliedRow{Time: applied.GetTime()}
		for _, k := range applied.GetKinds() {
			if version := min(k.GetVersion(), e.served[k.GetKind()]); version > 0 {
				kept.Kinds = append(kept.Kinds, &messages.KindVersion{Kind: k.GetKind(), Version: version})
			}
		}
		e.part(partition).Applied = kept
	})
}

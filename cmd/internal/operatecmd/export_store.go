package operatecmd

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/messages"
)

// isStore reports whether a path is a node's store, such as one that the node has set aside.
func isStore(path string) bool {
	entries, _ := os.ReadDir(path) // anything else is read as a backup, which reports the error
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return strings.HasPrefix(e.Name(), "MANIFEST-") })
}

// readStore reads the replicas in the store of one node.
func (e *export) readStore(ctx context.Context, data *actordata.KindCopy) (types *actordata.Types, at string, err error) {
	switch {
	case e.source.At.IsSet():
		return nil, "", exit.Errorf(exit.Usage, "%s is the store of a node, which has only its newest data; leave out --at", e.backup)
	case !e.partial:
		return nil, "", exit.Errorf(exit.Check,
			"%s is the store of one node, which may lack partitions and parts of transactions; add --partial to export it", e.backup)
	}
	types, err = e.offlineTypes(ctx)
	if err != nil {
		return nil, "", err
	}
	store, err := storage.OpenReader(storage.Config{Dir: e.backup, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, "", err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	progress := showReading(e.env, data)
	c := &storeCopy{from: store, to: data, copied: map[uint64]bool{}}
	err = c.addAll(ctx)
	progress.Clear()
	if err != nil {
		return nil, "", err
	}
	if len(c.copied) == 0 {
		return nil, "", exit.Errorf(exit.NotFound, "the store %s has no replica with actors", e.backup)
	}
	data.FinishTransactions()
	e.env.Say("the store has %s", ring.Ranges(slices.Sorted(maps.Keys(c.copied))))
	return types, time.Unix(0, c.newest).UTC().Format(time.RFC3339), nil
}

// storeCopy passes the rows of a store to the copy of a kind.
type storeCopy struct {
	from rows.Store
	to   *actordata.KindCopy
	// copied has the finished partitions, and newest the time of their newest entry.
	copied map[uint64]bool
	newest int64
	// chunk collects rows of one partition, which have size bytes.
	chunk *messages.BackupChunk
	size  int
}

const storeChunkBytes = 1 << 20

func (c *storeCopy) addAll(ctx context.Context) error {
	stored, err := rows.List(c.from)
	if err != nil {
		return err
	}
	// A replica that has missed a split has older rows than the group that was split off.
	for _, row := range slices.Backward(stored) {
		if row.GetPartition() == ring.SystemPartition {
			continue
		}
		if err := c.addReplica(ctx, row); err != nil {
			return err
		}
	}
	return nil
}

// addReplica applies the whole log, as a recovery does: a replica does not store which of its last entries were acknowledged.
func (c *storeCopy) addReplica(ctx context.Context, row *messages.ReplicaRow) error {
	log, err := replica.ReadShelved(c.from, row)
	if err != nil || log.Applied.GetIndex() == 0 {
		return err
	}
	var entries []*replica.ShelvedEntry
	err = log.Entries(log.Applied.GetIndex()+1, log.Last, func(e *replica.ShelvedEntry) error {
		entries = append(entries, e)
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	count := rows.Count(log.Applied)
	applied, err := log.GroupRows(entries, count, func(partition uint64, key, value []byte) error {
		return errors.Join(ctx.Err(), c.addRow(partition, key, value))
	})
	if err != nil {
		return err
	}
	for offset := range uint64(count) {
		c.copied[log.Partition+offset] = true
	}
	c.newest = max(c.newest, applied.GetTime())
	return c.flush(true)
}

func (c *storeCopy) addRow(partition uint64, key, value []byte) error {
	if c.copied[partition] {
		return nil
	}
	if ended := partition != c.chunk.GetPartition(); ended || c.size >= storeChunkBytes {
		if err := c.flush(ended); err != nil {
			return err
		}
		c.chunk = &messages.BackupChunk{Partition: partition}
	}
	c.chunk.Rows = append(c.chunk.Rows, &messages.Row{Key: slices.Clone(key), Value: slices.Clone(value)})
	c.size += len(key) + len(value)
	return nil
}

func (c *storeCopy) flush(last bool) error {
	chunk := c.chunk
	if chunk == nil {
		return nil
	}
	c.chunk, c.size = nil, 0
	chunk.Last = last
	return c.to.Add(chunk)
}

package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// A retired store is data that a node has set aside in its data directory. The program never deletes one. A suffix marks those
// with writes that the cluster may lack, so their alert lasts until an operator removes them.
const (
	retiredPrefix  = "retired-"
	divergedSuffix = "-diverged"
)

func retiredPath(dir string, boot uint64, diverged bool) string {
	name := fmt.Sprintf("%s%d-%s", retiredPrefix, boot, time.Now().UTC().Format("20060102T150405.000Z"))
	if diverged {
		name += divergedSuffix
	}
	return filepath.Join(dir, name)
}

// retiredStores returns the absolute paths of all retired stores, and of those with writes that the cluster may lack.
func retiredStores(dir string) (all, diverged []string) {
	entries, _ := os.ReadDir(dir) // a node in memory has no directory, and the store reports a failing disk
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), retiredPrefix) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		all = append(all, path)
		if strings.HasSuffix(path, divergedSuffix) {
			diverged = append(diverged, path)
		}
	}
	return all, diverged
}

// replicaKeeper copies diverged replicas into a retired store. Setting the whole store aside would cost the node's other groups a vote.
type replicaKeeper struct {
	from   *storage.Store
	dir    string
	logger *slog.Logger

	// copying lets one copy run at a time. It guards path, the retired store of this process.
	copying sync.Mutex
	path    string

	mu     sync.Mutex
	copies []*routine
}

const (
	// keptBatchBytes limits the memory of a copy.
	keptBatchBytes = 1 << 20
	// keepRetry is the pause after a failed copy, which usually needs an operator to free space.
	keepRetry = time.Minute
)

// keep implements node.Config.KeepDiverged.
func (k *replicaKeeper) keep(group uint64, done func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.copies = append(k.copies, startRoutine(func(ctx context.Context) {
		for ctx.Err() == nil {
			err := k.copyReplica(ctx, group)
			if err == nil {
				done()
				return
			}
			k.logger.Error("cannot copy a diverged replica; it is not replaced until then", "group", group, "error", err)
			_ = sched.Sleep(ctx, keepRetry) // the loop checks the context
		}
	}))
}

// close ends the copies. The keeper may be nil.
func (k *replicaKeeper) close() {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range k.copies {
		c.stop()
	}
}

func (k *replicaKeeper) copyReplica(ctx context.Context, group uint64) (err error) {
	k.copying.Lock()
	defer k.copying.Unlock()
	// The replica's last writes come before this one.
	written := make(chan error, 1)
	k.from.Submit(&rows.Write{Done: func(err error) { written <- err }})
	applied := &messages.AppliedRow{}
	if err := <-written; err != nil {
		return err
	}
	if err := rows.ReadMeta(k.from, group, rows.MetaApplied, applied); err != nil {
		return err
	}
	if k.path == "" {
		k.path = retiredPath(k.dir, k.from.Identity().GetBoot(), true)
	}
	to, err := storage.OpenEngine(storage.Config{
		Dir: k.path, MemTableBytes: 4 * keptBatchBytes, CacheBytes: keptBatchBytes, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	span := func(from, to []byte) [2][]byte { return [2][]byte{from, to} }
	// Readers find a replica by its own rows, so those come last.
	for _, s := range [][2][]byte{
		span(rows.GroupSpan(applied.GetGeneration(), group, rows.Count(applied))), span(rows.LogSpan(group)), span(rows.MetaSpan(group)),
	} {
		if err := k.copyRows(ctx, to, s[0], s[1]); err != nil {
			return err
		}
	}
	k.logger.Warn("diverged replica set aside", "group", group, "data", k.path)
	return nil
}

func (k *replicaKeeper) copyRows(ctx context.Context, to *storage.Engine, first, end []byte) error {
	var ops []rows.Op
	size := 0
	commit := func(durable bool) error {
		batch := []*rows.Write{{Ops: ops}}
		ops, size = nil, 0
		return to.Commit(batch, durable)
	}
	err := k.from.Scan(first, end, func(key, value []byte) error {
		ops = append(ops, rows.Op{Kind: rows.Put, Key: bytes.Clone(key), Value: bytes.Clone(value)})
		size += len(key) + len(value)
		switch {
		case size < keptBatchBytes:
			return ctx.Err()
		case k.from.Space().Full:
			return errors.New("the disk is nearly full")
		}
		return commit(false)
	})
	if err != nil {
		return err
	}
	return commit(true)
}

package operator

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/messages"
)

// KindReader receives the rows of [Operator.ReadKind].
type KindReader interface {
	// Begin starts an attempt, and discards the chunks of earlier ones. lost are the partitions
	// without any replica, which have no chunks.
	Begin(lost []uint64) error
	// Add takes the next chunk of a partition. It is called concurrently for different partitions.
	Add(chunk *messages.BackupChunk) error
}

// readerError is an error of a KindReader, after which another attempt is pointless.
type readerError struct{ error }

// ReadKind reads the rows of one kind as they are at one point in time, which it returns. It pauses
// the masters as [Operator.Backup] does, and uses the same limits of cfg. The chunks may also have
// rows of other kinds.
func (o *Operator) ReadKind(ctx context.Context, kind string, cfg BackupConfig, to KindReader) (time.Time, error) {
	cfg = cfg.withDefaults()
	for attempt := 1; ; attempt++ {
		at, err := o.readKindOnce(ctx, kind, cfg, to, attempt)
		if own, ok := errors.AsType[readerError](err); ok {
			return at, own.error
		}
		if err == nil || attempt >= cfg.Attempts || ctx.Err() != nil || denied(err) {
			return at, err
		}
		if err := o.awaitRetry(ctx, attempt, err); err != nil {
			return at, err
		}
	}
}

func (o *Operator) readKindOnce(ctx context.Context, kind string, cfg BackupConfig, to KindReader, attempt int) (time.Time, error) {
	t, err := o.topology(ctx, attempt-1)
	if err != nil {
		return time.Time{}, err
	}
	s := &snapshot{id: randomID(), topology: t, exported: kind}
	s.masters, err = t.byMaster()
	if err != nil {
		return time.Time{}, err
	}
	if err := to.Begin(t.status.LostPartitions); err != nil {
		return time.Time{}, readerError{err}
	}
	err = o.take(ctx, cfg, s)
	if err == nil {
		err = o.readKindOfNodes(ctx, kind, s, &rateLimiter{rate: cfg.Rate}, to)
	}
	if err != nil {
		o.discard(s)
	}
	return s.at, err
}

// readKindOfNodes reads from all nodes at the same time, because a node closes views that stay unread.
func (o *Operator) readKindOfNodes(ctx context.Context, kind string, s *snapshot, limit *rateLimiter, to KindReader) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var wait sync.WaitGroup
	for address, partitions := range s.masters {
		wait.Go(func() {
			for _, p := range partitions {
				query := url.Values{"id": {s.id}, "partition": {strconv.FormatUint(p, 10)}, "kind": {kind}}
				if err := o.readChunks(ctx, address, apitypes.BackupRowsPath+"?"+query.Encode(), p, limit, to); err != nil {
					stop(fmt.Errorf("read partition %d from %s: %w", p, nodehttp.HostPort(address), err))
					return
				}
			}
		})
	}
	wait.Wait()
	return context.Cause(ctx)
}

func (o *Operator) readChunks(ctx context.Context, address, path string, partition uint64, limit *rateLimiter, to KindReader) error {
	body, err := o.open(ctx, address, path)
	if err != nil {
		return err
	}
	defer body.Close()
	in := bufio.NewReader(body)
	for check := (rows.BackupCheck{}); !check.Done(); {
		raw, c, err := backup.ReadChunk(in)
		if err == nil {
			err = check.Add(partition, c)
		}
		if err != nil {
			return err
		}
		if err := to.Add(c); err != nil {
			return readerError{err}
		}
		if err := limit.wait(ctx, len(raw)); err != nil {
			return err
		}
	}
	return nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	pb "github.com/ringmaster/ringmaster/examples/register/registerpb"
)

// callTimeout is much longer than a failover.
const callTimeout = 20 * time.Second

// valueOf is the value of a version.
func valueOf(version uint64) string { return fmt.Sprintf("entry %d", version) }

// ledger knows which versions the register may show. It is safe for concurrent use.
type ledger struct {
	// acknowledged is the newest version that was acknowledged, and asked the newest that was
	// requested.
	acknowledged, asked atomic.Uint64
}

// check checks a read that started when floor was acknowledged.
func (l *ledger) check(floor uint64, r *pb.ReadReply) error {
	version := r.GetVersion()
	switch {
	case version < floor:
		return fmt.Errorf("a read showed version %d after version %d was acknowledged", version, floor)
	case version > l.asked.Load():
		return fmt.Errorf("a read showed version %d, and only %d were asked for", version, l.asked.Load())
	case version > 0 && r.GetValue() != valueOf(version):
		return fmt.Errorf("version %d reads %q, not %q", version, r.GetValue(), valueOf(version))
	}
	return nil
}

// story runs reads and writes of one register.
type story struct {
	local *cluster.Local
	seen  *ledger
}

// chapter is the result of a series of writes.
type chapter struct {
	reads   uint64
	version uint64
	// longest is the time of the slowest write.
	longest time.Duration
}

// chapter runs one writer, and a reader at each of these nodes until the writer has finished.
// event, if any, runs halfway.
func (s *story) chapter(ctx context.Context, readersAt []string, count int, event func() error) (chapter, error) {
	ctx, done := context.WithCancel(ctx)
	defer done()
	writer, err := s.dial(ctx, readersAt[0])
	if err != nil {
		return chapter{}, err
	}
	defer writer.Close()

	var readers sync.WaitGroup
	var reads atomic.Uint64
	failed := make(chan error, len(readersAt))
	finished := make(chan struct{})
	for _, name := range readersAt {
		client, err := s.dial(ctx, name)
		if err != nil {
			return chapter{}, err
		}
		defer client.Close()
		readers.Go(func() {
			if err := s.read(ctx, client, finished, &reads); err != nil {
				failed <- fmt.Errorf("reader at %s: %w", name, err)
			}
		})
	}

	var c chapter
	c.version, c.longest, err = s.write(ctx, writer, count, event)
	close(finished)
	readers.Wait()
	close(failed)
	c.reads = reads.Load()
	for readErr := range failed {
		err = errors.Join(err, readErr)
	}
	if err == nil && c.reads == 0 {
		err = errors.New("there were no reads")
	}
	return c, err
}

func (s *story) dial(ctx context.Context, name string) (*client.Client, error) {
	node := s.local.Node(name)
	if node == nil {
		return nil, fmt.Errorf("node %s is down", name)
	}
	return client.Dial(ctx, []string{node.Addr()}, client.WithTimeout(callTimeout))
}

// write writes the next versions. The version numbers reveal lost and duplicated writes.
func (s *story) write(
	ctx context.Context, client *client.Client, count int, event func() error,
) (version uint64, longest time.Duration, err error) {
	for i := range count {
		if i == count/2 && event != nil {
			if err := event(); err != nil {
				return version, longest, err
			}
		}
		want := s.seen.asked.Add(1)
		start := time.Now()
		reply, err := register.Write.Call(ctx, client, key, &pb.WriteRequest{Value: valueOf(want)})
		if err != nil {
			return version, longest, fmt.Errorf("write version %d: %w", want, err)
		}
		if reply.GetVersion() != want {
			return version, longest, fmt.Errorf("write %d made version %d", want, reply.GetVersion())
		}
		version = want
		longest = max(longest, time.Since(start))
		s.seen.acknowledged.Store(version)
	}
	return version, longest.Round(time.Millisecond), nil
}

// read reads until finished, and checks each reply.
func (s *story) read(ctx context.Context, client *client.Client, finished <-chan struct{}, reads *atomic.Uint64) error {
	for {
		select {
		case <-finished:
			return nil
		default:
		}
		floor := s.seen.acknowledged.Load()
		reply, err := register.Read.Call(ctx, client, key, &pb.ReadRequest{})
		if err != nil {
			return err
		}
		if err := s.seen.check(floor, reply); err != nil {
			return err
		}
		// No later read may return an older version.
		s.seen.saw(reply.GetVersion())
		reads.Add(1)
	}
}

// saw records that a version was read, which counts as acknowledged.
func (l *ledger) saw(version uint64) {
	for {
		newest := l.acknowledged.Load()
		if version <= newest || l.acknowledged.CompareAndSwap(newest, version) {
			return
		}
	}
}

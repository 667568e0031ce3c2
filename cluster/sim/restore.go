package sim

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// Backup is a verified backup of a cluster, such as a Reader of package backup.
type Backup interface {
	Manifest() *messages.BackupManifest
	// Chunks visits the chunks of a partition in order.
	Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
}

// restorePatience is how long a restore may make no progress, in virtual time.
const restorePatience = time.Minute

// restorer is a program that restores backups.
type restorer interface {
	Restore(partition uint64, s *replica.Restore)
}

// restore restores the run's backup, as 'ringmaster restore' does, while faults are already
// injected.
func (w *World) restore() {
	b := w.cfg.Backup
	if b == nil {
		return
	}
	c := w.newClient(w.director)
	id := b.Manifest().GetId()
	w.restoredKeys = w.committed.Expect(b)
	err := w.mark(c, &messages.RestoreRequest{Backup: id})
	epoch := w.ring.table.GetEpoch()
	for p := uint64(1); err == nil && p <= uint64(w.cfg.Partitions); p++ {
		err = b.Chunks(p, func(chunk *messages.BackupChunk) error {
			raw, err := proto.Marshal(chunk)
			if err != nil {
				return err
			}
			return w.bring(p, &messages.RestoreStep{
				Backup: id, Epoch: epoch, Number: chunk.GetNumber(), Chunk: raw, Last: chunk.GetLast(), Partition: p,
			})
		})
	}
	if err == nil {
		err = w.mark(c, &messages.RestoreRequest{Backup: id, Done: true})
	}
	// Clients start at once and retry until their partitions are open.
	if err != nil {
		w.violate("a backup can be restored", "%v", err)
	}
}

// mark records in the ring's table that the restore begins or ends.
func (w *World) mark(c *Client, m *messages.RestoreRequest) error {
	for until := w.now + int64(restorePatience); ; w.Sleep(100 * time.Millisecond) {
		if err := c.Ring("Restore", m); err == nil || actors.RejectionOf(err) != nil || w.now > until {
			return err
		}
	}
}

// bring sends a step to the master of a partition until it is committed.
func (w *World) bring(partition uint64, step *messages.RestoreStep) error {
	var state *messages.RestoreState
	for until := w.now + int64(restorePatience); w.now < until; w.Sleep(20 * time.Millisecond) {
		state = w.offer(partition, step)
		switch {
		case state.GetRefused() != "":
			return fmt.Errorf("partition %d: %s", partition, state.GetRefused())
		case state == nil || state.GetElsewhere() || state.GetProblem() != "":
		case state.GetProgress().GetNext() > step.GetNumber():
			return nil
		}
	}
	return fmt.Errorf("partition %d: nothing happened for %v: %v", partition, restorePatience, state)
}

// offer sends a step to one node after the other until one is the master; nil: none is.
func (w *World) offer(partition uint64, step *messages.RestoreStep) *messages.RestoreState {
	for _, h := range w.hosts {
		if !h.running() || h.paused {
			continue
		}
		var state *messages.RestoreState
		h.program.(restorer).Restore(partition, &replica.Restore{Step: step, Reply: func(s *messages.RestoreState) { state = s }})
		h.wakeUp()
		for until := w.now + int64(time.Second); state == nil && w.now < until; {
			w.Sleep(time.Millisecond)
		}
		if state != nil && !state.GetElsewhere() {
			return state
		}
	}
	return nil
}

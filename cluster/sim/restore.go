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

// keepTrying calls try until it returns true, and reports whether it did. Faults can keep a cluster down for any time, so they end
// before the restore counts as stuck.
func keepTrying(env *clientEnv, pause time.Duration, try func() bool) bool {
	for until := env.scheduler.Now() + int64(restorePatience); !try(); env.director.Sleep(pause) {
		switch {
		case env.scheduler.Now() < until:
		case env.faults.Over():
			return false
		default:
			env.faults.Stop()
			until = env.scheduler.Now() + int64(restorePatience)
		}
	}
	return true
}

// restorer is a program that restores backups.
type restorer interface {
	Restore(partition uint64, s *replica.Restore)
}

// restore restores a backup, as 'ringmaster restore' does, while faults are already injected.
func restore(c *Client, b Backup) {
	env := c.env
	id := b.Manifest().GetId()
	env.restoredKeys = env.committed.Expect(b)
	err := markRestore(c, &messages.RestoreRequest{Backup: id})
	epoch := env.fleet.Ring.Table().GetEpoch()
	for p := uint64(1); err == nil && p <= uint64(env.cfg.Partitions); p++ {
		err = b.Chunks(p, func(chunk *messages.BackupChunk) error {
			raw, err := proto.Marshal(chunk)
			if err != nil {
				return err
			}
			return restoreStep(env, p, &messages.RestoreStep{
				Backup: id, Epoch: epoch, Number: chunk.GetNumber(), Chunk: raw, Last: chunk.GetLast(), Partition: p,
			})
		})
	}
	if err == nil {
		err = markRestore(c, &messages.RestoreRequest{Backup: id, Done: true})
	}
	// Clients start at once and retry until their partitions are open.
	if err != nil {
		env.journal.Violate("a backup can be restored", "%v", err)
	}
}

// markRestore records in the ring's table that the restore begins or ends.
func markRestore(c *Client, m *messages.RestoreRequest) (err error) {
	keepTrying(c.env, 100*time.Millisecond, func() bool {
		err = c.Ring("Restore", m)
		return err == nil || actors.RejectionOf(err) != nil
	})
	return err
}

// restoreStep sends a step to the master of a partition until it is committed.
func restoreStep(env *clientEnv, partition uint64, step *messages.RestoreStep) error {
	var state *messages.RestoreState
	ended := keepTrying(env, 20*time.Millisecond, func() bool {
		state = offerStep(env, partition, step)
		return state.GetRefused() != "" || (state.GetProblem() == "" && state.GetProgress().GetNext() > step.GetNumber())
	})
	switch {
	case !ended:
		return fmt.Errorf("partition %d: nothing happened for %v: %v", partition, restorePatience, state)
	case state.GetRefused() != "":
		return fmt.Errorf("partition %d: %s", partition, state.GetRefused())
	}
	return nil
}

// offerStep sends a step to one node after the other until one is the master; nil: none is.
func offerStep(env *clientEnv, partition uint64, step *messages.RestoreStep) *messages.RestoreState {
	for _, h := range env.fleet.Hosts {
		if !h.Running() || h.Paused {
			continue
		}
		var state *messages.RestoreState
		h.Program.(restorer).Restore(partition, &replica.Restore{Step: step, Reply: func(s *messages.RestoreState) { state = s }})
		h.WakeUp()
		for until := env.scheduler.Now() + int64(time.Second); state == nil && env.scheduler.Now() < until; {
			env.director.Sleep(time.Millisecond)
		}
		if state != nil && !state.GetElsewhere() {
			return state
		}
	}
	return nil
}

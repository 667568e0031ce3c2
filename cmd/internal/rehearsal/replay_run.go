package rehearsal

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// This file finds out whether a program can continue the open runs of a workflow.
//
// It gives each run the turn that its timer would cause, and discards the effects. So the verdict comes from
// package workflow itself. It also checks what the run needs only later: its compensations, children and
// signals.

// The buckets of a run.
const stepsBucket, signalsBucket = "journal", "signals"

// storedRun is a stored run.
type storedRun struct {
	ID    actors.ActorID
	State *runpb.Run
	// Steps and Signals are read only if the run is open. Signals lists the signals that no step has received.
	Steps   []*runpb.Step
	Signals []*runpb.Signal

	stored  actors.Stored
	buckets actors.Buckets
}

// readRun decodes an actor of a workflow's kind. It returns nil if the actor is not a run, but has a schedule.
func readRun(id actors.ActorID, stored actors.Stored, buckets actors.Buckets) (*storedRun, error) {
	r := &storedRun{ID: id, State: &runpb.Run{}, stored: stored, buckets: buckets}
	if err := proto.Unmarshal(stored.State, r.State); err != nil {
		return nil, fmt.Errorf("decode the state: %w", err)
	}
	if r.State.GetInfo() == nil {
		return nil, nil
	}
	if !r.Open() {
		return r, nil
	}
	var err error
	r.Steps, err = readBucket[runpb.Step](buckets, stepsBucket)
	if err == nil && r.State.GetSignalsQueued() > 0 {
		r.Signals, err = readBucket[runpb.Signal](buckets, signalsBucket)
	}
	return r, err
}

// Open reports whether the run has not ended.
func (r *storedRun) Open() bool { return !r.State.GetInfo().GetEnded() }

// Parked reports whether the run was parked at the time of the backup.
func (r *storedRun) Parked() bool { return r.State.GetInfo().GetParked() != nil }

func readBucket[M any, P interface {
	*M
	proto.Message
}](buckets actors.Buckets, name string) (list []P, err error) {
	failed := buckets.Scan(name, nil, nil, false, func(_, value []byte) bool {
		list = append(list, new(M))
		err = proto.Unmarshal(value, list[len(list)-1])
		return err == nil
	})
	if err != nil {
		return nil, fmt.Errorf("decode the bucket %s: %w", name, err)
	}
	return list, failed
}

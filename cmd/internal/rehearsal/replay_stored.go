package rehearsal

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The buckets of a run.
const stepsBucket, itemsBucket, signalsBucket = protocol.JournalBucket, protocol.ItemsBucket, protocol.SignalsBucket

// storedRun is a stored run. Its journal can be larger than the memory, so each check reads it anew.
type storedRun struct {
	ID    actors.ActorID
	State *runpb.Run
	// replayTime is generous for one replay of the journal. A node divides a long replay among many turns.
	replayTime time.Duration

	stored  actors.Stored
	buckets actors.Buckets
}

// A replay may take timePerEntry for each row and item, and timePerByte for their bytes.
const timePerEntry, timePerByte = 500 * time.Microsecond, 250 * time.Nanosecond

// readRun decodes an actor of a workflow's kind. It returns nil if the actor is a schedule or a worker of a map.
func readRun(a *Actor) (*storedRun, error) {
	r := &storedRun{ID: a.ID, State: &runpb.Run{}, stored: a.Stored(), buckets: a.Buckets}
	if err := protocol.DecodeStored(r.stored.State, r.State); err != nil {
		return nil, fmt.Errorf("decode the state: %w", err)
	}
	if r.State.GetInfo() == nil {
		return nil, nil
	}
	if !r.Open() {
		return r, nil
	}
	var signalsErr error
	stepsErr := scanBucket(r.buckets, stepsBucket, nil, r.journalEnd(), false, func(s *runpb.Step) bool {
		r.replayTime += time.Duration(1+s.GetItems().GetStarted())*timePerEntry +
			time.Duration(uint64(proto.Size(s))+s.GetItems().GetBytes())*timePerByte
		return true
	})
	if r.State.GetSignalsQueued() > 0 {
		signalsErr = scanBucket(r.buckets, signalsBucket, nil, nil, false, func(*runpb.Signal) bool { return true })
	}
	return r, cmp.Or(stepsErr, signalsErr)
}

// Open reports whether the run has not ended.
func (r *storedRun) Open() bool { return !r.State.GetInfo().GetEnded() }

// Parked reports whether the run was parked at the time of the backup.
func (r *storedRun) Parked() bool { return r.State.GetInfo().GetParked() != nil }

// journalEnd is the key after the last step. Rows of earlier rounds may follow.
func (r *storedRun) journalEnd() []byte { return numberKey(uint64(r.State.GetInfo().GetSteps())) }

func numberKey(n uint64) []byte { return []byte(actors.OrderedKey(n)) }

// The iterators ignore errors: a failed read ends the rehearsal, and readRun has decoded the steps and signals.

// Steps iterates over the steps of an open run.
func (r *storedRun) Steps(yield func(*runpb.Step) bool) {
	_ = scanBucket(r.buckets, stepsBucket, nil, r.journalEnd(), false, yield)
}

// stepsBackward is Steps from the last one to the first.
func (r *storedRun) stepsBackward(yield func(*runpb.Step) bool) {
	_ = scanBucket(r.buckets, stepsBucket, nil, r.journalEnd(), true, yield)
}

// Signals iterates over the signals of an open run that no step has received.
func (r *storedRun) Signals(yield func(*runpb.Signal) bool) {
	if r.State.GetSignalsQueued() > 0 {
		_ = scanBucket(r.buckets, signalsBucket, nil, nil, false, yield)
	}
}

// Items iterates over the outcomes of a map's items. An item that still runs may have the outcome of an earlier round.
func (r *storedRun) Items(of *runpb.Items) iter.Seq[*runpb.Item] {
	return func(yield func(*runpb.Item) bool) {
		_ = scanBucket(r.buckets, itemsBucket, numberKey(of.GetBase()), numberKey(of.GetBase()+uint64(of.GetStarted())), false, yield)
	}
}

// scanBucket decodes and visits the values in a range of keys, until visit returns false.
func scanBucket[M any, P interface {
	*M
	proto.Message
}](buckets actors.Buckets, name string, from, to []byte, reverse bool, visit func(P) bool) (err error) {
	failed := buckets.Scan(name, from, to, reverse, func(_, value []byte) bool {
		m := P(new(M))
		err = proto.Unmarshal(value, m)
		return err == nil && visit(m)
	})
	if err != nil {
		return fmt.Errorf("decode the bucket %s: %w", name, err)
	}
	return failed
}

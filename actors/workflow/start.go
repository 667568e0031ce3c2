package workflow

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func (h handlers) start(tx journal.Tx, in proto.Message) (*runpb.Info, error) {
	input, err := pack(in)
	if err == nil {
		err = h.begin(tx, input, nil, func(*turn) {})
	}
	if err != nil {
		return nil, err
	}
	return h.reply(tx)
}

// begin starts the run unless it exists, and adds the watcher if there is one. store completes a new run.
func (h handlers) begin(tx journal.Tx, input *anypb.Any, watcher *runpb.Watcher, store func(t *turn)) error {
	if err := checkInput(tx, input); err != nil {
		return err
	}
	if tx.State.GetInfo() != nil {
		return h.join(tx, input.GetValue(), watcher)
	}
	if tx.State.GetWorker() != nil {
		return actors.Reject(CodeAlreadyStarted, "%s is a worker of a map; use another ID", tx.Actor())
	}
	actors.ForLibrary(tx).RequireTaskOptions()
	nonce := newNonce(tx)
	takeTurn(h.definition, tx, func(t *turn) {
		t.begin(input, nonce)
		if watcher != nil {
			t.state.Watchers = []*runpb.Watcher{watcher}
		}
		store(t)
	})
	return nil
}

func checkInput(tx journal.Tx, input *anypb.Any) error {
	size := len(input.GetValue())
	if limit := limitsOf(allows(tx, feature.LongRuns)); size > limit.messageBytes {
		return actors.Reject(CodeTooLarge, "%s", limit.tooLarge("the input", size))
	}
	return nil
}

func inputDigest(input []byte) []byte {
	digest := sha256.Sum256(input)
	return digest[:16]
}

// startedWith reports whether a run was started with an input.
func (h handlers) startedWith(s *runpb.Run, input []byte) bool {
	stored := s.GetInputDigest()
	if bytes.Equal(stored, inputDigest(input)) || bytes.Equal(stored, inputDigest(protocol.Canonical(h.in, input))) {
		return true
	}
	// Before feature.CanonicalAny, the digest is that of the input's bytes. The run has those until its next round.
	first := s.GetInput().GetValue()
	return bytes.Equal(stored, inputDigest(first)) && protocol.SameMessage(h.in, first, input)
}

// begin fills the state of a new run.
func (t *turn) begin(input *anypb.Any, nonce []byte) {
	s, tx := t.state, t.tx
	s.Info = &runpb.Info{Id: tx.Actor().Key, Version: t.def.version, Round: 1, StartTime: t.now}
	s.Input = input
	identity := input.GetValue()
	if allows(tx, feature.CanonicalAny) {
		identity = protocol.Canonical(t.def.in, identity)
	}
	s.InputDigest = inputDigest(identity)
	s.Nonce, s.RoundTime = nonce, t.now
	maintained := actors.ForLibrary(tx).Allows(feature.RunRecords)
	s.NoItems, s.IdUnread, s.RelatedKnown = maintained, maintained, maintained // an older program would not maintain them
	s.Trace = traceOfStart(tx)
	s.ReverseStart = math.MaxInt64 - tx.Now().UnixNano()
	if t.def.deadline > 0 {
		s.Info.Deadline = stamp(tx.Now().Add(t.def.deadline))
	}
}

const nonceBytes = 12

// newNonce returns bytes that no other run has. The turn's random numbers have only 64 bits.
func newNonce(tx journal.Tx) []byte {
	seed := binary.BigEndian.AppendUint64([]byte(tx.Actor().String()), tx.Rand().Uint64())
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(seed, uint64(tx.Now().UnixNano())))
	return sum[:nonceBytes]
}

// join handles the start of a run that exists.
func (h handlers) join(tx journal.Tx, input []byte, watcher *runpb.Watcher) error {
	switch s := tx.State; {
	case watcher.GetStepId() != "":
		return actors.Reject(CodeAlreadyStarted, "%s exists; give each child its own ID, also in each round", tx.Actor())
	case !h.startedWith(s, input):
		return actors.Reject(CodeAlreadyStarted, "%s was started with another input; use another ID", tx.Actor())
	case watcher == nil:
	case s.GetInfo().GetEnded():
		notify(tx, watcher, s.GetInfo())
	case len(s.GetWatchers()) >= watchersMax:
		return actors.Reject(CodeTooLarge, "%d actors already wait for %s", watchersMax, tx.Actor())
	default:
		s.Watchers = append(s.Watchers, watcher)
	}
	return nil
}

// launch starts a run for a parent, a behavior or a schedule.
//
// A turn cannot delete its actor and write it anew. So a run that makes room for a new child answers with a status
// that has not ended, and the parent repeats the launch. An older program takes that status for the failure.
func (h handlers) launch(tx journal.Tx, m *runpb.Launch) (*emptypb.Empty, error) {
	var watcher *runpb.Watcher
	if from := tx.From(); m.GetNotify() != "" {
		watcher = &runpb.Watcher{Kind: from.Kind, Key: from.Key, Method: m.GetNotify(), StepId: m.GetStepId()}
	}
	err := h.begin(tx, &anypb.Any{TypeUrl: h.inURL, Value: m.GetInput()}, watcher, func(t *turn) {
		if watcher.GetStepId() != "" {
			t.state.Info.Parent = tx.From().String()
			t.state.ParentNonce = m.GetParentNonce()
			t.state.ParentSeed = m.GetParentSeed()
		}
	})
	if err == nil || watcher == nil {
		return nil, err
	}
	replaced := (outlivedParent(tx, m) || supersededByFork(tx.State, m)) && actors.RejectionOf(err).GetCode() == CodeAlreadyStarted
	if replaced {
		tx.Delete()
	}
	notify(tx, watcher, &runpb.Info{Id: tx.Actor().Key, Status: StatusFailed, Ended: !replaced, Failure: failureOf(err)})
	return nil, nil
}

// clockSkewMax is more than the times of two partitions differ, and less than the shortest [Retention].
const clockSkewMax = 30 * time.Second

// outlivedParent reports whether the run is the ended child of an earlier run with the launching parent's ID.
func outlivedParent(tx journal.Tx, m *runpb.Launch) bool {
	s := tx.State
	switch {
	case !isDisposable(s) || s.GetInfo().GetParent() != tx.From().String() || len(m.GetParentNonce()) == 0:
		return false
	case len(s.GetParentNonce()) == 0: // an older program has started it
		return m.GetParentStart().AsTime().Sub(s.GetInfo().GetEndTime().AsTime()) > clockSkewMax
	}
	return !bytes.Equal(s.GetParentNonce(), m.GetParentNonce())
}

// supersededByFork reports whether the launching parent is a fork, and the run is the ended child of its source, or of
// another fork with the same origin.
func supersededByFork(s *runpb.Run, m *runpb.Launch) bool {
	seed := m.GetParentSeed()
	if !isDisposable(s) || len(seed) == 0 || bytes.Equal(s.GetParentNonce(), m.GetParentNonce()) {
		return false
	}
	return bytes.Equal(seed, s.GetParentNonce()) || bytes.Equal(seed, s.GetParentSeed())
}

package actordata

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// runBytes is how many bytes of turns are sorted in memory at a time. Each turn counts turnBytes more than its encoding.
const runBytes, turnBytes = 16 << 20, 96

// Turn is a turn with the time of its log entry.
type Turn struct {
	*messages.Turn
	Time time.Time
	// Marked is pointintime.Turn.Marked.
	Marked bool
}

// TurnSorter sorts the turns that changed the actors of one kind by actor, and keeps each actor's order. Memory does not
// grow with the number of turns: sorted runs go to a temporary file, and are merged like the partitions of a copy.
type TurnSorter struct {
	// runs has a turn's sort key, time and encoding in place of an actor's key, version and state.
	runs     *KindCopy
	runBytes int
	pending  []pendingTurn
	// bytes is the size of pending. count is the number of all turns so far.
	bytes int
	count uint64
}

type pendingTurn struct {
	sortKey, data []byte
	time          int64
}

// NewTurnSorter returns an empty sorter. The caller closes it.
func NewTurnSorter(kind string) (*TurnSorter, error) {
	runs, err := NewKindCopy(kind, "", "")
	return &TurnSorter{runs: runs, runBytes: runBytes}, err
}

// Close deletes the file.
func (s *TurnSorter) Close() { s.runs.Close() }

// trimmed returns what a repair needs of a turn.
func trimmed(t *messages.Turn) *messages.Turn {
	kept := &messages.Turn{
		Key: t.GetKey(), Method: t.GetMethod(), BehaviorVersion: t.GetBehaviorVersion(),
		State: t.GetState(), Buckets: protocol.DataWrites(t), Erasure: t.GetErasure(), Sends: endingSends(t),
	}
	if t.GetMethod() == messages.MethodPut {
		kept.Reply = t.GetReply()
	}
	return kept
}

// Add takes the next turn.
func (s *TurnSorter) Add(t Turn) error {
	data, err := proto.Marshal(trimmed(t.Turn))
	if err != nil {
		return err
	}
	s.count++
	sortKey := binary.BigEndian.AppendUint64([]byte(t.GetKey()+"\x00"), s.count)
	sortKey = append(sortKey, byte(protowire.EncodeBool(t.Marked)))
	s.pending = append(s.pending, pendingTurn{sortKey, data, t.Time.UnixNano()})
	s.bytes = s.bytes + len(sortKey) + len(data) + turnBytes
	if s.bytes < s.runBytes {
		return nil
	}
	return s.endRun()
}

func (s *TurnSorter) endRun() error {
	slices.SortFunc(s.pending, func(a, b pendingTurn) int { return bytes.Compare(a.sortKey, b.sortKey) })
	p := &partition{}
	for _, t := range s.pending {
		p.states.addBytes(t.sortKey, binary.AppendUvarint(nil, uint64(t.time)), t.data)
	}
	s.runs.partitions[uint64(len(s.runs.partitions))] = p
	s.pending, s.bytes = nil, 0
	return s.runs.write(&p.states)
}

// sorted iterates over the turns. An error is the last element.
func (s *TurnSorter) sorted() iter.Seq2[Turn, error] {
	return func(yield func(Turn, error) bool) {
		if err := s.endRun(); err != nil {
			yield(Turn{}, err)
			return
		}
		for record, err := range s.runs.Actors() {
			t := Turn{Turn: &messages.Turn{}, Time: time.Unix(0, int64(record.Version)), Marked: strings.HasSuffix(record.Key, "\x01")}
			if err == nil {
				err = proto.Unmarshal(record.State, t.Turn)
			}
			if err != nil {
				yield(t, fmt.Errorf("sort the turns: %w", err))
				return
			}
			if !yield(t, nil) {
				return
			}
		}
	}
}

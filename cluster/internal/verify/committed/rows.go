package committed

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The kinds of rows that follow from the committed entries alone; see the layout in
// actors/replica/rows. Rows of sessions and events also depend on time and are checked through
// what clients see of them.
const (
	rowActor  = 's'
	rowBucket = 'b'
	rowTimer  = 'm'
	rowDue    = 'u'
	rowSend   = 'o'
	rowTask   = 'k'

	rowPrepared = protocol.PreparedRow
)

const rowSession = 'd'

// expectedRows derives the rows of a partition from its entries.
func (l *Log) expectedRows(partition uint64) map[string][]byte {
	rows := map[string][]byte{}
	put := func(key []byte, m proto.Message) {
		value, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
		if err != nil {
			l.World.Violate("rows can be encoded", "%v", err)
		}
		rows[string(key)] = value
	}
	for _, id := range sortedActors(l.turns) {
		turns := l.turns[id]
		if turns[0].Partition == partition {
			actorRows(id, turns, put, rows)
		}
	}
	l.setTimers(partition, func(id actors.ActorID, change *messages.TimerChange) {
		put(rowKey(rowTimer, id, change.GetName()), change)
		due := binary.BigEndian.AppendUint64([]byte{rowDue}, uint64(change.GetTimer().GetDue()))
		rows[string(append(due, rowKey(rowDue, id, change.GetName())[1:]...))] = nil
	})
	l.undelivered(partition, func(to uint64, s *messages.Send) {
		key := binary.BigEndian.AppendUint64([]byte{rowSend}, to)
		put(binary.BigEndian.AppendUint64(key, s.GetSequence()), s)
	})
	for id, k := range l.locks {
		if k.by.Partition == partition {
			put(protocol.PreparedKey(id.Kind, id.Key), k.row)
		}
	}
	for id, record := range l.tasks {
		if id.partition == partition && record.done == nil {
			row := proto.CloneOf(record.task)
			row.Kind, row.Key = record.by.Actor.Kind, record.by.Actor.Key
			put(binary.BigEndian.AppendUint64([]byte{rowTask}, id.id), row)
		}
	}
	return rows
}

// CompareRows describes the first difference between the rows of a replica and the committed
// entries; "" if there is none, or if the replica has not applied all entries.
func (l *Log) CompareRows(partition, applied uint64, rows map[string][]byte) string {
	if applied == 0 || applied != l.LastIndex(partition) || partition == 0 {
		return ""
	}
	if problem := compareReplies(rows); problem != "" {
		return problem
	}
	rows = maps.Clone(rows)
	maps.DeleteFunc(rows, func(key string, _ []byte) bool {
		return !bytes.ContainsRune([]byte{rowActor, rowBucket, rowTimer, rowDue, rowSend, rowTask, rowPrepared}, rune(key[0]))
	})
	return Difference(l.expectedRows(partition), rows)
}

// compareReplies describes a large reply that has no answer, or an answer that lacks its large reply; "" if there is none.
func compareReplies(rows map[string][]byte) string {
	want, got := map[string][]byte{}, map[string][]byte{}
	for key, value := range rows {
		if key[0] == protocol.ReplyRow {
			got[key] = nil
		}
		if session := (&messages.SessionRow{}); key[0] == rowSession && proto.Unmarshal(value, session) == nil {
			for _, a := range session.GetAnswers() {
				if a.GetReplyApart() {
					want[string(protocol.ReplyKey(key[1:], a.GetSequence(), a.GetDigest()))] = nil
				}
			}
		}
	}
	return Difference(want, got)
}

// actorRows derives the rows of one actor from its turns.
func actorRows(id actors.ActorID, turns []*Turn, put func(key []byte, m proto.Message), rows map[string][]byte) {
	s, row := &consistency.ActorState{}, (*messages.ActorRow)(nil)
	for _, r := range turns {
		if !s.Apply(r.Message) {
			return // the replay reports this
		}
		switch change := r.Message.GetState(); {
		case change.GetDeleted():
			row = nil
		case change != nil:
			row = &messages.ActorRow{BehaviorVersion: r.Message.GetBehaviorVersion(), Version: r.Message.GetVersion()}
		}
	}
	if row != nil {
		row.State = s.State
		put(rowKey(rowActor, id, ""), row)
	}
	s.Buckets(func(bucket string, key, value []byte) {
		rows[string(append(append(rowKey(rowBucket, id, bucket), 0), key...))] = value
	})
}

// rowKey is the key of a row about an actor. The key of the actor's own row has no name.
func rowKey(row byte, id actors.ActorID, name string) []byte {
	k := append(append([]byte{row}, id.Kind...), 0)
	k = append(k, id.Key...)
	if row == rowActor {
		return k
	}
	return append(append(k, 0), name...)
}

// Difference describes the first difference between two sets of rows; "" if there is none.
func Difference(want, got map[string][]byte) string {
	keys := slices.Sorted(maps.Keys(want))
	for _, k := range slices.Sorted(maps.Keys(got)) {
		if _, both := want[k]; !both {
			keys = append(keys, k)
		}
	}
	for _, k := range keys {
		a, wanted := want[k]
		b, there := got[k]
		if wanted != there || !sameRow(k, a, b) {
			return fmt.Sprintf("the row %q is %x (there: %v), and should be %x (there: %v)", k, b, there, a, wanted)
		}
	}
	return ""
}

// sameRow compares the values of a row, which may be encoded differently.
func sameRow(key string, a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	var x, y proto.Message
	switch key[0] {
	case rowActor:
		x, y = &messages.ActorRow{}, &messages.ActorRow{}
	case rowTimer:
		x, y = &messages.TimerChange{}, &messages.TimerChange{}
	case rowSend:
		x, y = &messages.Send{}, &messages.Send{}
	case rowTask:
		x, y = &messages.Work{}, &messages.Work{}
	case rowPrepared:
		x, y = &messages.PreparedTurn{}, &messages.PreparedTurn{}
	default:
		return false
	}
	return proto.Unmarshal(a, x) == nil && proto.Unmarshal(b, y) == nil && proto.Equal(x, y)
}

// StateRows returns the state rows of a kind in one partition, by key.
func (l *Log) StateRows(partition uint64, kind string) map[string]*messages.ActorRow {
	rows, _ := l.StatesAt(partition, kind, math.MaxUint64)
	return rows
}

// StatesAt returns the state rows of a kind in one partition after an entry, by key, and the
// index of the newest entry up to there with a turn of that kind.
func (l *Log) StatesAt(partition uint64, kind string, index uint64) (states map[string]*messages.ActorRow, newest uint64) {
	states = map[string]*messages.ActorRow{}
	for id, turns := range l.turns {
		if id.Kind != kind || turns[0].Partition != partition || turns[0].Index > index {
			continue
		}
		turns = turns[:sort.Search(len(turns), func(i int) bool { return turns[i].Index > index })]
		newest = max(newest, turns[len(turns)-1].Index)
		// A whole state makes earlier turns irrelevant. Lookups ask often, and a run has many turns.
		for i, t := range slices.Backward(turns) {
			if change := t.Message.GetState(); change != nil && change.GetDelta() == nil {
				turns = turns[i:]
				break
			}
		}
		actorRows(id, turns, func(_ []byte, m proto.Message) {
			if row, ok := m.(*messages.ActorRow); ok {
				states[id.Key] = row
			}
		}, map[string][]byte{})
	}
	return states, newest
}

package rows

import (
	"bytes"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A restore gives events new positions. So a backup stores the position of a subscription as
// "after the first n events of this backup", and each event with its original position, on
// which its ID depends.

// countedIndex marks a position whose number is that n. No log has events at this index.
const countedIndex = 1

// keepOrigin stores an event's position in the event's row, if the partition has subscriptions.
func (v *View) keepOrigin(e *messages.EventRow, key []byte) {
	subscribed := slices.ContainsFunc(v.applied.GetKinds(), func(k *messages.KindVersion) bool {
		return k.GetKind() == actors.SubscriptionKind
	})
	if subscribed && e.GetOriginIndex() == 0 {
		e.OriginIndex = binary.BigEndian.Uint64(key[1:])
		e.OriginNumber = binary.BigEndian.Uint32(key[9:])
	}
}

// convertCursor converts the position in a row, if it is a subscription's cursor.
func (v *View) convertCursor(row *messages.Row) (err error) {
	if !bytes.HasPrefix(row.GetKey(), []byte(string(rowActor)+actors.SubscriptionKind+"\x00")) {
		return nil
	}
	actor, state := &messages.ActorRow{}, &messages.SubscriptionState{}
	err = proto.Unmarshal(row.GetValue(), actor)
	if err == nil {
		err = proto.Unmarshal(actor.GetState(), state)
	}
	if err != nil {
		return Corrupt("subscription", row.GetKey(), err)
	}
	c := state.GetCursor()
	if c == nil {
		return nil
	}
	c.StartClusterId = ""
	c.After, err = v.countedPosition(RestoredPosition(v.applied.GetRestore(), c.GetAfter()))
	if err != nil {
		return err
	}
	actor.State, err = proto.Marshal(state)
	if err != nil {
		return err
	}
	row.Value, err = proto.Marshal(actor)
	return err
}

// countedPosition counts the events up to a position. If later events have expired, it returns
// the start of the log, where a watch gets a gap.
func (v *View) countedPosition(at *messages.EventPosition) (*messages.EventPosition, error) {
	space := Space(v.applied.GetGeneration(), v.partition)
	last := EventKey(space, at.GetIndex(), at.GetNumber())
	if bytes.Compare(EventKey(space, v.applied.GetEventsCutIndex(), v.applied.GetEventsCutNumber()), last) > 0 {
		return &messages.EventPosition{}, nil
	}
	counted := &messages.EventPosition{Index: countedIndex}
	first, _ := EventSpan(space)
	return counted, v.snapshot.Scan(first, append(last, 0), func(_, _ []byte) error {
		counted.Number++
		return nil
	})
}

// NoteRestoredEvent records that the newest step of a restore has one more event.
func NoteRestoredEvent(p *messages.RestoreProgress, row *Parsed) {
	if e, _ := row.Value.(*messages.EventRow); e.GetOriginIndex() == 0 {
		return
	}
	if n := len(p.GetEventEntries()); n == 0 || p.GetEventEntries()[n-1].GetIndex() != p.GetIndex() {
		p.EventEntries = append(p.EventEntries, &messages.RestoredEvents{Index: p.GetIndex()})
	}
	p.EventEntries[len(p.GetEventEntries())-1].Count++
}

// RestoredPosition converts a position that a backup has counted to one in the restored log.
// It returns other positions unchanged.
func RestoredPosition(p *messages.RestoreProgress, at *messages.EventPosition) *messages.EventPosition {
	n := at.GetNumber()
	if at.GetIndex() != countedIndex || n == 0 {
		return at
	}
	for _, e := range p.GetEventEntries() {
		if n <= e.GetCount() {
			return &messages.EventPosition{Index: e.GetIndex(), Number: n - 1}
		}
		n -= e.GetCount()
	}
	return at
}

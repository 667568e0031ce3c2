package actorstest

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// Dump returns all that the World stores, as one turn for each actor.
func (w *World) Dump() *messages.Entry {
	entry := &messages.Entry{Time: w.now.UnixNano()}
	for _, s := range w.sorted() {
		t := &messages.Turn{
			Kind: s.id.Kind, Key: s.id.Key, Timers: s.stored.Timers,
			State: &messages.StateChange{Change: &messages.StateChange_Whole{Whole: s.stored.State}},
		}
		for _, name := range slices.Sorted(maps.Keys(s.shelf.buckets)) {
			for _, key := range slices.Sorted(maps.Keys(s.shelf.buckets[name])) {
				t.Buckets = append(t.Buckets, &messages.BucketWrite{Bucket: name, Key: []byte(key), Value: s.shelf.buckets[name][key]})
			}
		}
		for _, k := range w.tasks {
			if k.Actor == s.id {
				t.Works = append(t.Works, k.row)
			}
		}
		for _, m := range w.sends {
			if m.From == s.id {
				t.Sends = append(t.Sends, &messages.Send{
					Kind: m.To.Kind, Key: m.To.Key, Method: m.Method, Payload: m.Payload,
					CorrelationId: m.CorrelationID, IfRejected: m.compensation, ReplyTo: m.replyTo,
				})
			}
		}
		entry.Turns = append(entry.Turns, t)
	}
	return entry
}

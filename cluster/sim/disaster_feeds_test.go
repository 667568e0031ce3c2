package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	mirrorFollows   = "a mirror follows a history that went back"
	newEventsArrive = "new events arrive after a history went back"
)

// depotFollowers are a mirror of the depots and a subscriber of their events. No operator helps them.
type depotFollowers struct {
	book           *orderBook
	mirror, events subscriber
	// ids are those of the events so far. marks has the depots and orders of the events that had a new ID.
	ids   map[string]bool
	marks map[[2]string]bool
}

func followDepots(w *World, c *Client, book *orderBook) *depotFollowers {
	f := &depotFollowers{
		book: book, mirror: w.addEndpoint("mirror", "depot", 64<<20), events: w.addEndpoint("events", "depot", 0),
		ids: map[string]bool{}, marks: map[[2]string]bool{},
	}
	f.mirror.Healthy, f.events.Healthy = true, true
	f.events.Receive = f.receive
	if !f.mirror.create(c) || !f.events.create(c) {
		w.Fail("the subscriptions were not created: %v", c.heard)
	}
	return f
}

// receive drops duplicates by their IDs, as the manual advises.
func (f *depotFollowers) receive(m *messages.OutboundEvent) {
	text := &wrapperspb.StringValue{}
	if !f.ids[m.GetId()] && proto.Unmarshal(m.GetEvent().GetPayload(), text) == nil {
		f.marks[[2]string{m.GetEvent().GetKey(), text.GetValue()}] = true
	}
	f.ids[m.GetId()] = true
}

func (f *depotFollowers) checkEvents(orders []order) error {
	for _, o := range orders {
		_, depots := parseOrder(o.text)
		for i, marks := range f.book.marksOf(o) {
			if arrived := f.marks[[2]string{depots[i], o.text}]; arrived != (marks > 0) {
				return fmt.Errorf("order %q has marked %s %d times; its event has arrived: %t", o.text, depots[i], marks, arrived)
			}
		}
	}
	return nil
}

func (f *depotFollowers) checkMirror(c *Client) error {
	if err := f.book.readMarks(c); err != nil {
		return err
	}
	for i, key := range f.book.depots {
		state, entries := f.mirror.Mirrored(uint64(i+1), key)
		got, want := &trialpb.Ledger{}, f.book.marks[key]
		if err := proto.Unmarshal(state, got); err != nil {
			return err
		}
		if !proto.Equal(got, want) || !slices.Equal(entries, slices.Sorted(maps.Keys(want.GetCount()))) {
			return fmt.Errorf("depot/%s has %d marks; the mirror differs, with %d in the state and %d in the bucket",
				key, len(want.GetCount()), len(got.GetCount()), len(entries))
		}
	}
	return nil
}

package rehearsal

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// queuedBucket is where a cursor keeps the events that it has read but not delivered.
const queuedBucket = "queued"

// showSubscriptions passes on what an actor of the subscriptions' kind has: the catalog, or the
// undelivered events of one subscription in one partition.
func (r *Rehearsal) showSubscriptions(a *Actor) error {
	state := &messages.SubscriptionState{}
	if err := proto.Unmarshal(a.Row.GetState(), state); err != nil {
		return fmt.Errorf("the state of %s: %w", a.ID, err)
	}
	for _, s := range state.GetCatalog().GetSubscriptions() {
		r.checkSubscription(s)
	}
	cursor := state.GetCursor()
	if cursor == nil || cursor.GetSubscription().GetChanges() {
		return nil
	}
	err := a.Buckets.Scan(queuedBucket, nil, nil, false, func(_, value []byte) bool {
		if e := decodeAgain(value, &messages.OutboundEvent{}).GetEvent(); e != nil && e.GetType() != subscription.GapType {
			r.showEvent(e)
		}
		return true
	})
	if err != nil {
		return err
	}
	// In a backup, the position counts the partition's events that the cursor has read.
	read := cursor.GetAfter().GetNumber()
	from, _ := rows.EventSpan(0)
	from = rows.RelativeKey(from)
	return a.Buckets.reader.Scan(from, rows.PrefixEnd(from), false, func(_, value []byte) bool {
		if read > 0 {
			read--
		} else if e := decodeAgain(value, &messages.EventRow{}); e.GetKind() == cursor.GetSubscription().GetKind() {
			r.showEvent(e)
		}
		return true
	})
}

func (r *Rehearsal) checkSubscription(s *messages.Subscription) {
	r.tally.of(s.GetKind()).subscriptions.Add(1)
	p := Problem{Check: "subscription", Kind: s.GetKind(), Subject: s.GetName(), Severity: Note}
	switch {
	case r.Behaviors[s.GetKind()] == nil:
		p.Severity, p.Text = Breaks, "The program lacks the kind of this subscription, so its endpoint gets no more events."
		p.Advice = "Keep the behavior, or delete the subscription."
		r.findings.addGeneral(p.existingIf(r.deployed.lacks(s.GetKind(), 1)))
	case s.GetClusterId() != r.Manifest.GetClusterId():
		p.Text = "The subscription was paused at the time of the backup."
		r.findings.addGeneral(p)
	}
}

// checkEvent checks that an undelivered event can be posted as JSON.
func (r *Rehearsal) checkEvent(e *messages.EventRow) {
	if r.Behaviors[e.GetKind()] == nil {
		return // checkSubscription reports that
	}
	r.tally.of(e.GetKind()).events.Add(1)
	p := Problem{Check: "event", Kind: e.GetKind(), Subject: e.GetType(), Severity: Breaks}
	t, err := protoregistry.GlobalTypes.FindMessageByURL(e.GetType())
	if err != nil {
		p.Text = "The program lacks this message, so subscriptions post these undelivered events in binary form, not as JSON."
		p.Advice = "Keep the message under its name until they are delivered."
		r.Report(p, e.GetKey(), "")
	} else if err := proto.Unmarshal(e.GetPayload(), t.New().Interface()); err != nil {
		p.Text = "These undelivered events do not decode, so subscriptions post them in binary form, not as JSON."
		p.Advice = "Keep the numbers and types of the message's fields."
		r.Report(p, e.GetKey(), plainError(err))
	}
}

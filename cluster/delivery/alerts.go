package delivery

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// alertAttempts is how often an event fails before it causes an alert, which takes about a minute.
const alertAttempts = 7

const failingAlert = "subscription_failing"

// Alerts returns the subscriptions that need an operator, in the partitions that this node masters.
// The messages have no counts, so that the same alert from several nodes is shown once.
func (s *Service) Alerts() []apitypes.Alert {
	var alerts []apitypes.Alert
	s.run(func() {
		s.deliverer.Cursors(func(c *messages.SubscriptionCursor) {
			if a, ok := alertOf(s.definition(c.GetSubscription()), c); ok && !slices.Contains(alerts, a) {
				alerts = append(alerts, a)
			}
		})
	})
	slices.SortStableFunc(alerts, func(a, b apitypes.Alert) int { return cmp.Compare(a.Message, b.Message) })
	return alerts
}

func alertOf(d Definition, c *messages.SubscriptionCursor) (a apitypes.Alert, ok bool) {
	show := fmt.Sprintf("see the errors with 'ringmaster subscription show %s'; fix the endpoint, or skip the failing events", d.Name)
	resume := "ringmaster subscription resume " + d.Name
	risk := "its unread events can expire"
	if d.Changes {
		risk = "its endpoint falls behind"
	}
	switch {
	case d.Gone:
		a = apitypes.Alert{
			Name: "subscription_gone", Message: "is paused because its endpoint answered 410 Gone; " + risk,
			Fix: fmt.Sprintf("fix the endpoint or set another --url with 'ringmaster subscription update %s', "+
				"then run '%s'; or delete the subscription", d.Name, resume),
		}
	case d.AllPaused:
		return a, false // the status has the pause as an open state
	case d.Paused:
		a = apitypes.Alert{
			Name: "subscription_paused", Message: "is paused; " + risk,
			Fix: "run '" + resume + "', or delete the subscription",
		}
	case subscription.Full(c):
		a = apitypes.Alert{
			Name:    "subscription_stalled",
			Message: "is stalled: its endpoint fails or is too slow, and its unread events can expire", Fix: show,
		}
	case c.GetFailure().GetEvent().GetEvent().GetType() == protocol.FeedConflict:
		a = apitypes.Alert{
			Name: "subscription_conflict", Message: "has stopped: a clone of this cluster, or another feed, writes to the same endpoint",
			Fix: fmt.Sprintf("if this cluster is the clone, delete its feed; "+
				"otherwise, stop the other sender and run 'ringmaster subscription resend %s all'", d.Name),
		}
	case c.GetFailure().GetQueue().GetAttempts() >= alertAttempts:
		a = apitypes.Alert{
			Name: failingAlert, Message: "has batches that keep failing and block their partitions' later changes",
			Fix: fmt.Sprintf("see the errors with 'ringmaster subscription show %s', and fix their cause", d.Name),
		}
	case slices.ContainsFunc(c.GetQueues(), func(q *messages.EventQueue) bool { return q.GetAttempts() >= alertAttempts }):
		a = apitypes.Alert{
			Name: failingAlert, Message: "has events that keep failing and block their actors' later events", Fix: show,
		}
	default:
		return a, false
	}
	a.Message = "subscription " + d.Name + " " + a.Message
	return a, true
}

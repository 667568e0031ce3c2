package subscription

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// subscriptionsMax limits the subscriptions of a cluster. Each uses a watch on every partition.
const subscriptionsMax = 64

// Find returns the subscription with a name, or a rejection.
func Find(c *messages.SubscriptionCatalog, name string) (*messages.Subscription, error) {
	for _, s := range c.GetSubscriptions() {
		if s.GetName() == name {
			return s, nil
		}
	}
	return nil, actors.Reject(RejectUnknown, "there is no subscription %q; see 'ringmaster subscription list'", name)
}

func onCreate(tx turn, m *messages.CreateSubscription) (*messages.Subscription, error) {
	if tx.State.GetCatalog() == nil {
		tx.State.Catalog = &messages.SubscriptionCatalog{Partitions: uint64(len(m.GetStarts()))}
	}
	c := tx.State.GetCatalog()
	s := m.GetSubscription()
	if _, err := Find(c, s.GetName()); err == nil {
		return nil, actors.Reject(RejectExists,
			"subscription %s already exists; if you lack its secret, run 'ringmaster subscription update %[1]s --new-secret'", s.GetName())
	}
	if len(c.GetSubscriptions()) >= subscriptionsMax {
		return nil, actors.Reject(RejectTooMany, "the cluster has %d subscriptions, the limit; delete one", subscriptionsMax)
	}
	c.LastId++
	s.Id = c.GetLastId()
	c.Subscriptions = append(c.Subscriptions, s)
	for i, start := range m.GetStarts() {
		configure.Send(tx, ring.CursorKey(uint64(i+1), s.GetName()), &messages.ConfigureCursor{Subscription: s, Start: start})
	}
	return s, nil
}

func onUpdate(tx turn, m *messages.UpdateSubscription) (*messages.Subscription, error) {
	s, err := Find(tx.State.GetCatalog(), m.GetName())
	if err != nil {
		return nil, err
	}
	gone := m.GetGoneUrl() != ""
	if gone && (m.GetGoneUrl() != s.GetUrl() || s.GetClusterId() == "") {
		return s, nil
	}
	s.Url = cmp.Or(m.GetUrl(), s.GetUrl())
	if len(m.GetSecret()) > 0 {
		s.Secret = m.GetSecret()
	}
	if m.ClusterId != nil {
		s.ClusterId = m.GetClusterId()
		s.Gone = gone
	}
	configureAll(tx, s.GetName(), &messages.ConfigureCursor{Subscription: s})
	return s, nil
}

func onDelete(tx turn, m *messages.Subscription) (*messages.Subscription, error) {
	c := tx.State.GetCatalog()
	s, err := Find(c, m.GetName())
	if err != nil {
		return nil, err
	}
	c.Subscriptions = slices.DeleteFunc(c.GetSubscriptions(), func(other *messages.Subscription) bool { return other == s })
	configureAll(tx, s.GetName(), &messages.ConfigureCursor{})
	return s, nil
}

func configureAll(tx turn, name string, m *messages.ConfigureCursor) {
	for p := range tx.State.GetCatalog().GetPartitions() {
		configure.Send(tx, ring.CursorKey(p+1, name), m)
	}
}

func onList(v view, _ *emptypb.Empty) (*messages.SubscriptionCatalog, error) {
	return v.State.GetCatalog(), nil
}

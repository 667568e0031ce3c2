// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_subscription "github.com/ringmaster/ringmaster/actors/subscription"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	time "time"
)

var _ func() *actors.Behavior = actors_subscription.Behavior

const _ = actors_subscription.CatalogKey

var _ func(c *messages.SubscriptionCursor) (events uint64, failing uint64) = actors_subscription.Count
var _ = &actors_subscription.Create
var _ = &actors_subscription.Delete

func _(v *actors_subscription.Deliverer) {
	var _ func(visit func(*messages.SubscriptionCursor)) = v.Cursors
	var _ func(key string) = v.Wake
}
func _(v actors_subscription.Environment) {
	var _ func(d time.Duration, f func()) = v.After
	var _ func(s *messages.Subscription, e *messages.OutboundEvent, done func(error)) = v.Post
	var _ func() *messages.Route = v.Route
	var _ func() time.Duration = v.Steady
	var _ func(c *messages.Call, done func(*messages.Reply)) = v.Submit
	var _ actors_subscription.Environment = interface {
		After(d time.Duration, f func())
		Post(s *messages.Subscription, e *messages.OutboundEvent, done func(error))
		Route() *messages.Route
		Steady() time.Duration
		Submit(c *messages.Call, done func(*messages.Reply))
	}(nil)
}

var _ func(c *messages.SubscriptionCatalog, name string) (*messages.Subscription, error) = actors_subscription.Find
var _ func(c *messages.SubscriptionCursor) bool = actors_subscription.Full

const _ = actors_subscription.GapType

var _ = &actors_subscription.List
var _ func(env actors_subscription.Environment, logger *log_slog.Logger, faults actors_fault.Points) *actors_subscription.Deliverer = actors_subscription.NewDeliverer
var _ func(id string) uint64 = actors_subscription.PartitionOf
var _ = &actors_subscription.Progress

const _ = actors_subscription.RejectExists
const _ = actors_subscription.RejectTooMany
const _ = actors_subscription.RejectUnknown

var _ = &actors_subscription.Resend
var _ = &actors_subscription.Skip
var _ = &actors_subscription.Undelivered
var _ = &actors_subscription.Update

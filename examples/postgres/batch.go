package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

// batch is one request of a change feed: consecutive changes of a kind in one partition.
type batch struct {
	kind    string
	changes []*change
}

// change is an event with its data.
type change struct {
	webhook.Change
	eventType, key string
	time           time.Time
}

func decodeBatch(events []*webhook.Event) (*batch, error) {
	if len(events) == 0 {
		return nil, errors.New("the batch is empty")
	}
	b := &batch{kind: path.Base(events[0].Source)}
	for _, e := range events {
		if !strings.HasPrefix(e.Type, "ringmaster.") || e.Type == "ringmaster.gap" {
			return nil, fmt.Errorf("got an event of %s, not a change; create the subscription with --changes", b.kind)
		}
		c := &change{eventType: e.Type, key: e.Subject, time: e.Time}
		if err := json.Unmarshal(e.Data, &c.Change); err != nil {
			return nil, fmt.Errorf("event %s: %w", e.ID, err)
		}
		b.changes = append(b.changes, c)
	}
	return b, nil
}

// removesActors reports whether a batch can remove any number of rows.
func (b *batch) removesActors() bool {
	return slices.ContainsFunc(b.changes, func(c *change) bool {
		return c.eventType == webhook.ActorDeleted || c.eventType == webhook.ActorErased || c.eventType == webhook.CopyEnded
	})
}

// onlyKey returns the key that all changes have, or "". A node narrows a failing batch down to one actor.
func (b *batch) onlyKey() string {
	key := b.changes[0].key
	if slices.ContainsFunc(b.changes, func(c *change) bool { return c.key != key }) {
		return ""
	}
	return key
}

// outcome is what remains to do after a sequence of changes, with each row once.
type outcome struct {
	actors map[string]*actorOutcome
	// started and ended are the markers of a copy, or nil.
	started, ended *change
}

type actorOutcome struct {
	// removed means that the stored rows go first.
	removed bool
	state   *change
	// entries has the last put or deletion of each entry, by bucket and key.
	entries map[[2]string]*change
}

// outcomeAfter combines the changes that are newer than a version.
func (b *batch) outcomeAfter(version string) (*outcome, error) {
	o := &outcome{actors: map[string]*actorOutcome{}}
	for _, c := range b.changes {
		if c.Version <= version {
			continue
		}
		switch c.eventType {
		case webhook.StatePut:
			o.actor(c.key).state = c
		case webhook.EntryPut, webhook.EntryDeleted:
			a := o.actor(c.key)
			if a.entries == nil {
				a.entries = map[[2]string]*change{}
			}
			a.entries[[2]string{c.Bucket, string(c.Entry)}] = c
		case webhook.ActorDeleted, webhook.ActorErased:
			o.actors[c.key] = &actorOutcome{removed: true}
		case webhook.CopyStarted:
			o.started = c
		case webhook.CopyEnded:
			o.ended = c
		default:
			return nil, fmt.Errorf("unknown type of change %q; upgrade this adapter", c.eventType)
		}
	}
	return o, nil
}

func (o *outcome) actor(key string) *actorOutcome {
	if o.actors[key] == nil {
		o.actors[key] = &actorOutcome{}
	}
	return o.actors[key]
}

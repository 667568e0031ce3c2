package tasks

import (
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

// slowInterval is the time between two permits above which a rate is slow. Waiting that long after each election would
// stop all keys, so the grants of a slow rate are worth a write.
const slowInterval = 5 * time.Second

// grantRecord is a limiter's side of the stored grants. The master commits each grant under a slow rate before it answers.
// The grant with task 0 never expires, and marks the time from which all limiters have done so.
type grantRecord struct {
	// wanted is set once a node has asked for a slow rate, and loaded once the limiter has all stored grants.
	wanted, loaded bool
	// marked is set if the mark is stored or in unsaved. markedAt is its time by the steady clock.
	marked   bool
	markedAt int64
	// unsaved has times of the steady clock.
	unsaved []ringstore.Grant
}

func isSlow(limit *messages.PermitLimit) bool {
	return limit.GetRate() > 0 && intervalOf(limit) > int64(slowInterval)
}

// knowsRate reports whether the limiter knows all grants that still count toward a rate.
func (lm *Limiter) knowsRate(limit *messages.PermitLimit, now int64) bool {
	r := &lm.record
	quiet := quietTime(limit)
	waited := now-lm.startedAt >= quiet
	if !isSlow(limit) || !lm.node.Writes(feature.RecordedPermits) {
		return waited
	}
	r.wanted = true
	if !r.loaded {
		return waited
	}
	if feature.RecordedPermits.FromStart(lm.node.Table()) {
		return true
	}
	if !r.marked {
		r.marked, r.markedAt = true, now
		r.unsaved = append(r.unsaved, ringstore.Grant{Time: now})
	}
	return waited || now-r.markedAt >= quiet
}

func (lm *Limiter) noteGrant(limit *messages.PermitLimit, class permitClass, now int64) {
	if isSlow(limit) && lm.record.wanted {
		grant := ringstore.Grant{Expires: now + quietTime(limit), Time: now, Task: class.task, Key: class.key}
		lm.record.unsaved = append(lm.record.unsaved, grant)
	}
}

// TakeUnsaved returns the grants that must be committed before the last answer leaves. offset converts the steady clock's
// time to the session time.
func (lm *Limiter) TakeUnsaved(offset int64) []ringstore.Grant {
	list := lm.record.unsaved
	lm.record.unsaved = nil
	offset += apply.LeapMin // a successor's session time may be ahead by this much
	for i := range list {
		g := &list[i]
		g.Time, g.Expires = g.Time+offset, g.Expires+offset
		if g.Task == 0 {
			g.Expires = math.MaxInt64
		}
	}
	return list
}

// NeedsGrants reports whether the limiter waits for [Limiter.Inherit].
func (lm *Limiter) NeedsGrants() bool { return lm.record.wanted && !lm.record.loaded }

// Inherit takes the next page of the stored grants. The last page is empty.
func (lm *Limiter) Inherit(page []ringstore.Grant, offset int64) {
	lm.record.loaded = len(page) == 0
	for _, g := range page {
		at := g.Time - offset
		if g.Task == 0 {
			lm.record.marked, lm.record.markedAt = true, at
			continue
		}
		c := &lm.countersOf(g.Task).all
		if g.Key != 0 {
			c = lm.countersOf(g.Task).of(g.Key)
		}
		if !c.inherited || at > c.inheritedAt {
			c.inherited, c.inheritedAt = true, at
		}
		c.idleAt = max(c.idleAt, g.Expires-offset)
	}
}

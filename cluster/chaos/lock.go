package chaos

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// locks competes for locks. A token has one owner, and no token is granted after a caller
// has seen a higher one.
type locks struct {
	bench            *bench
	acquire, release *actors.Method
	// holder is nil if the behavior lacks it.
	holder *actors.Method
	all    []*subject

	mu sync.Mutex
	// highest is the highest token of each lock that a caller has seen, owners the owners
	// of the newest ones.
	highest map[string]int64
	owners  map[string]map[int64]string
}

// tokensKept limits the remembered tokens of a lock.
const tokensKept = 1000

func newLock(b *bench, m *methodsOf) (*locks, error) {
	l := &locks{
		bench: b, acquire: m.find("Acquire"), release: m.find("Release"), highest: map[string]int64{}, owners: map[string]map[int64]string{},
	}
	l.holder, _ = m.behavior.Method("Holder")
	m.try(l.acquire, `{"owner":"x","ttl_ms":1}`)
	m.try(l.release, `{"owner":"x","token":1}`)
	for i := range b.cfg.Actors {
		l.all = append(l.all, &subject{id: actors.ActorID{Kind: "lock", Key: fmt.Sprintf("%s-%d", b.run, i)}})
	}
	return l, m.err
}

func (l *locks) step(c *caller, rng *rand.Rand) {
	door, owner := l.all[rng.IntN(len(l.all))], fmt.Sprintf("caller-%d", c.index)
	l.mu.Lock()
	before := l.highest[door.id.Key]
	l.mu.Unlock()
	op := c.call(door, l.acquire, request(l.acquire, `{"owner":%q,"ttl_ms":%d}`, owner, 1+rng.IntN(1500)), false)
	if op.Outcome != consistency.Acked || op.Rejection != nil || op.Failed {
		return
	}
	got, err := answer[struct {
		Granted bool  `json:"granted"`
		Token   int64 `json:"token,string"`
	}](op)
	if err != nil || !got.Granted {
		l.bench.pause(time.Duration(rng.IntN(20)) * time.Millisecond)
		return
	}
	l.granted(door.id, owner, got.Token, before)
	l.checkHolder(c, door, got.Token)
	l.bench.pause(time.Duration(rng.IntN(100)) * time.Millisecond)
	if rng.IntN(4) > 0 {
		c.call(door, l.release, request(l.release, `{"owner":%q,"token":%d}`, owner, got.Token), false)
	}
}

// checkHolder checks that the current holder has a token that was just granted, or a later one.
func (l *locks) checkHolder(c *caller, door *subject, token int64) {
	if l.holder == nil {
		return
	}
	got, err := answer[struct {
		Held  bool   `json:"held"`
		Owner string `json:"owner"`
		Token int64  `json:"token,string"`
	}](c.call(door, l.holder, nil, false))
	if err == nil && got.Held {
		l.granted(door.id, got.Owner, got.Token, token)
	}
}

// granted records a token. before was the highest known one when the caller requested it.
func (l *locks) granted(door actors.ActorID, owner string, token, before int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	owners := l.owners[door.Key]
	if owners == nil {
		owners = map[int64]string{}
		l.owners[door.Key] = owners
	}
	other, known := owners[token]
	switch {
	case known && other != owner:
		l.bench.verifier.violate("%s granted token %d to %s and to %s", door, token, other, owner)
	case token < before:
		l.bench.verifier.violate("%s granted token %d to %s, after token %d", door, token, owner, before)
	}
	owners[token] = owner
	l.highest[door.Key] = max(l.highest[door.Key], token)
	delete(owners, l.highest[door.Key]-tokensKept)
}

// finish waits until each lock has expired or been released.
func (l *locks) finish(c *caller, deadline time.Time) {
	for _, door := range l.all {
		for {
			op := c.call(door, l.acquire, request(l.acquire, `{"owner":"the-last","ttl_ms":60000}`), false)
			if op.Outcome == consistency.Acked {
				if got, err := answer[struct{ Granted bool }](op); err == nil && got.Granted {
					break
				}
			}
			if time.Now().After(deadline) {
				l.bench.verifier.violate("%s is still locked after recovery", door.id)
				break
			}
			l.bench.pause(50 * time.Millisecond)
		}
	}
}

package scenarios

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors/scenario"
)

// locks competes for the locks of examples/lock. A token has one owner, and no token is granted after a client
// has seen a higher one.
type locks struct {
	*example
	keys []string
	// highest maps each lock to the highest token that a client has seen.
	highest map[string]jsonInt64
	// owners remembers the newest tokensKept tokens of each lock.
	owners map[lockToken]string
}

type lockToken struct {
	key    string
	number jsonInt64
}

// lockReply is the reply of Acquire or Holder.
type lockReply struct {
	Granted, Held bool
	Owner         string
	Token         jsonInt64
}

const tokensKept = 1000

var lockRequests = map[string]string{"Acquire": `{"owner":"x","ttl_ms":1}`, "Release": `{"owner":"x","token":1}`}

func newLocks(e *example, env scenario.Env) scenario.Run {
	l := &locks{example: e, keys: keys(env, e.size), highest: map[string]jsonInt64{}, owners: map[lockToken]string{}}
	return exampleRun("owners", l.compete, "each lock expires or is released", l.checkFree)
}

func (l *locks) compete(c scenario.Client) error {
	rng := c.Rand()
	key := l.keys[rng.IntN(len(l.keys))]
	owner := fmt.Sprint("caller-", c.Index())
	before := l.highest[key]
	var got lockReply
	if err := l.call(c, key, "Acquire", &got, `{"owner":%q,"ttl_ms":%d}`, owner, 1+rng.IntN(1500)); err != nil {
		return ignoreRejection(err)
	}
	if !got.Granted {
		c.Sleep(time.Duration(rng.IntN(20)) * time.Millisecond)
		return nil
	}
	if err := l.granted(lockToken{key, got.Token}, owner, before); err != nil {
		return err
	}
	if err := l.checkHolder(c, key, got.Token); err != nil {
		return err
	}
	c.Sleep(time.Duration(rng.IntN(100)) * time.Millisecond)
	if rng.IntN(4) == 0 {
		return nil // the lock expires
	}
	return l.call(c, key, "Release", nil, `{"owner":%q,"token":%d}`, owner, got.Token)
}

// checkHolder checks that the current holder has a token that was just granted, or a later one.
func (l *locks) checkHolder(c scenario.Client, key string, token jsonInt64) error {
	if _, ok := l.Behavior.Method("Holder"); !ok {
		return nil
	}
	var got lockReply
	if err := l.call(c, key, "Holder", &got, `{}`); err != nil || !got.Held {
		return err
	}
	return l.granted(lockToken{key, got.Token}, got.Owner, token)
}

// granted checks and records a token. before was the highest known one when the client made its call.
func (l *locks) granted(token lockToken, owner string, before jsonInt64) error {
	switch other, known := l.owners[token]; {
	case known && other != owner:
		return l.errorf(token.key, "granted token %d to %s and to %s", token.number, other, owner)
	case token.number < before:
		return l.errorf(token.key, "granted token %d to %s, after token %d", token.number, owner, before)
	}
	l.owners[token] = owner
	l.highest[token.key] = max(l.highest[token.key], token.number)
	delete(l.owners, lockToken{token.key, l.highest[token.key] - tokensKept})
	return nil
}

func (l *locks) checkFree(c scenario.Client) error {
	for _, key := range l.keys {
		var got lockReply
		if err := l.call(c, key, "Acquire", &got, `{"owner":"the-last","ttl_ms":60000}`); err != nil {
			return err
		}
		if !got.Granted {
			return l.errorf(key, "is still locked: its expiry is %w", ErrPending)
		}
	}
	return nil
}

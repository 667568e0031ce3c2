// Package lease is the behavior of the actors that notice a node's death on behalf of its connected clients.
//
// A node with members renews one lease, so heartbeats cost a write per node, not per client. An actor holds each lease at which it
// has members. When a lease expires, it tells its holders, a page per turn, and deletes itself. Its key is never used again, so a
// lease that does not exist has expired.
//
// A lease also carries changes the other way, because no send reaches a node: each renewal returns the members whose rights the
// node must read again.
package lease

import (
	"crypto/sha256"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	kind = protocol.LeaseKind
	// holdersMax and changesMax limit the rows of one turn.
	holdersMax = 1000
	changesMax = 10_000
)

type (
	turn    = *actors.Tx[*messages.LeaseState]
	changes = *messages.LeaseChanges
)

var (
	// holders has the notice for each holder. unconfirmed is keyed by the numbers of the changes.
	holders     = actors.NewBucket[*messages.Send]("lease-holders")
	unconfirmed = actors.NewBucket[changes]("lease-changes")

	expire = actors.NewCommand[changes, changes](kind, "Expire")
)

// Behavior returns the behavior of leases. The API does not serve its kind.
func Behavior() *actors.Behavior {
	return actors.Define(kind,
		on(protocol.LeaseOpen, func(tx turn, _ changes) { extend(tx, protocol.LeaseTime) }),
		actors.On(actors.NewCommand[changes, changes](kind, protocol.LeaseRenew), renew),
		on(protocol.LeaseHold, hold),
		on(protocol.LeaseRelease, release),
		on(protocol.LeaseNotify, notify),
		on(expire.Name(), onExpire),
	)
}

func on(name string, handle func(turn, changes)) actors.Option {
	return actors.On(actors.NewCommand[changes, changes](kind, name), func(tx turn, m changes) (changes, error) {
		handle(tx, m)
		return &messages.LeaseChanges{}, nil
	})
}

func expired(tx turn) bool { return tx.State.GetDue() == 0 }

func extend(tx turn, d time.Duration) {
	tx.State.Due = tx.Now().Add(d).UnixNano()
	expire.Schedule(tx, nil, actors.In(d), actors.Named("expiry"))
}

func renew(tx turn, confirmed changes) (changes, error) {
	if expired(tx) {
		return nil, actors.Reject("expired", "the lease has expired")
	}
	extend(tx, protocol.LeaseTime)
	s := tx.State
	// A reply can be lost, so changes stay until the next renewal confirms them.
	for s.GetConfirmed() < min(confirmed.GetThrough(), s.GetChanges()) {
		s.Confirmed++
		unconfirmed.Delete(tx, actors.OrderedKey(s.GetConfirmed()))
	}
	reply := &messages.LeaseChanges{Through: min(s.GetChanges(), s.GetConfirmed()+changesMax)}
	for _, c := range unconfirmed.Range(tx, actors.OrderedKey(s.GetConfirmed()+1), actors.OrderedKey(reply.GetThrough()+1)) {
		reply.Subjects = append(reply.Subjects, c.GetSubjects()...)
	}
	return reply, nil
}

// holderKey is short enough for a bucket, which an actor's whole name may not be.
func holderKey(id actors.ActorID) string {
	sum := sha256.Sum256([]byte(id.String()))
	return string(sum[:16])
}

func hold(tx turn, _ changes) {
	notice := &messages.Send{Kind: tx.From().Kind, Key: tx.From().Key, Method: protocol.LeaseExpiredMethod}
	if expired(tx) {
		actors.ForLibrary(tx).Send(notice)
		return
	}
	holders.Put(tx, holderKey(tx.From()), notice)
}

func release(tx turn, _ changes) {
	if key := holderKey(tx.From()); holders.Has(tx, key) { // a write could bring a deleted lease back
		holders.Delete(tx, key)
	}
}

func notify(tx turn, c changes) {
	if !expired(tx) {
		tx.State.Changes++
		unconfirmed.Put(tx, actors.OrderedKey(tx.State.GetChanges()), c)
	}
}

func onExpire(tx turn, _ changes) {
	// A late timer shows an outage, in which the node could not renew. But once a holder was told, the expiry is final.
	if !expired(tx) && tx.Now().UnixNano()-tx.State.GetDue() > int64(protocol.OutageAfter) {
		extend(tx, protocol.ReturnTime)
		return
	}
	tx.State.Due = 0
	sent := 0
	for key, notice := range holders.All(tx) {
		if sent == holdersMax {
			expire.Schedule(tx, nil, actors.In(0))
			return
		}
		actors.ForLibrary(tx).Send(notice)
		holders.Delete(tx, key)
		sent++
	}
	tx.Delete()
}

// Package lock implements locks that expire, with fencing tokens. A holder that is paused for
// too long may not notice that it lost the lock, so the storage that it writes to must refuse
// tokens lower than the highest one it has seen.
package lock

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/lock/lockpb"
)

// The contract.
var (
	// Acquire grants the lock to an owner for some time, with a token higher than any before.
	// An owner that already holds it keeps its token, and its time starts again.
	Acquire = actors.NewCommand[*pb.AcquireRequest, *pb.AcquireReply]("lock", "Acquire")
	// Release releases the lock before it expires.
	Release = actors.NewCommand[*pb.ReleaseRequest, *pb.ReleaseReply]("lock", "Release")
	// Holder returns the current holder.
	Holder = actors.NewQuery[*pb.HolderRequest, *pb.HolderReply]("lock", "Holder")
	// expire runs when the time of a token has passed.
	expire = actors.NewInternalCommand[*pb.ExpireRequest, *pb.ExpireReply]("lock", "Expire")
)

// ttlMax is the longest time that a lock can be held without a renewal.
const ttlMax = 24 * time.Hour

// Behavior is the behavior of locks.
func Behavior() *actors.Behavior {
	return actors.Define("lock",
		actors.On(Acquire, acquire),
		actors.On(Release, release),
		actors.On(expire, expired),
		actors.Read(Holder, holder),
	)
}

func acquire(tx *actors.Tx[*pb.Lock], m *pb.AcquireRequest) (*pb.AcquireReply, error) {
	l := tx.State
	ttl := time.Duration(m.GetTtlMs()) * time.Millisecond
	switch {
	case m.GetOwner() == "":
		return nil, actors.Reject("no_owner", "name the owner; the same owner can renew its lock")
	case m.GetTtlMs() <= 0 || m.GetTtlMs() > ttlMax.Milliseconds():
		return nil, actors.Reject("bad_ttl", "%d ms is not between 1 and %d", m.GetTtlMs(), ttlMax.Milliseconds())
	case l.GetOwner() == "":
		l.Owner = m.GetOwner()
		l.Token++
		if m.GetTokenFromTime() {
			l.Token = max(l.GetToken(), uint64(tx.Now().UnixMicro()))
		}
	case l.GetOwner() != m.GetOwner():
		return &pb.AcquireReply{}, nil
	}
	expire.Schedule(tx, &pb.ExpireRequest{Token: l.GetToken()}, actors.In(ttl), actors.Named("expiry"))
	return &pb.AcquireReply{Granted: true, Token: l.GetToken()}, nil
}

func release(tx *actors.Tx[*pb.Lock], m *pb.ReleaseRequest) (*pb.ReleaseReply, error) {
	l := tx.State
	if l.GetOwner() == "" || l.GetOwner() != m.GetOwner() || (m.GetToken() != 0 && m.GetToken() != l.GetToken()) {
		return &pb.ReleaseReply{}, nil
	}
	l.Owner = ""
	tx.Cancel("expiry")
	return &pb.ReleaseReply{Released: true}, nil
}

// expired releases the lock if the token is still the current one.
func expired(tx *actors.Tx[*pb.Lock], m *pb.ExpireRequest) (*pb.ExpireReply, error) {
	if m.GetToken() == tx.State.GetToken() {
		tx.State.Owner = ""
	}
	return nil, nil
}

func holder(v actors.View[*pb.Lock], _ *pb.HolderRequest) (*pb.HolderReply, error) {
	if v.State.GetOwner() == "" {
		return &pb.HolderReply{}, nil
	}
	return &pb.HolderReply{Held: true, Owner: v.State.GetOwner(), Token: v.State.GetToken()}, nil
}

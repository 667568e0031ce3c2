package auth

import (
	"fmt"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

// A Pool is a resource of the node of which each end user may hold a share.
type Pool int

const (
	// Requests are the open HTTP requests, including those whose body has not arrived.
	Requests Pool = iota
	// Calls are the calls in flight.
	Calls
	// CallBytes is the memory of those calls.
	CallBytes
	// BatchBytes are the unsent replies of batches and streams of calls.
	BatchBytes
	// UnreadBytes are the responses that wait for their client. From half of the share on, [UserLimits.Admit]
	// rejects requests, so only the requests in flight can fill the share.
	UnreadBytes
	pools
)

// Shares holds the share of one end user in each pool.
type Shares [pools]int

// Take counts an amount toward the share of an end user, until Return. An amount of any size fits into an
// empty share. Other clients have no shares.
func (l *UserLimits) Take(i *access.Identity, pool Pool, amount int) *httpio.Problem {
	if !i.EndUser() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	u, p := l.usageOf(i, l.now())
	if p != nil {
		return p
	}
	if u.held[pool] > 0 && u.held[pool]+amount > l.shares[pool] {
		return l.rejectShare(i, pool)
	}
	u.held[pool] += amount
	return nil
}

// Return ends the count of Take.
func (l *UserLimits) Return(i *access.Identity, pool Pool, amount int) {
	if !i.EndUser() || amount == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.users[i.User].held[pool] -= amount
}

func (l *UserLimits) rejectShare(i *access.Identity, pool Pool) *httpio.Problem {
	limit, has := "memory", "calls in flight that fill one user's share of this node's memory (--memory)"
	switch pool {
	case Requests:
		limit = "calls"
		has = fmt.Sprintf("%d open requests, the limit (twice --user-rate, plus --user-streams)", l.shares[pool])
	case Calls:
		limit = "calls"
		has = fmt.Sprintf("%d calls in flight, the limit (twice --user-rate)", l.shares[pool])
	case BatchBytes, UnreadBytes:
		has = "unread replies that fill one user's share of this node's memory (--memory)"
	}
	return l.reject(limit, fmt.Sprintf("%.80s has %s; the request did not run, retry when others have ended", i.Name, has))
}

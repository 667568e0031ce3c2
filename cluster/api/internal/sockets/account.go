package sockets

import (
	"sync"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// allowance is what a socket may buffer whatever other sockets do. It takes more in steps of the same size.
const allowance = 8 << 10

// account counts the buffers of one socket toward the limits of its node and its user. It is safe for concurrent use.
type account struct {
	node  *sched.Budget
	users *auth.UserLimits

	mu sync.Mutex
	// user changes once, while borrowed is 0.
	user           *access.Identity
	used, borrowed int
	closed         bool
}

func (a *account) setUser(user *access.Identity) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.repay(a.borrowed)
	a.user = user
}

// reserve reports whether there is room for some more bytes.
func (a *account) reserve(bytes int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if missing := (a.used+bytes)/allowance*allowance - a.borrowed; missing > 0 && !a.borrow(missing) {
		return false
	}
	a.used += bytes
	return true
}

func (a *account) release(bytes int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.used -= bytes
	a.repay(a.borrowed - a.used/allowance*allowance)
}

func (a *account) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	a.repay(a.borrowed)
}

func (a *account) borrow(bytes int) bool {
	if a.closed || !a.node.Reserve(bytes) {
		return false
	}
	if a.users.Take(a.user, auth.BatchBytes, bytes) != nil {
		a.node.Release(bytes)
		return false
	}
	a.borrowed += bytes
	return true
}

func (a *account) repay(bytes int) {
	if bytes > 0 {
		a.borrowed -= bytes
		a.node.Release(bytes)
		a.users.Return(a.user, auth.BatchBytes, bytes)
	}
}

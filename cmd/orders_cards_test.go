//go:build unix

package cmd_test

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strconv"
	"sync"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// cardLimit is the largest charge that cards accepts.
const cardLimit = 9500

// cards is a mock of an unreliable card provider. It recognizes a repeated charge only by its
// idempotency key, so an order that starts a second charge step pays twice.
type cards struct {
	mu       sync.Mutex
	accounts map[string]*cardAccount
	// seen counts the requests, and what happened to them.
	seen map[string]int
}

// cardAccount has the payments of one order.
type cardAccount struct {
	// charges has the cents of each charge, by idempotency key.
	charges map[string]int64
	// refunded also declines later charges.
	refunded bool
}

func (c *cards) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch n := rand.IntN(100); {
	case n < 10:
		c.count("errors before the effect")
		w.WriteHeader(http.StatusServiceUnavailable)
	case n < 20:
		c.count("errors after the effect")
		c.apply(r)
		w.WriteHeader(http.StatusInternalServerError)
	case n < 22:
		c.count("connections closed after the effect")
		c.apply(r)
		panic(http.ErrAbortHandler)
	case n < 24:
		c.count("answers after the timeout")
		c.apply(r)
		<-r.Context().Done()
	case n < 26:
		c.count("effects after the timeout")
		_ = sched.Sleep(context.WithoutCancel(r.Context()), 3*cardTimeout)
		c.apply(r)
	case n < 36:
		c.count("slow answers")
		status := c.apply(r)
		_ = sched.Sleep(r.Context(), cardTimeout/2)
		w.WriteHeader(status)
	default:
		c.count("prompt answers")
		w.WriteHeader(c.apply(r))
	}
}

func (c *cards) count(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen[what]++
}

// apply charges or refunds, and returns the status of the answer.
func (c *cards) apply(r *http.Request) int {
	order := r.FormValue("order")
	key := r.FormValue("key")
	cents, _ := strconv.ParseInt(r.FormValue("cents"), 10, 64)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.accounts[order] == nil {
		c.accounts[order] = &cardAccount{charges: map[string]int64{}}
	}
	switch a := c.accounts[order]; {
	case r.URL.Path == "/refund":
		a.refunded = true
	case a.charges[key] > 0:
		c.seen["repeated charges"]++
	case a.refunded || cents > cardLimit:
		c.seen["declines"]++
		return http.StatusPaymentRequired
	default:
		a.charges[key] = cents
	}
	return http.StatusOK
}

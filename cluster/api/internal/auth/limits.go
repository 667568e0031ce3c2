package auth

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

const (
	// usersMax limits the end users that a node tracks: the users with open streams or recent requests.
	usersMax = 100_000
	// burstSeconds is how many seconds' worth of requests a user may send at once.
	burstSeconds = 2
	// sweepInterval is the least time between two searches for idle users.
	sweepInterval = time.Second
)

// UserLimits limits the requests, streams and memory of each end user on one node. Other clients have no
// such limits. Its methods are safe for concurrent use.
type UserLimits struct {
	rate, streams, usersMax int
	shares                  Shares
	now                     func() time.Time
	limited                 *prometheus.CounterVec

	mu sync.Mutex
	// users is keyed by access.Identity.User. A user without an entry has used nothing.
	users map[string]*usage
	swept time.Time
}

// usage is what one end user has used.
type usage struct {
	requests *rate.Limiter
	streams  int
	held     Shares
}

// NewUserLimits returns limits of requests per second and of open streams. shares gives a user's shares of
// the memory pools; the shares of calls and requests follow from the two limits.
func NewUserLimits(requests, streams int, shares Shares) *UserLimits {
	shares[Calls], shares[Requests] = burstSeconds*requests, burstSeconds*requests+streams
	l := &UserLimits{rate: requests, streams: streams, shares: shares, usersMax: usersMax, now: time.Now, users: make(map[string]*usage)}
	l.limited = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "ringmaster_user_requests_limited_total",
		Help: "Requests of end users that were rejected, by the limit that they exceeded: rate, streams, calls, memory or users.",
	}, []string{"limit"})
	for _, limit := range []string{"rate", "streams", "calls", "memory", "users"} {
		l.limited.WithLabelValues(limit)
	}
	return l
}

// Collector returns the metric of rejected requests.
func (l *UserLimits) Collector() prometheus.Collector { return l.limited }

// Admit counts a request. It returns a problem if its client exceeds the rate, or does not read its replies.
func (l *UserLimits) Admit(i *access.Identity) *httpio.Problem { return l.admit(i, 1, 0) }

// AdmitN is Admit for n requests that only run together. They count for less than a burst, or they could never
// run: their HTTP request has counted too.
func (l *UserLimits) AdmitN(i *access.Identity, n int) *httpio.Problem { return l.admit(i, n, 1) }

// admit counts n requests. A retry costs some more before it gets here, so its delay must cover those too.
func (l *UserLimits) admit(i *access.Identity, n, before int) *httpio.Problem {
	if !i.EndUser() {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	u, p := l.usageOf(i, now)
	if p != nil {
		return p
	}
	if u.held[UnreadBytes] > l.shares[UnreadBytes]/2 {
		return l.rejectShare(i, UnreadBytes)
	}
	n = min(n, max(u.requests.Burst()-1, 1))
	if u.requests.AllowN(now, n) {
		return nil
	}
	p = l.reject("rate", fmt.Sprintf(
		"%.80s has exceeded the limit of %d requests per second (--user-rate); the request did not run, retry later", i.Name, l.rate,
	))
	p.RetryAfterMillis = int64((float64(n+before)-u.requests.TokensAt(now))*1000/float64(l.rate)) + 1
	return p
}

// open counts n streams until release is called.
func (l *UserLimits) open(i *access.Identity, n int) (release func(), p *httpio.Problem) {
	if !i.EndUser() {
		return func() {}, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	u, p := l.usageOf(i, l.now())
	if p != nil {
		return nil, p
	}
	if u.streams+n > l.streams {
		return nil, l.reject("streams", fmt.Sprintf(
			"%.80s has reached the limit of open streams and waits, %d (--user-streams); close one, then retry", i.Name, l.streams,
		))
	}
	u.streams += n
	released := false
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		if !released {
			released = true
			u.streams -= n
		}
	}, nil
}

// usageOf returns the usage of a user. It evicts only users whose usage is zero, so no user escapes a limit
// by filling the table. The caller holds the lock.
func (l *UserLimits) usageOf(i *access.Identity, now time.Time) (*usage, *httpio.Problem) {
	if u := l.users[i.User]; u != nil {
		return u, nil
	}
	burst := l.rate * burstSeconds
	if now.Sub(l.swept) >= sweepInterval {
		l.swept = now
		maps.DeleteFunc(l.users, func(_ string, u *usage) bool {
			return u.streams == 0 && u.held == Shares{} && u.requests.TokensAt(now) >= float64(burst)
		})
	}
	if len(l.users) >= l.usersMax {
		return nil, l.reject("users", fmt.Sprintf("this node serves %d end users, its limit; retry, or use another node", len(l.users)))
	}
	u := &usage{requests: rate.NewLimiter(rate.Limit(l.rate), burst)}
	l.users[i.User] = u
	return u, nil
}

func (l *UserLimits) reject(limit, message string) *httpio.Problem {
	l.limited.WithLabelValues(limit).Inc()
	return httpio.Overloaded(message)
}

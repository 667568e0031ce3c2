package access

import "time"

// NewWithClock is New with another clock for the age of issuers' keys.
func NewWithClock(cfg Config, now func() time.Time) (*Policy, error) { return newPolicy(cfg, now) }

// RefreshKeys fetches the keys that are due, and waits for them.
func RefreshKeys(p *Policy) {
	p.refreshKeys()
	for _, i := range p.rules.Load().issuers {
		i.mu.Lock()
		done := i.fetching
		i.mu.Unlock()
		if done != nil {
			<-done
		}
	}
}

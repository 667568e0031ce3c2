package access

import (
	"sync"
	"time"
)

// follower is a connection that stays open after its client was authenticated.
type follower struct {
	policy      *Policy
	credentials Credentials
	changed     func(*Identity)
	// issuer is the OIDC issuer that a check may have to wait for.
	issuer string

	// mu orders the checks, so that the last call of changed has the newest rights.
	mu       sync.Mutex
	identity *Identity
	expiry   *time.Timer
	stopped  bool
}

// Follow calls changed when the rights of an open connection have changed: with the new
// identity after a change of the rules, and with [Nobody] once the credentials have expired or
// were revoked. It ends with stop. changed must not block.
func (p *Policy) Follow(c Credentials, i *Identity, changed func(*Identity)) (stop func()) {
	f := &follower{policy: p, credentials: c, changed: changed, identity: i, issuer: i.issuer}
	p.followers.Lock()
	defer p.followers.Unlock()
	p.followers.all[f] = struct{}{}
	go f.check() // the rules may have changed since the client was authenticated
	return sync.OnceFunc(func() {
		p.followers.Lock()
		delete(p.followers.all, f)
		p.followers.Unlock()
		go f.stop() // a check may be waiting for an issuer
	})
}

// check authenticates the client again.
func (f *follower) check() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stopped {
		return
	}
	i, err := f.policy.Authenticate(f.policy.life, f.credentials)
	if err != nil {
		i = nobody
	}
	if i.HeaderText() != f.identity.HeaderText() {
		f.changed(i)
	}
	f.identity = i
	if f.expiry != nil {
		f.expiry.Stop()
	}
	if !i.expires.IsZero() {
		f.expiry = time.AfterFunc(time.Until(i.expires), f.check)
	}
}

func (f *follower) stop() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stopped = true
	if f.expiry != nil {
		f.expiry.Stop()
	}
}

// notifyFollowers authenticates all open connections again. It does not wait for the results. Each issuer
// gets one goroutine, so that a hanging issuer delays no other revocation.
func (p *Policy) notifyFollowers() {
	p.followers.Lock()
	defer p.followers.Unlock()
	byIssuer := make(map[string][]*follower)
	for f := range p.followers.all {
		byIssuer[f.issuer] = append(byIssuer[f.issuer], f)
	}
	for _, followers := range byIssuer {
		go func() {
			for _, f := range followers {
				f.check()
			}
		}()
	}
}

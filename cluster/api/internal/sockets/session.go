package sockets

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	sessionBytesMin, sessionBytesMax = 16, 128
	// clientBytes is the size of a client's ID before its encoding.
	clientBytes = 12
	// helloWaste is what a hello counts toward a flood. It may cost the check of a signature.
	helloWaste = 20
)

// session is what a socket knows about its client.
type session struct {
	// credentials are those of the request. A hello replaces only their token.
	credentials access.Credentials
	// identity is nil before the first hello. hellos counts them.
	identity *access.Identity
	hellos   int
	// client is the ID under which the socket joins actors.
	client   string
	unfollow func()
	uncount  func()
}

// clientID hides a client's secret, and ties it to a user: others see the ID, but can't take over its memberships.
func clientID(i *access.Identity, secret string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", i.User, i.Name, secret))
	return hex.EncodeToString(sum[:clientBytes])
}

// hello authenticates the client, or renews its credentials.
func (sk *socket) hello(in *apitypes.SocketRequest) error {
	if !sk.waste.AllowN(time.Now(), helloWaste) {
		return errFlood
	}
	credentials := sk.credentials
	credentials.Token = cmp.Or(strings.TrimSpace(in.Token), credentials.Token)
	identity := access.Everyone()
	var p *httpio.Problem
	if sk.cfg.Callers.Policy != nil {
		identity, p = sk.cfg.Authenticate(sk.server.life, credentials, sk.address)
	}
	sk.mu.Lock()
	defer sk.mu.Unlock()
	if p == nil && !sk.closed {
		p = sk.admit(identity, in.Session)
	}
	if p != nil {
		sk.closeLocked(byExpiry, p)
	}
	if sk.closed {
		return net.ErrClosed
	}
	sk.out.send(0, &apitypes.SocketMessage{
		Type: apitypes.SocketHello, Client: sk.client, Caller: identity.Name, Node: sk.cfg.Names.Self(),
		HeartbeatMillis: sk.cfg.Limits.Heartbeat.Milliseconds(), BytesMax: sk.cfg.Limits.MessageBytes, Parts: true,
	})
	sk.setIdentity(identity)
	sk.follow(credentials)
	return nil
}

// admit checks the client of a hello.
func (sk *socket) admit(i *access.Identity, secret string) (p *httpio.Problem) {
	switch {
	case sk.identity != nil && !sameUser(sk.identity, i):
		return anotherUser()
	case sk.identity != nil:
		return nil
	case secret == "":
		secret = rand.Text()
	case len(secret) < sessionBytesMin || len(secret) > sessionBytesMax:
		return httpio.Invalid("the session has %d bytes; generate a random text of %d to %d", len(secret), sessionBytesMin, sessionBytesMax)
	}
	if p := sk.cfg.Callers.Limits.Admit(i); p != nil {
		return p
	}
	sk.client = clientID(i, secret)
	sk.account.setUser(i)
	sk.uncount, p = sk.cfg.Callers.CountStream(i)
	return p
}

func sameUser(a, b *access.Identity) bool { return a.Name == b.Name && a.User == b.User }

func anotherUser() *httpio.Problem {
	return httpio.Unavailable("the credentials now name another user; open a new socket")
}

// follow applies each change of the client's rights, until the next hello.
func (sk *socket) follow(credentials access.Credentials) {
	if sk.cfg.Callers.Policy == nil {
		return
	}
	if sk.unfollow != nil {
		sk.unfollow()
	}
	sk.hellos++
	hellos := sk.hellos
	sk.unfollow = sk.cfg.Callers.Policy.Follow(credentials, sk.identity, func(now *access.Identity) {
		sk.mu.Lock()
		defer sk.mu.Unlock()
		if sk.hellos == hellos {
			sk.rightsChanged(now)
		}
	})
}

func (sk *socket) rightsChanged(now *access.Identity) {
	switch ended := httpio.ProblemOf(auth.EndOf(sk.identity, now), sk.cfg.Names); {
	case now == access.Nobody() && sk.identity.Valid(time.Now()):
		sk.closeLocked(byRevocation, ended)
	case now == access.Nobody():
		sk.closeLocked(byExpiry, ended)
	case !sameUser(sk.identity, now):
		sk.closeLocked(byExpiry, anotherUser())
	default:
		sk.setIdentity(now)
	}
}

// setIdentity checks all subscriptions under new rights.
func (sk *socket) setIdentity(now *access.Identity) {
	sk.identity = now
	for id, sub := range sk.subscriptions.byID {
		if p := sub.recheck(now); p != nil {
			sk.unsubscribe(id, byRevocation)
			sk.sendEnd(id, p)
		}
	}
}

func (s *session) endSession() {
	if s.unfollow != nil {
		s.unfollow()
	}
	if s.uncount != nil {
		s.uncount()
	}
}

// Package ticket lets a backend give an end user short-lived access to some actors. A browser sends
// its ticket to any node, as a bearer token or in the URL parameter ticket.
//
// The backend needs a token that may issue tickets:
//
//	ringmaster access token backend --role caller --tickets
//
// A ticket never allows more than that token, and ends when the token is revoked or expires.
// docs/operating/end-users.md has the details.
package ticket

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
)

// Ticket describes what an end user may do. It is signed, not encrypted: its holder can read it.
type Ticket struct {
	// Actor is the only actor that the holder may use. For several actors, set Grants instead.
	Actor actors.ActorID
	// Methods are the commands and queries that the holder may call, follow and wait for.
	// "(delete)" allows deleting the actors, and "(list)" listing them. The name of a kind's join allows presence,
	// and the full name of a public event's type allows following it.
	Methods []string
	// ReadState allows reading the actor's state, events and history.
	ReadState bool
	// Subject names the user, in at most 256 bytes. Handlers see it as the caller's name, and
	// limits apply to it.
	Subject string
	// Claims are for handlers; see [actors.Caller]. They have at most 4 KiB.
	Claims map[string][]string
	// Lifetime is the time until the ticket expires, from 1 s to 24 h. Default 15 min.
	Lifetime time.Duration

	// Kinds replaces Actor. The holder may use the actors of these kinds whose key is one of Keys, or
	// continues one of KeyPrefixes. Both are plain text, and a prefix ends in a slash, as in "alice/".
	// A ticket has at most 16 kinds, and 16 keys and prefixes.
	Kinds, Keys, KeyPrefixes []string

	// Grants replaces Actor, Kinds, Methods and ReadState. Each of up to 16 grants has its own keys and methods, so a prefix for
	// a shared kind opens no private one.
	Grants []Grant
}

// Grant is what a ticket allows in one kind. It has a Kind, and Keys, KeyPrefixes, Methods and ReadState as in [Ticket].
type Grant = tickets.Grant

// Issue signs a ticket with the backend's token. It contacts no node, so it cannot know the
// token's rights: nodes check them when the ticket is used.
func Issue(token string, t Ticket) (string, error) {
	text, _, err := tickets.Sign(token, tickets.Ticket(t), time.Now())
	return text, err
}

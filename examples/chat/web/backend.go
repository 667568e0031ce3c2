// Package web is the chat's backend. It serves the page and issues tickets. It never calls a node,
// and sees no message.
package web

import (
	"embed"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/examples/webdemo"
)

//go:embed static
var static embed.FS

// ticketLifetime bounds how long a ticket works after its user has signed out.
const ticketLifetime = 5 * time.Minute

// Handler returns the backend. token signs the tickets, and nodes are the URLs that browsers call.
func Handler(token string, nodes []string) http.Handler {
	return webdemo.Backend(static, token, nodes, ticketFor)
}

// ticketFor is the whole authorization: each key starts with the name of the signed-in user.
func ticketFor(user string) ticket.Ticket {
	return ticket.Ticket{Subject: user, Lifetime: ticketLifetime, Grants: []ticket.Grant{
		{Kind: conversation.InboxKind, Keys: []string{user}, Methods: []string{"List", "Open", "Windows"}},
		{Kind: conversation.Kind, KeyPrefixes: []string{user + "/"}, Methods: []string{"Ask", "Stop", "Retry", "Read"}},
	}}
}

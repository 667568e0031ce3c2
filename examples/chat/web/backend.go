// Package web is the chat's backend. It serves the page and issues tickets. It never calls a node,
// and sees no message.
package web

import (
	"embed"
	"encoding/json"
	"io/fs"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/clients"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
)

//go:embed static
var static embed.FS

// ticketLifetime bounds how long a ticket works after its user has signed out.
const ticketLifetime = 5 * time.Minute

// validName matches users. A name has no slash, so a user's keys cannot collide with another's.
var validName = regexp.MustCompile(`^[a-z0-9-]{1,36}$`)

// Handler returns the backend. token signs the tickets, and nodes are the URLs that browsers call.
func Handler(token string, nodes []string) http.Handler {
	files, _ := fs.Sub(static, "static") // the name is valid
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.Handle("GET /ringmaster/", http.StripPrefix("/ringmaster", http.FileServerFS(clients.TypeScript())))
	mux.HandleFunc("POST /login", login)
	mux.HandleFunc("POST /logout", logout)
	mux.HandleFunc("GET /session", func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, map[string]any{"user": userOf(r), "nodes": nodes})
	})
	mux.HandleFunc("POST /ticket", func(w http.ResponseWriter, r *http.Request) { issue(w, token, userOf(r)) })
	policy := "default-src 'self'; img-src data:; frame-ancestors 'none'; connect-src 'self' " + strings.Join(nodes, " ")
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	}))
}

// issue answers with a ticket for the inbox and the conversations of a user.
func issue(w http.ResponseWriter, token, user string) {
	if user == "" {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	// This is the whole authorization: each key starts with the name of the signed-in user.
	text, err := ticket.Issue(token, ticket.Ticket{
		Kinds: []string{conversation.InboxKind, conversation.Kind}, Keys: []string{user}, KeyPrefixes: []string{user + "/"},
		Methods: []string{"List", "Ask", "Stop", "Retry", "Read"}, Subject: user, Lifetime: ticketLifetime,
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	writeJSON(w, map[string]any{"ticket": text})
}

func writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

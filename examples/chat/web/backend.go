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

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
)

//go:embed static
var static embed.FS

// ticketLifetime bounds how long a ticket works after its user has signed out.
const ticketLifetime = 5 * time.Minute

// validName matches users and the IDs of conversations. Neither has a slash, so a user's keys
// cannot collide with another's.
var validName = regexp.MustCompile(`^[a-z0-9-]{1,36}$`)

// Handler returns the backend. token signs the tickets, and nodes are the URLs that browsers call.
func Handler(token string, nodes []string) http.Handler {
	files, _ := fs.Sub(static, "static") // the name is valid
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.HandleFunc("POST /login", login)
	mux.HandleFunc("POST /logout", logout)
	mux.HandleFunc("GET /session", func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, map[string]any{"user": userOf(r), "nodes": nodes})
	})
	mux.HandleFunc("POST /tickets/inbox", func(w http.ResponseWriter, r *http.Request) {
		user := userOf(r)
		issue(w, token, user, actors.ActorID{Kind: conversation.InboxKind, Key: user}, "List")
	})
	mux.HandleFunc("POST /tickets/conversation/{id}", func(w http.ResponseWriter, r *http.Request) {
		user, id := userOf(r), r.PathValue("id")
		if !validName.MatchString(id) {
			http.Error(w, "invalid conversation ID", http.StatusBadRequest)
			return
		}
		// This is the whole authorization: the key starts with the name of the signed-in user.
		issue(w, token, user, actors.ActorID{Kind: conversation.Kind, Key: user + "/" + id}, "Ask", "Stop", "Retry", "Read")
	})
	policy := "default-src 'self'; img-src data:; frame-ancestors 'none'; connect-src 'self' " + strings.Join(nodes, " ")
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	}))
}

// issue answers with a ticket for some methods of one actor.
func issue(w http.ResponseWriter, token, user string, actor actors.ActorID, methods ...string) {
	if user == "" {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	text, err := ticket.Issue(token, ticket.Ticket{Actor: actor, Methods: methods, Subject: user, Lifetime: ticketLifetime})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	writeJSON(w, map[string]any{"ticket": text, "kind": actor.Kind, "key": actor.Key, "seconds": ticketLifetime.Seconds()})
}

func writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

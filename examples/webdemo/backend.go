package webdemo

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/clients"
	"github.com/ringmaster/ringmaster/cluster/ticket"
)

// Backend serves the page in a directory named static, and issues tickets. It never calls a node. token signs
// the tickets, nodes are the URLs that browsers call, and ticketFor says what a signed-in user may do.
func Backend(static fs.FS, token string, nodes []string, ticketFor func(user string) ticket.Ticket) http.Handler {
	files, _ := fs.Sub(static, "static") // the name is valid
	mux := http.NewServeMux()
	mux.Handle("GET /", http.FileServerFS(files))
	mux.Handle("GET /ringmaster/", http.StripPrefix("/ringmaster", http.FileServerFS(clients.TypeScript())))
	mux.HandleFunc("POST /login", login)
	mux.HandleFunc("POST /logout", logout)
	mux.HandleFunc("GET /session", func(w http.ResponseWriter, r *http.Request) {
		writeJSON(w, map[string]any{"user": userOf(r), "nodes": nodes})
	})
	mux.HandleFunc("POST /ticket", func(w http.ResponseWriter, r *http.Request) { issue(w, token, userOf(r), ticketFor) })
	policy := "default-src 'self'; img-src data:; frame-ancestors 'none'; connect-src " + connectSources(nodes)
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	}))
}

// connectSources lists each node twice, because a source with http or https allows no WebSocket.
func connectSources(nodes []string) string {
	sources := []string{"'self'"}
	for _, url := range nodes {
		source := strings.TrimSuffix(url, "/") + "/"
		sources = append(sources, source, "ws"+strings.TrimPrefix(source, "http"))
	}
	return strings.Join(sources, " ")
}

func issue(w http.ResponseWriter, token, user string, ticketFor func(string) ticket.Ticket) {
	if user == "" {
		http.Error(w, "sign in first", http.StatusUnauthorized)
		return
	}
	text, err := ticket.Issue(token, ticketFor(user))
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

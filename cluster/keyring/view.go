package keyring

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
)

// GET Path returns a View. POST Path/add, /use and /remove with a Request change the keys of
// all members. NodePath is for one node; members call it on each other.
const (
	Path     = "/v1/keyring"
	NodePath = Path + "/node"
)

// Changes of the keys.
const (
	Add    = "add"
	Use    = "use"
	Remove = "remove"
)

// Request changes the keys.
type Request struct {
	// Key is a key in base64 or hex, or the ID of a known one.
	Key string `json:"key"`
	// Force continues even if a member has not confirmed the previous step.
	Force bool `json:"force,omitempty"`
	// Change is for NodePath only.
	Change string `json:"change,omitempty"`
}

// View lists the keys of all members.
type View struct {
	Node string `json:"node"`
	// Key is the ID of the key that the request changed.
	Key string `json:"key,omitempty"`
	// Complete means that all members answered and have the same keys.
	Complete bool     `json:"complete"`
	Members  []Member `json:"members"`
	// Message describes the state and the next step.
	Message string `json:"message"`
}

// Member lists the keys of one member.
type Member struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	// Keys are the IDs of its keys. The first one encrypts, all of them decrypt.
	Keys []string `json:"keys"`
	// NotStored is why the member will have other keys after a restart.
	NotStored string `json:"not_stored,omitempty"`
	// Problem is why it did not confirm the request.
	Problem string `json:"problem,omitempty"`

	address string
	self    bool
}

// Routes returns the handlers for [api.Config].
func (c *Cluster) Routes() map[string]http.Handler {
	routes := map[string]http.Handler{
		"GET " + Path: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			view, err := c.List(r.Context())
			api.Respond(w, view, err)
		}),
		"GET " + NodePath: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { api.Respond(w, c.Own.member(), nil) }),
		"POST " + NodePath: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var m Request
			err := api.ReadJSON(w, r, &m)
			if err == nil {
				err = c.Own.apply(&m)
			}
			api.Respond(w, c.Own.member(), err)
		}),
	}
	for _, change := range []string{Add, Use, Remove} {
		routes["POST "+Path+"/"+change] = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var m Request
			err := api.ReadJSON(w, r, &m)
			var view *View
			if err == nil {
				view, err = c.Change(r.Context(), change, &m)
			}
			api.Respond(w, view, err)
		})
	}
	return routes
}

func (n *Node) member() Member { return Member{Keys: n.IDs(), NotStored: n.NotStored()} }

// apply carries out a request for this node.
func (n *Node) apply(m *Request) error {
	var err error
	switch m.Change {
	case Add:
		var key []byte
		key, err = gossip.DecodeKey(m.Key)
		if err == nil {
			err = n.Add(key)
		}
	case Use:
		err = n.Use(m.Key)
	case Remove:
		err = n.Remove(m.Key)
	default:
		return invalid("change is %q; it must be %q, %q or %q", m.Change, Add, Use, Remove)
	}
	if err != nil {
		return conflict("%v", err)
	}
	return nil
}

func invalid(format string, args ...any) error {
	return &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: fmt.Sprintf(format, args...)}
}

func conflict(format string, args ...any) error {
	return &api.RouteError{Status: http.StatusConflict, Code: "conflict", Message: fmt.Sprintf(format, args...)}
}

func notFound(id string, members []Member) error {
	return &api.RouteError{
		Status: http.StatusNotFound, Code: "not_found",
		Message: fmt.Sprintf("no member has key %s; they have %s", id, strings.Join(keysOf(members), ", ")),
	}
}

// keysOf returns the IDs of all keys, sorted.
func keysOf(members []Member) []string {
	var all []string
	for _, m := range members {
		all = append(all, m.Keys...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// outcome describes the result of a change, and the next step.
func outcome(members []Member, change, id string) (complete bool, message string) {
	var failed []string
	for _, m := range members {
		if m.Problem != "" {
			failed = append(failed, m.Name+": "+m.Problem)
		}
	}
	if len(failed) > 0 {
		return false, fmt.Sprintf("%d of %d members confirmed the change. %s. Fix that, then run 'ringmaster keyring %s %s' again",
			len(members)-len(failed), len(members), strings.Join(failed, "; "), change, id)
	}
	all := func(encrypts bool) bool {
		return !slices.ContainsFunc(members, func(m Member) bool { return m.encrypts(id) != encrypts })
	}
	switch {
	case change == Add && all(false):
		return true, fmt.Sprintf("all members have key %s. To encrypt with it: ringmaster keyring use %s", id, id)
	case change == Use && all(true):
		message = fmt.Sprintf("all members encrypt with key %s", id)
		for _, old := range keysOf(members) {
			if old != id {
				message += fmt.Sprintf(". To remove the old key: ringmaster keyring remove %s", old)
			}
		}
		return true, message
	}
	return summary(members)
}

func (m *Member) encrypts(id string) bool { return len(m.Keys) > 0 && m.Keys[0] == id }

// summary describes the keys of all members, and the next step of an unfinished rotation.
func summary(members []Member) (complete bool, message string) {
	var encrypting []string
	for _, m := range members {
		switch {
		case m.Problem != "":
			return false, fmt.Sprintf("%s did not answer: %s", m.Name, m.Problem)
		case len(m.Keys) == 0:
			return false, fmt.Sprintf("%s: %v", m.Name, ErrNotEncrypted)
		}
		if !slices.Contains(encrypting, m.Keys[0]) {
			encrypting = append(encrypting, m.Keys[0])
		}
	}
	for _, id := range keysOf(members) {
		var without []string
		for _, m := range members {
			if !slices.Contains(m.Keys, id) {
				without = append(without, m.Name)
			}
		}
		if len(without) > 0 {
			return false, fmt.Sprintf("%s: no key %s. To add it: ringmaster keyring add %s. "+
				"To remove it from the others: ringmaster keyring remove %s",
				strings.Join(without, ", "), id, id, id)
		}
	}
	if len(encrypting) > 1 {
		return false, fmt.Sprintf("the members encrypt with different keys: %s. Choose one with 'ringmaster keyring use'",
			strings.Join(encrypting, ", "))
	}
	for _, id := range keysOf(members) {
		if id != encrypting[0] {
			return true, fmt.Sprintf(
				"key %s does not encrypt. To use it: ringmaster keyring use %s. To remove it: ringmaster keyring remove %s", id, id, id,
			)
		}
	}
	return true, "all members use the same key"
}

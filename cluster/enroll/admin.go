package enroll

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// CreateRequest is the body of POST TokensPath.
type CreateRequest struct {
	// TTLMillis is the time until the token expires.
	TTLMillis int64 `json:"ttl_ms"`
	// Uses is how many nodes it admits.
	Uses int `json:"uses"`
}

// TokenView describes a token. Only the response to its creation has the token itself.
type TokenView struct {
	ID      string    `json:"id"`
	Token   string    `json:"token,omitempty"`
	State   string    `json:"state"`
	Created time.Time `json:"created"`
	Expires time.Time `json:"expires"`
	Uses    int       `json:"uses"`
	// UsedBy are the names of the admitted nodes.
	UsedBy []string `json:"used_by"`
}

// Values of TokenView.State.
const (
	StateValid   = "valid"
	StateUsed    = "used up"
	StateExpired = "expired"
	StateRevoked = "revoked"
)

// TokensView is the response of GET TokensPath.
type TokensView struct {
	Node   string      `json:"node"`
	Tokens []TokenView `json:"tokens"`
}

// RevokeRequest is the body of POST RevokePath.
type RevokeRequest struct {
	ID string `json:"id"`
}

func (r *record) view(now time.Time) TokenView {
	v := TokenView{ID: r.ID, State: StateValid, Created: r.Created, Expires: r.Expires, Uses: r.Uses, UsedBy: []string{}}
	for _, u := range r.UsedBy {
		v.UsedBy = append(v.UsedBy, u.Name)
	}
	switch {
	case !r.Revoked.IsZero():
		v.State = StateRevoked
	case len(r.UsedBy) >= r.Uses:
		v.State = StateUsed
	case now.After(r.Expires):
		v.State = StateExpired
	}
	return v
}

// headerPassedOn marks a request of another node, which is not passed on again.
const headerPassedOn = "Ringmaster-Join-Token"

// manualSteps explains how to add a node without a token.
const manualSteps = `no running node has the CA's key (ca.key in its --certs-dir), so none can admit new nodes. Where the key is:
  1. create the files of the new node: ringmaster certs node NAME ADDRESS
  2. copy the new directory to its machine
  3. start it there: ringmaster node --certs-dir DIR --data-dir ringmaster-data --listen :7420 --join `

// atKey runs a handler on a node that has the CA's key. With a cluster secret every node has it, and keeps the tokens that it has
// created. So a request that this node answers with 404 goes to the others.
func (s *Server) atKey(h func(*http.Request, []byte) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<16))
		if err != nil {
			api.Respond(w, nil, failure(http.StatusBadRequest, "invalid", "the body did not arrive: %v", err))
			return
		}
		view, err := s.own(h, r, body)
		missing, isRouteError := errors.AsType[*api.RouteError](err)
		if !isRouteError || missing.Status != http.StatusNotFound {
			api.Respond(w, view, err)
			return
		}
		accepted, unanswered := s.passOn(r, body, func(resp *http.Response) bool {
			// The last two are from a node that is about to join, and knows no member yet.
			if slices.Contains([]int{http.StatusNotFound, http.StatusForbidden, http.StatusServiceUnavailable}, resp.StatusCode) {
				return false
			}
			w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
			w.WriteHeader(resp.StatusCode)
			_, _ = io.Copy(w, resp.Body) // fails only if the client is gone
			return true
		})
		switch {
		case accepted:
		case r.URL.Path != RevokePath || !s.Secure:
			api.Respond(w, nil, err)
		case len(unanswered) > 0:
			api.Respond(w, nil, failure(http.StatusServiceUnavailable, "unavailable",
				"no running node has this join token, but %s did not answer; a token works only while its node runs, so revoke it then",
				english.Nodes(unanswered)))
		default:
			api.Respond(w, nil, errNoSuchToken())
		}
	})
}

// own runs a handler if this node has the CA's key.
func (s *Server) own(h func(*http.Request, []byte) (any, error), r *http.Request, body []byte) (any, error) {
	if !hasKey(s.Dir) {
		return nil, failure(http.StatusNotFound, "not_found", "%s", s.withoutKey())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return h(r, body)
}

// passOn sends a client's request to the other members until one accepts it. Otherwise it names those that did not answer.
func (s *Server) passOn(r *http.Request, body []byte, accept func(*http.Response) bool) (accepted bool, unanswered []string) {
	if s.Peers == nil || r.Header.Get(headerPassedOn) != "" {
		return false, nil
	}
	next := r.Clone(r.Context())
	next.Header = http.Header{headerPassedOn: {"1"}, headerCreator: {s.creatorOf(r).header()}, "Content-Type": {"application/json"}}
	err := s.Peers(next, body, accept)
	var incomplete interface{ Unanswered() []string }
	if errors.As(err, &incomplete) {
		unanswered = incomplete.Unanswered()
	}
	return err == nil, unanswered
}

// withoutKey explains how to add a node to this cluster.
func (s *Server) withoutKey() string {
	info := s.Node()
	join := "ADDRESS:7422"
	if len(info.Gossip) > 0 {
		join = info.Gossip[0]
	}
	if !s.Secure {
		return "this cluster has no certificates, so it needs no join token. " +
			"Start a new node with: ringmaster node --data-dir ringmaster-data --join " + join
	}
	return manualSteps + join
}

func (s *Server) serveCreate(request *http.Request, body []byte) (any, error) {
	var m CreateRequest
	if err := api.ParseJSON(body, &m); err != nil {
		return nil, err
	}
	ttl := time.Duration(m.TTLMillis) * time.Millisecond
	switch {
	case ttl <= 0 || ttl > ttlMax:
		return nil, failure(http.StatusBadRequest, "invalid", "the time to live is %v; it must be positive and at most %v",
			ttl, apitypes.FormatDuration(ttlMax))
	case m.Uses < 1 || m.Uses > usesMax:
		return nil, failure(http.StatusBadRequest, "invalid", "the number of uses is %d; it must be between 1 and %d", m.Uses, usesMax)
	case !s.Open:
		return nil, failure(http.StatusConflict,
			"conflict", "the nodes accept only clients with a certificate, which a new node does not have yet. "+
				"Turn on roles: create access.yaml in the --certs-dir of each node with 'ringmaster access init', and restart the nodes")
	}
	authority, err := certs.Open(s.Dir)
	if err != nil {
		return nil, err
	}
	token := newToken(s.Node().Address, certs.Hash(authority.Certificate()))
	now := time.Now().UTC()
	r := &record{ID: token.ID, SecretHash: hashOf(token.Secret), Created: now, Expires: now.Add(ttl), Uses: m.Uses}
	r.Creator = s.creatorOf(request)
	if err := s.tokens().write(r); err != nil {
		return nil, err
	}
	view := r.view(now)
	view.Token = token.String()
	return &view, nil
}

// allTokens is a TokensView with the tokens of all nodes.
type allTokens struct {
	TokensView
	// Unanswered are the nodes whose tokens are missing.
	Unanswered []string `json:"unanswered,omitempty"`
}

// serveList lists the tokens of all nodes.
func (s *Server) serveList(w http.ResponseWriter, r *http.Request) {
	all := allTokens{TokensView: TokensView{Node: s.Node().Name, Tokens: []TokenView{}}}
	own, err := s.own(s.listOwn, r, nil)
	if view, ok := own.(*TokensView); ok {
		all.Tokens = view.Tokens
	} else if hasKey(s.Dir) {
		api.Respond(w, nil, err)
		return
	}
	_, all.Unanswered = s.passOn(r, nil, func(resp *http.Response) bool {
		var theirs TokensView
		if resp.StatusCode != http.StatusOK || json.NewDecoder(resp.Body).Decode(&theirs) != nil {
			return false
		}
		if err != nil {
			all.Node, err = theirs.Node, nil
		}
		for _, t := range theirs.Tokens {
			// Nodes on one machine may share a directory.
			if !slices.ContainsFunc(all.Tokens, func(known TokenView) bool { return known.ID == t.ID }) {
				all.Tokens = append(all.Tokens, t)
			}
		}
		return false
	})
	slices.SortStableFunc(all.Tokens, func(a, b TokenView) int { return b.Created.Compare(a.Created) })
	api.Respond(w, &all, err)
}

func (s *Server) listOwn(*http.Request, []byte) (any, error) {
	now := time.Now()
	all, err := s.tokens().list(now)
	if err != nil {
		return nil, err
	}
	authority, err := certs.Open(s.Dir)
	if err != nil {
		return nil, err
	}
	v := &TokensView{Node: s.Node().Name, Tokens: []TokenView{}}
	for _, r := range all {
		view := r.view(now)
		if view.State == StateValid && (predates(authority, r.ID, r.SecretHash) || s.isRevoked(r.Creator)) {
			view.State = StateRevoked
		}
		v.Tokens = append(v.Tokens, view)
	}
	return v, nil
}

func (s *Server) serveRevoke(_ *http.Request, body []byte) (any, error) {
	var m RevokeRequest
	if err := api.ParseJSON(body, &m); err != nil {
		return nil, err
	}
	now := time.Now().UTC()
	r, err := s.tokens().revoke(m.ID, now)
	if errors.Is(err, errUnknown) {
		return nil, errNoSuchToken()
	}
	if err != nil {
		return nil, err
	}
	return new(r.view(now)), nil
}

func errNoSuchToken() error {
	return failure(http.StatusNotFound, "not_found", "there is no join token with this ID; 'ringmaster join-token list' shows them")
}

package enroll

import (
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/apitypes"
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

// atKey runs a handler on a node that has the CA's key.
func (s *Server) atKey(h func(*http.Request, []byte) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<16))
		if err != nil {
			api.Respond(w, nil, failure(http.StatusBadRequest, "invalid", "the body did not arrive: %v", err))
			return
		}
		if hasKey(s.Dir) {
			s.mu.Lock()
			view, err := h(r, body)
			s.mu.Unlock()
			api.Respond(w, view, err)
			return
		}
		noKey := failure(http.StatusNotFound, "not_found", "%s", s.withoutKey())
		if r.Header.Get(headerPassedOn) != "" {
			api.Respond(w, nil, noKey)
			return
		}
		next := r.Clone(r.Context())
		next.Header = http.Header{headerPassedOn: {"1"}, "Content-Type": {"application/json"}}
		passed := errors.New("no member answered")
		if s.Peers != nil {
			passed = s.Peers(next, body, func(resp *http.Response) bool {
				if resp.StatusCode == http.StatusNotFound && r.URL.Path != RevokePath {
					return false
				}
				w.Header().Set("Content-Type", resp.Header.Get("Content-Type"))
				w.WriteHeader(resp.StatusCode)
				_, _ = io.Copy(w, resp.Body) // fails only if the client is gone
				return true
			})
		}
		if passed != nil {
			api.Respond(w, nil, noKey)
		}
	})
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

func (s *Server) serveCreate(_ *http.Request, body []byte) (any, error) {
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
	if err := s.tokens().write(r); err != nil {
		return nil, err
	}
	view := r.view(now)
	view.Token = token.String()
	return &view, nil
}

func (s *Server) serveList(*http.Request, []byte) (any, error) {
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
		if view.State == StateValid && predates(authority, r.ID, r.SecretHash) {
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
		return nil, failure(http.StatusNotFound, "not_found", "there is no join token %.20q; 'ringmaster join-token list' shows them", m.ID)
	}
	if err != nil {
		return nil, err
	}
	return new(r.view(now)), nil
}

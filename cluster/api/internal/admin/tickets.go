package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/routes"
)

// ticketRequestBytes limits a request for a ticket.
const ticketRequestBytes = 64 << 10

// Tickets signs tickets for backends that don't do it themselves. It stores nothing: the key comes
// from the token of the request.
type Tickets struct {
	Callers auth.Callers
	Kinds   *dispatch.Kinds
}

// ticketRequest is the body of POST /v1/tickets.
type ticketRequest struct {
	Kind      string                 `json:"kind"`
	Key       string                 `json:"key"`
	Methods   []string               `json:"methods"`
	ReadState bool                   `json:"read_state"`
	Subject   string                 `json:"subject"`
	Claims    map[string]claimValues `json:"claims"`
	Lifetime  string                 `json:"lifetime"`

	Kinds       []string `json:"kinds"`
	Keys        []string `json:"keys"`
	KeyPrefixes []string `json:"key_prefixes"`

	Grants []tickets.Grant `json:"grants"`
}

// claimValues is a text or a list of texts in JSON.
type claimValues []string

// UnmarshalJSON implements json.Unmarshaler.
func (v *claimValues) UnmarshalJSON(text []byte) error {
	if bytes.HasPrefix(text, []byte(`"`)) {
		*v = make(claimValues, 1)
		return json.Unmarshal(text, &(*v)[0])
	}
	return json.Unmarshal(text, (*[]string)(v))
}

// ticketView is the response of POST /v1/tickets.
type ticketView struct {
	Ticket  string    `json:"ticket"`
	Expires time.Time `json:"expires"`
}

// Endpoints returns the path of tickets.
func (ts *Tickets) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{"/v1/tickets": httpio.Post(func(w http.ResponseWriter, r *http.Request) {
		view, p := ts.issue(w, r)
		if p.IsForbidden() {
			ts.Callers.RecordRejection(ts.Callers.Of(r.Context()), "", "", p.Message)
		}
		if p != nil {
			p.Write(w)
			return
		}
		w.Header().Set("Cache-Control", "no-store")
		httpio.WriteJSON(w, http.StatusOK, view)
	})}
}

func (ts *Tickets) issue(w http.ResponseWriter, r *http.Request) (*ticketView, *httpio.Problem) {
	if ts.Callers.Policy == nil {
		return nil,
			httpio.Conflict("this node has no access file, so it needs no tickets and cannot check them; start it with --access-file")
	}
	c := ts.Callers.Of(r.Context())
	if c.TicketKey == "" || c.TicketKey != access.TicketKeyOf(c.Credentials.Token) {
		return nil, httpio.Forbidden(r,
			fmt.Sprintf("%.80s cannot issue tickets; use a token from 'ringmaster access token NAME --role caller --tickets'", c.Name))
	}
	t, p := readTicket(w, r)
	if p != nil {
		return nil, p
	}
	for _, part := range t.Parts() {
		if p := ts.check(r, c, part); p != nil {
			return nil, p
		}
	}
	text, expires, err := tickets.Sign(c.Credentials.Token, *t, time.Now())
	if err != nil {
		return nil, httpio.Invalid("%v", err)
	}
	return &ticketView{Ticket: text, Expires: expires.UTC()}, nil
}

// check tells the backend of its mistakes. Nodes check the rights again when the ticket is used.
func (ts *Tickets) check(r *http.Request, c *auth.Caller, t *tickets.Ticket) *httpio.Problem {
	kinds, _ := t.Scope()
	for _, kind := range kinds {
		if t.ReadState && !c.Allows(access.ReadState, kind, "") {
			return httpio.Forbidden(r, fmt.Sprintf("%.80s needs %s", c.Name, c.Lacks(access.ReadState, kind, "")))
		}
		for _, method := range t.Methods {
			if needs := access.Permission(routes.ToGrant(method)); !c.Allows(needs, kind, method) {
				return httpio.Forbidden(r, fmt.Sprintf("%.80s needs %s", c.Name, c.Lacks(needs, kind, method)))
			}
		}
	}
	for _, kind := range t.Kinds {
		if ts.Kinds.Get(kind) == nil && len(ts.Kinds.NodesWith(kind)) == 0 {
			return httpio.NotFound(ts.Kinds.Unknown(kind))
		}
	}
	for _, method := range t.Methods {
		if p := ts.checkMethod(kinds, method); p != nil {
			return p
		}
	}
	return nil
}

// checkMethod returns a problem unless one of the kinds has a method that clients may call, or such a join or public event.
func (ts *Tickets) checkMethod(kinds []string, method string) (p *httpio.Problem) {
	if method == routes.Deletion || method == routes.Listing {
		return nil
	}
	for _, kind := range kinds {
		k := ts.Kinds.Get(kind)
		switch m, unknown := ts.Kinds.Callable(kind, method, false); {
		case k != nil && k.Behavior.PublicEvents()[method] != nil:
			return nil
		case unknown != nil && k != nil:
			p = cmp.Or(p, httpio.NotFound(httpio.Unknown("method", method, kind+" has", grantable(k))))
		case unknown != nil:
			p = cmp.Or(p, httpio.NotFound(unknown))
		case m.Internal && m.Method != k.Behavior.JoinMethod():
			p = httpio.Invalid("%s.%s is internal, so no ticket can allow it", kind, method)
		default:
			return nil
		}
	}
	return p
}

// grantable returns the names that a ticket for a kind can have among its methods.
func grantable(k *dispatch.Kind) []string {
	names := slices.Concat(k.Callable, slices.Sorted(maps.Keys(k.Behavior.PublicEvents())))
	if join := k.Behavior.JoinMethod(); join != nil {
		names = append(names, join.Name)
	}
	return names
}

// readTicket returns the valid ticket that a request describes.
func readTicket(w http.ResponseWriter, r *http.Request) (*tickets.Ticket, *httpio.Problem) {
	body, p := httpio.ReadBody(w, r, ticketRequestBytes)
	if p != nil {
		return nil, p
	}
	var in ticketRequest
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	err := cmp.Or(decoder.Decode(&in), protocol.CheckJSONText(body))
	if err != nil {
		return nil, httpio.Invalid(`the body is not JSON such as {"kind":"cart","key":"alice","methods":["Get"],"subject":"alice"}: %v`,
			err)
	}
	t := &tickets.Ticket{
		Actor: actors.ActorID{Kind: in.Kind, Key: in.Key}, Methods: in.Methods, ReadState: in.ReadState,
		Subject: in.Subject, Claims: make(map[string][]string, len(in.Claims)),
		Kinds: in.Kinds, Keys: in.Keys, KeyPrefixes: in.KeyPrefixes, Grants: in.Grants,
	}
	for name, values := range in.Claims {
		t.Claims[name] = values
	}
	if in.Lifetime != "" {
		t.Lifetime, err = apitypes.ParseDuration(in.Lifetime)
		if err != nil || t.Lifetime == 0 {
			return nil, httpio.Invalid("the lifetime %.40q is not a duration such as 15m", in.Lifetime)
		}
	}
	if err := t.Check(); err != nil {
		return nil, httpio.Invalid("%v", err)
	}
	return t, nil
}

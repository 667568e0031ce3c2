package api

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
)

// ticketParameter carries a ticket for clients that cannot set headers, such as EventSource.
const ticketParameter = "ticket"

// withTicketInHeader moves the parameter ticket to the header Authorization. It runs before all
// other code, so no log, error, redirect or forwarded URL can contain a ticket. The request is
// usable even with a problem.
func withTicketInHeader(r *http.Request) (*http.Request, *httpio.Problem) {
	if r.URL.RawQuery == "" {
		return r, nil
	}
	var found, kept []string
	for parameter := range strings.SplitSeq(r.URL.RawQuery, "&") {
		name, value, _ := strings.Cut(parameter, "=")
		name, _ = url.QueryUnescape(name)
		if strings.EqualFold(name, ticketParameter) {
			found = append(found, value)
		} else {
			kept = append(kept, parameter)
		}
	}
	if found == nil {
		return r, nil
	}
	r = r.Clone(r.Context())
	r.URL.RawQuery = strings.Join(kept, "&")
	r.RequestURI, _, _ = strings.Cut(r.RequestURI, "?")
	if len(kept) > 0 {
		r.RequestURI += "?" + r.URL.RawQuery
	}
	ticket, _ := url.QueryUnescape(found[0])
	if _, isTicket := tickets.KeyOf(ticket); !isTicket {
		if r.Method != http.MethodGet && len(found) == 1 {
			return r, nil // calls ignore unknown parameters, and an application may have its own tickets
		}
		return r,
			httpio.Invalid("the parameter ticket is not a ticket; send other tokens in the header Authorization, because proxies log URLs")
	}
	if len(found) > 1 || r.Header["Authorization"] != nil {
		return r, httpio.Invalid("the request has a ticket and further credentials; send only one")
	}
	r.Header.Set("Authorization", "Bearer "+ticket)
	return r, nil
}

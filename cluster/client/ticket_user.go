package client

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors"
)

// ticketUser keeps a client with the user of its first ticket. Each user has separate sessions, so a retry over another user's
// connection would run a command again. It is safe for concurrent use.
type ticketUser struct{ subject atomic.Pointer[string] }

// admit refuses a ticket of another user.
func (u *ticketUser) admit(token string) error {
	subject := ticketSubject(token)
	if subject == "" {
		return nil
	}
	u.subject.CompareAndSwap(nil, &subject)
	if first := *u.subject.Load(); first != subject {
		message := fmt.Sprintf("the client belongs to %q, but its new ticket names %q; dial a client for each user", first, subject)
		return &actors.Error{Code: actors.CodeUnauthenticated, Message: message}
	}
	return nil
}

// ticketSubject returns "" for other tokens. Those of backends may change their name, because all backends share their sessions.
func ticketSubject(token string) string {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	var claims struct{ Iss, Sub string }
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Iss != "" {
		return ""
	}
	return claims.Sub
}

package membership

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// tokenTimeout limits a call of Config.Token.
	tokenTimeout    = 10 * time.Second
	renewalPauseMin = 250 * time.Millisecond
)

// greet sends a socket's first message, and keeps its token fresh.
func (m *Membership) greet(s *socket) error {
	token, err := m.token(s)
	if err != nil {
		return err
	}
	s.send(&apitypes.SocketRequest{Type: apitypes.SocketHello, Token: token, Session: m.session})
	go m.renew(s, token)
	return nil
}

func (m *Membership) token(s *socket) (string, error) {
	if m.cfg.Token == nil {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(s.life, tokenTimeout)
	defer cancel()
	token, err := m.cfg.Token(ctx)
	switch {
	case err != nil:
		return "", fmt.Errorf("the member's token: %w", err)
	case token != "" && !s.private():
		return "", errorf(actors.CodeInvalid, "the connection is not encrypted, so the token was not sent; set Config.TLS")
	}
	return token, nil
}

// renew asks for a new token whenever half of the remaining time has passed.
func (m *Membership) renew(s *socket, token string) {
	for {
		left, expires := timeLeft(token)
		if !expires || sched.Sleep(s.life, max(left/2, renewalPauseMin)) != nil {
			return
		}
		if next, err := m.token(s); err == nil && next != token {
			token = next
			s.send(&apitypes.SocketRequest{Type: apitypes.SocketHello, Token: token})
		}
	}
}

// timeLeft returns the time until a ticket or an OIDC token expires. If this machine's clock is outside the token's lifetime,
// the token counts as new.
func timeLeft(token string) (left time.Duration, expires bool) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	var claims struct{ Iat, Exp float64 }
	if err != nil || json.Unmarshal(payload, &claims) != nil || claims.Exp == 0 {
		return 0, false
	}
	expiry := time.Unix(int64(claims.Exp), 0)
	lifetime := expiry.Sub(time.Unix(int64(claims.Iat), 0))
	left = time.Until(expiry)
	if left > 0 {
		return min(left, lifetime), true
	}
	return lifetime, true
}

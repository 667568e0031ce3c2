package membership

import (
	"context"
	"net"
	"testing"
)

// connTo only has an address.
type connTo struct {
	net.Conn
	ip string
}

func (c connTo) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

func TestPlainTokenStaysOnThisMachine(t *testing.T) {
	m := &Membership{cfg: Config{Token: func(context.Context) (string, error) { return "secret", nil }}}
	for ip, want := range map[string]string{"127.0.0.1": "secret", "::1": "secret", "192.0.2.1": ""} {
		got, err := m.token(&socket{conn: connTo{ip: ip}, life: t.Context()})
		if got != want || m.isFinal(err) != (want == "") {
			t.Errorf("%s gets %q, %v; want %q", ip, got, err, want)
		}
	}
}

package client

import (
	"crypto/tls"
	"encoding/base64"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

func TestClientKeepsTheUserOfItsFirstTicket(t *testing.T) {
	p := &peer{client: &Client{}}
	connect := func(claims string) error {
		WithToken("." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".")(&p.client.opts)
		_, err := p.token(&tls.Conn{})
		return err
	}
	for _, claims := range []string{"opaque", `{"iss":"a","sub":"backend"}`, `{"sub":"ann","exp":1}`, `{"sub":"ann","exp":2}`} {
		if err := connect(claims); err != nil {
			t.Errorf("%s: %v", claims, err)
		}
	}
	if err := connect(`{"sub":"bob"}`); actors.CodeOf(err) != actors.CodeUnauthenticated {
		t.Errorf("the ticket of another user: %v", err)
	}
}

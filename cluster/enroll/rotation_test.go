package enroll

import (
	"log/slog"
	"net/http"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
)

func TestRotationEndsTokens(t *testing.T) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := &Server{
		Dir: t.TempDir(), Open: true, Logger: slog.New(slog.DiscardHandler),
		Node: func() NodeInfo { return NodeInfo{Address: "127.0.0.1:7420"} },
	}
	create := func() *Token {
		view, err := s.serveCreate(nil, []byte(`{"ttl_ms":3600000,"uses":9}`))
		must(view, err)
		token, err := ParseToken(view.(*TokenView).Token)
		must(token, err)
		return token
	}
	expect := func(token *Token, state string) {
		t.Helper()
		request, _, err := certs.Request("new")
		must(request, err)
		from := &http.Request{RemoteAddr: "127.0.0.1:1"}
		_, err = s.join(from, &joinRequest{ID: token.ID, Secret: token.Secret, Request: string(request)})
		if (err == nil) != (state == StateValid) {
			t.Errorf("got %v for a token that is %s", err, state)
		}
		list, err := s.listOwn(nil, nil)
		must(list, err)
		for _, v := range list.(*TokensView).Tokens {
			if v.ID == token.ID && v.State != state {
				t.Errorf("the token is listed as %s, want %s", v.State, state)
			}
		}
	}
	must(certs.Create(s.Dir, certs.Options{}))
	token := &Token{ID: "01234567", Secret: "of a release with random IDs"}
	must(nil, s.tokens().write(&record{ID: token.ID, SecretHash: hashOf(token.Secret), Expires: time.Now().Add(time.Hour), Uses: 9}))
	for range 2 {
		expect(token, StateValid)
		must(certs.Rotate(s.Dir, certs.Options{}))
		next := create()
		must(certs.FinishRotation(s.Dir))
		expect(token, StateRevoked)
		token = next
	}
}

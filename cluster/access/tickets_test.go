package access_test

import (
	"encoding/base64"
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
)

// issuerToken is an access file whose token "backend" issues tickets.
func issuerToken(rights string) string {
	return `tokens: [{name: backend, hash: "` + hash("backend") +
		`", ticket_key: "` + access.TicketKeyOf("backend") + `", ` + rights + "}]\n"
}

// issue returns a ticket of alice for chat/1.
func issue(t *testing.T, token string, at time.Time, change func(*tickets.Ticket)) string {
	t.Helper()
	ticket := tickets.Ticket{
		Actor: chat("1"), Methods: []string{"Say", "Get"}, Subject: "alice", Claims: map[string][]string{"org": {"acme"}},
	}
	if change != nil {
		change(&ticket)
	}
	text, _, err := tickets.Sign(token, ticket, at)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestTicketIsWithinItsIssuersRights(t *testing.T) {
	p := newPolicy(t, "")
	ticket := issue(t, "backend", time.Now(), func(t *tickets.Ticket) {
		t.ReadState = true
		t.Methods = append(t.Methods, "(delete)")
	})
	for rights, want := range map[string]string{
		"role: admin":                      "Say Get (delete) read",
		"role: caller":                     "Say Get (delete)",
		"role: caller, methods: [Get, No]": "Get",
		"role: admin, methods: [No]":       "read",
		"role: admin, kinds: [bank]":       "",
	} {
		if err := p.reload(issuerToken(rights)); err != nil {
			t.Fatal(err)
		}
		i, err := p.token(ticket)
		if err != nil || i.Name != "alice" || i.Claims["org"][0] != "acme" || i.TicketKey != "" || i.Has(access.View) {
			t.Fatalf("%s: %+v, %v", rights, i, err)
		}
		var got []string
		for _, method := range []string{"Say", "Get", "No", "(delete)"} {
			if i.AllowsActor(access.Call, chat("1"), method) {
				got = append(got, method)
			}
		}
		if i.AllowsActor(access.ReadState, chat("1"), "") {
			got = append(got, "read")
		}
		if strings.Join(got, " ") != want || i.AllowsActor(access.Call, chat("1/2"), "Get") {
			t.Errorf("%s: the ticket allows %q, want %q", rights, got, want)
		}
	}
	// The key of a ticket is not a pattern.
	if err := p.reload(issuerToken("role: caller")); err != nil {
		t.Fatal(err)
	}
	if i, err := p.token(issue(t, "backend", time.Now(), func(t *tickets.Ticket) { t.Actor.Key = "*" })); err != nil ||
		i.AllowsActor(access.Call, chat("1"), "Get") {
		t.Errorf("a ticket for *: %+v, %v", i, err)
	}
}

func TestInvalidTickets(t *testing.T) {
	p := newPolicy(t, issuerToken("role: caller"))
	now := time.Now()
	good := strings.Split(issue(t, "backend", now, nil), ".")
	other := strings.Split(issue(t, "backend", now, func(t *tickets.Ticket) { t.Actor.Key = "2" }), ".")
	header, _ := base64.RawURLEncoding.DecodeString(good[0])
	for name, ticket := range map[string]string{
		"expired":           issue(t, "backend", now.Add(-16*time.Minute), nil),
		"future":            issue(t, "backend", now.Add(time.Hour), nil),
		"other token":       issue(t, "other", now, nil),
		"hash of the token": issue(t, hash("backend"), now, nil),
		"other payload":     good[0] + "." + other[1] + "." + good[2],
		"cut":               good[0] + "." + good[1],
		"unsigned":          base64Text([]byte(strings.Replace(string(header), "EdDSA", "none", 1))) + "." + good[1] + ".",
	} {
		_, err := p.token(ticket)
		if err == nil || strings.Contains(err.Error(), strings.Split(ticket, ".")[1]) ||
			(name == "expired") != errors.Is(err, access.ErrExpired) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, _, err := tickets.Sign(strings.Join(good, "."),
		tickets.Ticket{Actor: chat("1"), Methods: []string{"Get"}, Subject: "a"}, now); err == nil {
		t.Error("a ticket has signed a ticket")
	}
}

func TestMistakesInTickets(t *testing.T) {
	for want, change := range map[string]func(*tickets.Ticket){
		"key is empty":           func(t *tickets.Ticket) { t.Actor.Key = "" },
		"belongs to the cluster": func(t *tickets.Ticket) { t.Actor.Kind = actors.SystemKind },
		"allows nothing":         func(t *tickets.Ticket) { t.Methods = nil },
		"not the name":           func(t *tickets.Ticket) { t.Methods = []string{""} },
		"subject is empty":       func(t *tickets.Ticket) { t.Subject = "" },
		"not printable":          func(t *tickets.Ticket) { t.Subject = "a\x1b" },
		"the limit is 4096":      func(t *tickets.Ticket) { t.Claims = map[string][]string{"a": make([]string, 2000)} },
		"is 25h0m0s":             func(t *tickets.Ticket) { t.Lifetime = 25 * time.Hour },
		"is 300ns":               func(t *tickets.Ticket) { t.Lifetime = 300 },
	} {
		ticket := tickets.Ticket{Actor: chat("1"), Methods: []string{"Get"}, Subject: "a"}
		change(&ticket)
		if _, _, err := tickets.Sign("backend", ticket, time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestTicketEndsWithItsIssuer(t *testing.T) {
	soon := time.Now().Add(time.Minute)
	p := newPolicy(t, issuerToken("role: caller, expires: "+soon.Format(time.RFC3339)))
	ticket := issue(t, "backend", time.Now(), nil)
	i, err := p.token(ticket)
	if err != nil || i.Valid(soon) {
		t.Fatalf("the ticket outlives its issuer: %v", err)
	}
	const streams = 1000
	ended := make(chan *access.Identity, streams)
	before := runtime.NumGoroutine()
	for range streams {
		defer p.Follow(access.Credentials{Token: ticket}, i, func(now *access.Identity) { ended <- now })()
	}
	for runtime.NumGoroutine() > before+streams/10 { // an open stream keeps none
		runtime.Gosched()
	}
	if err := p.reload(issuerToken("role: caller, revoked: true")); err != nil {
		t.Fatal(err)
	}
	for range streams {
		if now := <-ended; now != access.Nobody() {
			t.Fatalf("got %+v", now)
		}
	}
}

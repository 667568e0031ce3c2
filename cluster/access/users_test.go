package access_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
)

func oidcRules(issuer *provider, rest string) string {
	return "oidc: [{issuer: '" + issuer.url + "', audience: ringmaster, " + rest + "}]\n"
}

func chat(key string) actors.ActorID { return actors.ActorID{Kind: "chat", Key: key} }

func TestKeysOfUsers(t *testing.T) {
	issuer := newProvider(t)
	p := newPolicy(t,
		oidcRules(issuer, `grants: [{role: user, kinds: [chat], keys: ["{sub}", "{sub}/*", "org/{org.id}/wall", "by-{email}", lobby]}]`))
	all := []string{
		"", "alice", "Alice", "alice ", "alice/", "alice/1", "alice/1/2",
		"alice2", "alice2/1", "/1", "*", "*/1", "{email}", "lobby", "lobby/1",
		"org/9007199254740993/wall", "org/9007199254740992/wall", "org//wall", "org/a/wall", "by-alice@example.com", "by-",
	}
	for _, test := range []struct {
		claims map[string]any
		want   string
	}{
		{map[string]any{"sub": "alice"}, "alice alice/1 alice/1/2 lobby by-alice@example.com"},
		{map[string]any{"sub": "alice/1", "email": ""}, "lobby"},
		{map[string]any{"sub": "*", "email_verified": false}, "* */1 lobby"},
		{map[string]any{"sub": "{email}", "email": nil}, "{email} lobby"},
		{map[string]any{"sub": "x", "email": 7, "org": map[string]any{"id": int64(9007199254740993)}}, "lobby org/9007199254740993/wall"},
		{map[string]any{"sub": "x", "email": "/", "org": map[string]any{"id": []string{"a"}}}, "lobby"},
	} {
		i, err := p.token(issuer.sign(issuer.key, test.claims))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, key := range all {
			if i.AllowsActor(access.Call, chat(key), "Say") {
				got = append(got, key)
			}
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%v has the keys %q, want %s", test.claims, got, test.want)
		}
		if i.Allows(access.Call, "chat", "Say") || i.AllowsActor(access.Call, chat("lobby"), "(delete)") ||
			i.AllowsActor(access.ReadState, chat("lobby"), "") ||
			i.AllowsActor(access.Call, actors.ActorID{Kind: "bank", Key: "lobby"}, "Say") {
			t.Errorf("%v may do more than call its chats", test.claims)
		}
	}
	for _, subject := range []any{"", nil, "a\nb", strings.Repeat("a", 257)} {
		if _, err := p.token(issuer.sign(issuer.key, map[string]any{"sub": subject})); err == nil {
			t.Errorf("the subject %q is accepted", subject)
		}
	}
}

func TestUsersShareNoKey(t *testing.T) {
	issuer := newProvider(t)
	p := newPolicy(t, oidcRules(issuer, `grants: [{role: user, kinds: [chat], keys: ["{sub}", "{sub}/*"]}]`))
	text := rapid.StringOfN(rapid.RuneFrom([]rune("a/*{}.%")), 1, 3, -1)
	rapid.Check(t, func(t *rapid.T) {
		a := text.Draw(t, "a")
		b := text.Draw(t, "b")
		first, errA := p.token(issuer.sign(issuer.key, map[string]any{"sub": a}))
		second, errB := p.token(issuer.sign(issuer.key, map[string]any{"sub": b}))
		if err := errors.Join(errA, errB); err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{a, b, a + "/" + b, b + "/" + a, a + b} {
			if a != b && first.AllowsActor(access.Call, chat(key), "") && second.AllowsActor(access.Call, chat(key), "") {
				t.Fatalf("%q and %q share the key %q", a, b, key)
			}
		}
	})
}

func TestMistakesInGrantsOfUsers(t *testing.T) {
	for grant, want := range map[string]string{
		`role: caller, keys: ["{sub}"]`:                                                       "need the role user",
		`read_state: true, keys: ["{sub}"]`:                                                   "need the role user",
		`role: user, kinds: [chat]`:                                                           "needs kinds and keys",
		`role: user, kinds: [chat], keys: []`:                                                 "needs kinds and keys",
		`role: user, keys: ["{sub}"]`:                                                         "needs kinds and keys",
		`role: [user, admin], kinds: [chat], keys: [a]`:                                       "combines",
		`role: user, kinds: [ringmaster-subscription], keys: [a]`:                             "belongs to the cluster",
		`role: user, kinds: [chat], keys: ["{sub}*"]`:                                         "whole last segment",
		`role: user, kinds: [chat], keys: ["*/{sub}"]`:                                        "whole last segment",
		`role: user, kinds: [chat], keys: ["{sub}-{sub}"]`:                                    "at most one claim",
		`role: user, kinds: [chat], keys: ["{sub"]`:                                           "at most one claim",
		`role: user, kinds: [chat], keys: ["{}"]`:                                             "at most one claim",
		`role: user, kinds: [chat], keys: [""]`:                                               "empty",
		`role: user, kinds: [chat], keys: ["{email}"]`:                                        "only the claim {sub}",
		`role: user, kinds: [chat], keys: [{sub}]`:                                            `"{sub}"`,
		`role: caller, ticket_key: secret`:                                                    "ticket_key",
		`role: viewer, ticket_key: "` + access.TicketKeyOf("a") + `"`:                         "needs the role caller",
		`role: user, kinds: [chat], keys: [a], ticket_key: "` + access.TicketKeyOf("a") + `"`: "needs the role caller",
	} {
		_, err := access.Parse([]byte(`tokens: [{name: a, hash: "` + hash("a") + `", ` + grant + `}]`))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", grant, err, want)
		}
	}
}

func TestSelectedClaims(t *testing.T) {
	issuer := newProvider(t)
	p := newPolicy(t, oidcRules(issuer, `claims: [email, groups, org.id, paid, scope, absent], grants: [{value: staff, role: caller}]`))
	claims := map[string]any{
		"groups": []string{"staff", "eu"}, "org": map[string]any{"id": 7},
		"paid": true, "scope": "a b", "phone": "1", "email_verified": false,
	}
	i, err := p.token(issuer.sign(issuer.key, claims))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]string{"groups": {"staff", "eu"}, "org.id": {"7"}, "paid": {"true"}, "scope": {"a", "b"}}
	if diff := cmp.Diff(want, i.Claims); diff != "" || i.EndUser() {
		t.Errorf("end user: %t; claims (-want +got):\n%s", i.EndUser(), diff)
	}
	claims["groups"] = []string{"staff", strings.Repeat("x", 4096)}
	if _, err := p.token(issuer.sign(issuer.key, claims)); err == nil || !strings.Contains(err.Error(), "the limit is 4096") {
		t.Errorf("large claims: %v", err)
	}
}

func TestForwardedUser(t *testing.T) {
	cert := func(name string) *x509.Certificate {
		return &x509.Certificate{Subject: pkix.Name{CommonName: name}, SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	}
	p := newPolicy(t, `certificates: [{name: lamp, role: user, kinds: [chat], keys: ["{sub}"], read_state: true}]`)
	lamp, err := p.Authenticate(t.Context(), access.Credentials{Certificate: cert("lamp")})
	if err != nil {
		t.Fatal(err)
	}
	i, err := p.Authenticate(t.Context(), access.Credentials{Certificate: cert("n1"), Forwarded: true, Behalf: lamp.HeaderText()})
	if err != nil || i.User != lamp.User || !i.AllowsActor(access.ReadState, chat("lamp"), "") ||
		i.AllowsActor(access.ReadState, chat("other"), "") {
		t.Errorf("got %+v, %v", i, err)
	}
	// These are the fields from which earlier releases derive rights.
	var older struct {
		Roles     []string `json:"roles"`
		ReadState bool     `json:"read_state"`
	}
	if err := json.Unmarshal([]byte(lamp.HeaderText()), &older); err != nil || older.Roles != nil || older.ReadState {
		t.Errorf("an older node reads %+v, %v", older, err)
	}
}

func TestRevokedUsersStayRevoked(t *testing.T) {
	issuer := newProvider(t)
	all := members(t, 2, "revision: 1\n"+issuerToken("role: caller")+
		oidcRules(issuer, `name: email, grants: [{role: user, kinds: [chat], keys: ["{sub}"]}]`))
	byTicket := issue(t, "backend", time.Now(), nil)
	bySubject := issuer.sign(issuer.key, map[string]any{"sub": "alice"})
	byName := issuer.sign(issuer.key, map[string]any{"email": "alice"})
	other := issuer.sign(issuer.key, nil)
	all[0].must(nil, access.RevokeUser(all[0].file, "alice"))
	all[1].must(nil, access.RevokeUser(all[1].file, "a/b *"))
	all[1].add("a", "a")
	settle(t, all, map[string]bool{byTicket: false, bySubject: false, byName: false, other: true, "a": true})
	all[1].edit("  - name: alice\n    revoked: true\n", "")
	settle(t, all, map[string]bool{byTicket: false})
	all[1].edit("  - name: alice\n    revoked: true\n", "", "revision: ", "revision: 9")
	settle(t, all, map[string]bool{byTicket: true, bySubject: true, byName: true})
	if text := all[0].text(); !strings.Contains(text, "a/b *") {
		t.Errorf("the other user is lost:\n%s", text)
	}
}

// Concurrent edits can combine the role of one node with the keys of another.
func TestMergeNeverUnbindsAUser(t *testing.T) {
	const caller, user = "role: caller", `role: user, keys: ["{sub}"]`
	for _, test := range []struct{ start, first, second string }{
		{caller, user, "role: admin"},
		{caller, user, caller + ", read_state: true"},
		{user, user + ", read_state: true", `role: user, keys: ["{sub}/*"]`},
		{user, "role: viewer", user + ", methods: [Say]"},
	} {
		for _, revisions := range [][2]string{{"2", "9"}, {"9", "2"}} {
			all := members(t, 2, "revision: 1\n"+`tokens: [{name: a, hash: "`+hash("a")+`", kinds: [chat], `+test.start+"}]\n")
			all[0].edit(test.start, test.first, "revision: 1", "revision: "+revisions[0])
			all[1].edit(test.start, test.second, "revision: 1", "revision: "+revisions[1])
			settle(t, all, nil)
			for _, m := range all {
				i, err := m.Authenticate(t.Context(), access.Credentials{Token: "a"})
				if err == nil && i.AllowsActor(access.Call, chat("b"), "Say") {
					t.Errorf("%+v, revisions %v:\n%s", test, revisions, m.text())
				}
			}
		}
	}
}

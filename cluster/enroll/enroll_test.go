package enroll

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestTokenText(t *testing.T) {
	token := newToken("[::1]:7420", strings.Repeat("ab", 32))
	for _, text := range []string{token.String(), " '" + token.String() + "'\r\n", strings.ToUpper(token.String())} {
		if got, err := ParseToken(text); err != nil || *got != *token {
			t.Errorf("%q: got %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "10.0.0.5:7420", "n1/" + token.ID, token.String()[:90], token.String() + "0"} {
		if got, err := ParseToken(text); err == nil || strings.Contains(err.Error(), token.Secret) {
			t.Errorf("%q: got %+v, %v; want an error without the secret", text, got, err)
		}
	}
}

func TestTokenAdmits(t *testing.T) {
	s := &store{dir: t.TempDir()}
	now := time.Now()
	token := newToken("127.0.0.1:7420", "")
	if err := s.write(&record{
		ID: token.ID, SecretHash: hashOf(token.Secret), Created: now, Expires: now.Add(time.Hour), Uses: 1,
	}); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		about, id, secret, key string
		at                     time.Duration
		revoke                 bool
		want                   string
	}{
		{"a wrong secret", token.ID, "x", "a", 0, false, "wrong secret"},
		{"an unknown token", "00000000", token.Secret, "a", 0, false, "unknown token"},
		{"a path instead of an ID", "../" + token.ID, token.Secret, "a", 0, false, "unknown token"},
		{"the first node", token.ID, token.Secret, "a", 0, false, ""},
		{"the same node again", token.ID, token.Secret, "a", time.Minute, false, ""},
		{"another node", token.ID, token.Secret, "b", time.Minute, false, "used up"},
		{"the same node, late", token.ID, token.Secret, "a", 2 * time.Hour, false, "expired"},
		{"after the token was revoked", token.ID, token.Secret, "a", 0, true, "revoked"},
	} {
		if step.revoke {
			if _, err := s.revoke(step.id, now); err != nil {
				t.Fatal(err)
			}
		}
		err := s.use(step.id, step.secret,
			use{KeyHash: step.key, Time: now.Add(step.at)}, func(creator, string) (string, error) { return "n2", nil })
		if (err == nil) != (step.want == "") || (err != nil && !strings.Contains(err.Error(), step.want)) {
			t.Errorf("%s: got %v, want %q", step.about, err, step.want)
		}
	}
}

// A new node must not get a certificate for another one.
func TestNamesOfMembersAreRefused(t *testing.T) {
	members := []MemberInfo{
		{Name: "n1", NodeID: "A", Address: "127.0.0.2:7420", Running: true},
		{Name: "n2", NodeID: "B", Address: "127.0.0.4:7420"},
	}
	for name, free := range map[string]bool{"n1": false, "N1": false, "A": false, "B": false, "n2": true, "n3": true} {
		if err := nameFree(members, name, ""); (err == nil) != free {
			t.Errorf("%s: got %v, want it free: %t", name, err, free)
		}
	}
	got := hostsOf(t.Context(), members, "n3", []string{"n1", "A", "127.0.0.2", "*.example", "127.0.0.3", "db3.example"}, "127.0.0.3:50000")
	if want := []string{"127.0.0.3", "127.0.0.3", "db3.example"}; !slices.Equal(got, want) {
		t.Errorf("hosts %v, want %v", got, want)
	}
}

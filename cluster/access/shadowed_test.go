package access_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

const issuerEntry = "  - issuer: https://login.example\n    audience: shop\n    grants:\n"

// internRights describes the rights of a certificate with several names.
func (m *member) internRights() string {
	m.t.Helper()
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: "intern"}, EmailAddresses: []string{"intern@example.com"},
		SerialNumber: big.NewInt(0x0a1b), NotAfter: time.Now().Add(time.Hour),
	}
	i, err := m.Authenticate(m.t.Context(), access.Credentials{Certificate: cert})
	if err != nil {
		return "none"
	}
	return fmt.Sprint(i.Roles, i.Kinds, i.Keys, i.ReadState)
}

func TestRuleThatCanNeverApply(t *testing.T) {
	token := func(name, secret, rest string) string {
		return fmt.Sprintf("  - {name: %s, hash: '%s', %s}\n", name, hash(secret), rest)
	}
	issues := "role: caller, ticket_key: " + access.TicketKeyOf("a")
	allUsers := "      - {role: user, kinds: [cart], keys: ['{sub}']}\n"
	sre := "oidc:\n" + issuerEntry + "      - {value: sre, role: admin}\n"
	for _, test := range []struct{ first, added, want string }{
		{"certificates:\n  - {name: intern, role: admin}\n", "  - {name: intern, role: viewer}\n", "line 4: the rule for certificate"},
		{"certificates:\n  - {name: '0A:1B', role: admin}\n", "  - {name: '0xa1b', role: viewer}\n", "line 4: the rule for certificate"},
		{"certificates:\n  - {name: intern, revoked: true}\n", "  - {name: intern, role: viewer}\n", "the entry in line 3"},
		{"tokens:\n" + token("a", "a", "role: admin"), token("b", "a", "role: viewer"), "line 4: the hash of token b"},
		{"tokens:\n" + token("a", "a", "revoked: true"), token("b", "a", "role: viewer"), "line 4: the hash of token b"},
		{"tokens:\n" + token("a", "a", issues), token("b", "b", issues), "line 4: the ticket_key of token b"},
		{sre, "      - {value: sre, role: viewer}\n", "line 7: the grant for sre"},
		{sre, issuerEntry + "      - {value: sre, role: viewer}\n", "line 10: the grant for sre"},
		{"oidc:\n" + issuerEntry + allUsers, strings.Replace(allUsers, "cart", "order", 1), "line 7: the grant for all users"},
		{"oidc:\n" + issuerEntry + allUsers, "      - {value: sre, role: viewer}\n", "line 7: the grant for sre"},
		// These apply.
		{"certificates:\n  - {name: intern, role: admin}\n", "  - {name: intern, revoked: true}\n", ""},
		{"certificates:\n  - {name: db1, role: admin}\n", "  - {name: DB1, role: viewer}\n", ""},
		{sre, allUsers, ""},
		{sre, strings.Replace(issuerEntry, "shop", "other", 1) + "      - {value: sre, role: viewer}\n", ""},
		{sre, strings.Replace(issuerEntry, "grants", "claim: teams\n    grants", 1) + "      - {value: sre, role: viewer}\n", ""},
	} {
		t.Run(test.added, func(t *testing.T) {
			m := members(t, 1, "revision: 1\n"+test.first)[0]
			m.write("revision: 2\n" + test.first + test.added)
			_, err := m.Reload()
			if _, revision := m.Shared(); (err == nil) != (test.want == "") || (revision == 2) != (err == nil) {
				t.Errorf("revision %d is in force after the error %v", revision, err)
			}
			m.wantProblem(test.want)
		})
	}
}

func TestCertificateWithSeveralRules(t *testing.T) {
	for _, test := range []struct{ first, second, want string }{
		{"role: admin", "role: viewer", "[viewer] [] [] false"},
		{"role: viewer", "role: admin", "[viewer] [] [] false"},
		{"role: admin", "role: viewer, read_state: true", "[viewer] [] [] true"},
		{"role: operator", "role: 'caller, viewer'", "[viewer] [] [] false"},
		{"role: caller, kinds: [a, b]", "role: admin, kinds: [b, c]", "[caller] [b] [] false"},
		{"role: caller, kinds: [a]", "role: caller, kinds: [b]", "[] [] [] false"},
		{"role: admin", "role: user, kinds: [cart], keys: ['{sub}']", "[user] [cart] [intern] false"},
		{"role: admin", "revoked: true", "none"},
	} {
		for _, name := range []string{"intern@example.com", "0A:1B"} {
			m := members(t, 1, internRule(test.first)+fmt.Sprintf("  - {name: '%s', %s}\n", name, test.second))[0]
			if got := m.internRights(); got != test.want {
				t.Errorf("%s, and %s for %s: got %s, want %s", test.first, test.second, name, got, test.want)
			}
		}
	}
}

// Nodes of 0.7.0 accept a second rule, and send it to other nodes.
func TestSecondRuleOfEarlierRelease(t *testing.T) {
	const second = "  - {name: intern, role: viewer}\n"
	const rules = "certificates:\n  - {name: intern, role: admin}\n" + second
	check := func(m *member) {
		t.Helper()
		m.wantProblem("the rule for certificate intern")
		if got := m.internRights(); got != "[viewer] [] [] false" {
			t.Errorf("the certificate has %s", got)
		}
	}
	check(members(t, 1, rules)[0])

	m := members(t, 1, "revision: 1\n")[0]
	m.must(m.Adopt([]byte("revision: 2\n" + rules)))
	m.Close()
	m.start()
	check(m)
	// The mistake blocks no other edit, and excuses no further one.
	m.add("a", "a")
	m.must(m.Reload())
	m.edit(second, second+second)
	if _, err := m.Reload(); err == nil || !m.accepts("a") {
		t.Errorf("a third rule: %v\n%s", err, m.text())
	}
	m.edit(second, "")
	m.must(m.Reload())
	m.wantProblem("")
}

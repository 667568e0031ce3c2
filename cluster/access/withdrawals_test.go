package access_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// revise replaces the rules, as a person does.
func (m *member) revise(revision int, rules string) {
	m.t.Helper()
	m.write(fmt.Sprintf("revision: %d\n%s", revision, rules))
	m.must(m.Reload())
}

func (m *member) wantRules(rules string) {
	m.t.Helper()
	want, err := access.Parse([]byte(rules))
	m.must(nil, err)
	text, _ := m.Shared()
	got, err := access.Parse(text)
	m.must(nil, err)
	got.Revision = 0
	if diff := cmp.Diff(want, got); diff != "" {
		m.t.Errorf("(-want +got):\n%s", diff)
	}
}

func webToken(fields string) string {
	return "tokens:\n  - {name: web, hash: '" + hash("web") + "', " + fields + "}\n"
}

func internRule(fields string) string { return "certificates:\n  - {name: intern, " + fields + "}\n" }

func issuerWith(fields string) string {
	return "oidc:\n  - {issuer: 'https://login.example', audience: shop, " + fields + "}\n"
}

func sreGrant(fields string) string { return issuerWith("grants: [{value: sre, " + fields + "}]") }

func grantsFor(values string) string {
	return issuerWith("grants: [" + regexp.MustCompile(`\w+`).ReplaceAllString(values, "{value: $0, role: viewer}") + "]")
}

func TestRemovalWinsOverConcurrentEdit(t *testing.T) {
	type edits struct{ start, removal, other, want string }
	check := func(rules func(string) string, e edits) {
		t.Run(e.removal+" and "+e.other, func(t *testing.T) {
			all := members(t, 2, "revision: 1\n"+rules(e.start))
			all[0].revise(10, rules(e.removal))
			all[1].revise(11, rules(e.other))
			settle(t, all, nil)
			for _, m := range all {
				m.wantRules(rules(e.want))
			}
			// An operator who knows of the removal can take it back.
			all[1].revise(20, rules(e.other))
			settle(t, all, nil)
			all[0].wantRules(rules(e.other))
		})
	}
	const caller, user = "role: caller, ", "role: user, kinds: [cart], "
	for _, e := range []edits{
		{caller + "kinds: [a, b]", caller + "kinds: [b]", caller + "kinds: [a, b, c]", caller + "kinds: [b, c]"},
		{caller + "kinds: [a, b, c]", caller + "kinds: [b, c]", caller + "kinds: [a, b]", caller + "kinds: [b]"},
		{caller + "kinds: [a, b]", caller + "kinds: [b]", caller, caller + "kinds: [b]"},
		{caller, caller + "methods: [A, B]", caller + "methods: [B, C]", caller + "methods: [B]"},
		{user + "keys: [a, b]", user + "keys: [b]", user + "keys: [a, b, c]", user + "keys: [b, c]"},
		{"role: [viewer, caller]", "role: viewer", "role: [caller, operator]", "role: operator"},
		{"role: admin", "role: viewer", "role: operator", "role: viewer"},
		{"role: operator", "role: caller", "role: admin", "role: caller"},
	} {
		for _, rules := range []func(string) string{webToken, internRule, sreGrant} {
			check(rules, e)
		}
	}
	const until = caller + "expires: "
	check(webToken, edits{until + "2090-01-01", until + "2080-01-01", until + "2099-01-01", until + "2080-01-01"})
	check(webToken, edits{until + "2090-01-01", until + "2080-01-01", caller, until + "2080-01-01"})
	check(webToken, edits{caller, until + "2080-01-01", until + "2099-01-01", until + "2080-01-01"})
	const issues = caller + "ticket_key: "
	check(webToken, edits{issues + access.TicketKeyOf("a"), caller, issues + access.TicketKeyOf("b"), caller})
	const claims = "grants: [{value: sre, role: viewer}], claims: "
	check(issuerWith, edits{claims + "[a, b]", claims + "[b]", claims + "[a, b, c]", claims + "[b, c]"})
	// The first grant that matches applies.
	check(grantsFor, edits{"a, b", "guest, a, b", "a, b, c", "guest, a, b, c"})
	check(grantsFor, edits{"a, b", "b, a", "a, b, c", "b, a, c"})
	// Both add a rule for one certificate.
	check(func(rules string) string { return rules },
		edits{"", internRule("role: viewer"), internRule("role: admin, read_state: true"), internRule("role: viewer")})
}

func TestRemovalWinsOverSeveralEdits(t *testing.T) {
	all := members(t, 2, "revision: 1\n"+internRule("role: caller, read_state: true, kinds: [a, b, c]"))
	all[0].revise(2, internRule("role: caller, kinds: [c]"))
	all[0].revise(3, internRule("role: caller, kinds: [b, c]")+"users: [{name: eve, revoked: true}]\n")
	all[0].Close()
	all[0].start()
	all[1].revise(10, internRule("role: caller, kinds: [a, b, c]")+"users: [{name: eve, revoked: true}]\n")
	all[1].revise(11, internRule("role: caller, read_state: true, kinds: [a, b, c, d]"))
	settle(t, all, nil)
	all[1].wantRules(internRule("role: caller, kinds: [b, c, d]") + "users: [{name: eve, revoked: true}]\n")
}

// An empty list of kinds must not turn into no limit.
func TestRemovalsLeaveNothing(t *testing.T) {
	rules := func(kinds string) string {
		return webToken("role: caller, kinds: "+kinds) + internRule("role: caller, kinds: "+kinds)
	}
	all := members(t, 2, "revision: 1\n"+rules("[a, b]"))
	all[0].revise(2, rules("[a]"))
	all[1].revise(2, rules("[b]"))
	settle(t, all, map[string]bool{"web": false})
	if got := all[0].internRights(); got != "none" {
		t.Errorf("the certificate has %s", got)
	}
}

// The file can't get the removal while it has a mistake, so its author has not seen it.
func TestCorrectedFileReturnsNoRight(t *testing.T) {
	all := members(t, 2, "revision: 1\n"+webToken("role: caller, kinds: [a, b]"))
	all[1].edit("tokens", "tokns")
	all[0].revise(2, webToken("role: caller, kinds: [b]"))
	all[1].takes(all[0])
	all[1].revise(5, webToken("role: caller, kinds: [a, b, c]"))
	settle(t, all, nil)
	all[0].wantRules(webToken("role: caller, kinds: [b, c]"))
}

func TestContradictingOrdersSettle(t *testing.T) {
	orders := []string{"a, b, c", "b, a, c", "a, c, b", "c, a, b", "b, c, a", "c, b, a"}
	for i := range orders {
		all := members(t, 3, "revision: 1\n"+grantsFor(orders[i]))
		for j, m := range all {
			m.revise(2, grantsFor(orders[(i+j+1)%len(orders)]))
		}
		settle(t, all, nil)
		_, rules, _ := strings.Cut(all[0].text(), "\n")
		all[1].wantRules(rules)
		all[2].wantRules(rules)
	}
}

package doctor

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func expectFinding(t *testing.T, got Finding, result, end string) {
	t.Helper()
	if got.Result != result || !strings.HasSuffix(got.Detail, end) {
		t.Errorf("got %+v, want the result %s and a detail that ends in %q", got, result, end)
	}
}

func TestUpgradeChecksFollowTheLevel(t *testing.T) {
	const from060 = "upgrade: jobs, upgrade: address, upgrade: firewall, upgrade: feeds, upgrade: others"
	for level, want := range map[uint32]string{
		ring.Level5: from060 + ", upgrade: access, upgrade: resets", ring.Level6: from060, node.Level: "",
	} {
		var names []string
		for _, c := range upgradeChecks(level) {
			names = append(names, c.name)
		}
		if got := strings.Join(names, ", "); got != want {
			t.Errorf("level %d has the checks %q, want %q", level, got, want)
		}
	}
}

func TestUpgradeNamesBackupJobs(t *testing.T) {
	nodes := []string{"n1"}
	entries := []access.Entry{
		{Identity: "n1", Address: "192.0.2.1:1", Action: "back up", Result: access.ResultOK},
		{Identity: "admin", Address: "192.0.2.2:1", Action: "drain", Result: access.ResultOK},
		{Identity: "guest", Address: "192.0.2.3:1", Action: "export", Result: access.ResultRejected},
		{Identity: "cron", Address: "192.0.2.4:1", Action: "back up", Result: access.ResultOK},
		{Identity: "cron", Address: "192.0.2.4:2", Action: "back up", Result: access.ResultOK},
		{Address: "192.0.2.5:1", Action: "export", Result: access.ResultOK},
	}
	expectFinding(t, backupJobs(entries[:3], nodes), OK, "")
	expectFinding(t, backupJobs(entries, nodes), Warning, "by a client at 192.0.2.5, cron at 192.0.2.4")
}

func TestUpgradeNamesLimitedClients(t *testing.T) {
	limited := access.Grant{Roles: access.RoleList{access.RoleOperator}, Kinds: []string{"cart"}}
	viewer := access.Grant{Roles: access.RoleList{access.RoleViewer}, Kinds: limited.Kinds}
	f := &access.File{Tokens: []access.Token{
		{Name: "caller", Roles: access.RoleList{access.RoleCaller}, Kinds: limited.Kinds},
		{Name: "unlimited", Roles: limited.Roles},
		{Name: "revoked", Grant: limited, Revoked: true},
	}}
	expectFinding(t, limitedClients(f), OK, "")
	f.Tokens = append(f.Tokens, access.Token{Name: "a", Grant: limited})
	f.Certificates = []access.CertificateRule{{Name: "b", Grant: viewer}}
	f.OIDC = []access.OIDCConfig{{Grants: []access.OIDCGrant{{Value: "c", Grant: limited}}}}
	expectFinding(t, limitedClients(f), Warning, ": token a, certificate b, OIDC grant c")
}

func TestUpgradeNamesSupervisorsOfUpgradedStates(t *testing.T) {
	type empty = *emptypb.Empty
	notice := actors.NewCommand[*actors.Notice, empty]("parent", "Notice")
	ignore := func(tx *actors.Tx[empty], _ *actors.Notice) (empty, error) { return tx.State, nil }
	parent := actors.Define("parent", actors.On(notice, ignore))
	work := actors.On(actors.NewCommand[empty, empty]("child", "Work"), func(_ *actors.Tx[empty], m empty) (empty, error) { return m, nil })
	child := actors.Define("child", work)
	upgraded := actors.Define("child", work, actors.Version(2), actors.Upgrade(2, func(empty) error { return nil }))
	check := func(behaviors ...*actors.Behavior) Finding {
		d := &doctor{Config{Behaviors: behaviors}, &nodeapi.Snapshot{First: &apitypes.Status{Kinds: []string{"child"}}}}
		return d.checkResets(t.Context())
	}
	expectFinding(t, check(parent, child), OK, "")
	expectFinding(t, check(upgraded), OK, "")
	expectFinding(t, check(parent, upgraded), Warning, "(child)")
	expectFinding(t, check(parent), Skipped, "your own program")
}

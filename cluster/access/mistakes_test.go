package access_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

var limitedFile = "revision: 1\ntokens:\n  - name: web\n    hash: " + hash("web") + "\n    role: caller\n    kinds: [counter]\n"

const secondDocument = "---\ncertificates:\n  - name: old-laptop\n    revoked: true\n"

func (m *member) allows(secret string, p access.Permission, kind string) bool {
	i, err := m.Authenticate(m.t.Context(), access.Credentials{Token: secret})
	return err == nil && i.Allows(p, kind, "")
}

func (m *member) wantProblem(want string) {
	m.t.Helper()
	if err := m.Problem(); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
		m.t.Fatalf("got the problem %v, want %q", err, want)
	}
}

func TestMistakeGrantsNothing(t *testing.T) {
	for want, text := range map[string]string{
		"line 6: kinds has no value": strings.Replace(limitedFile, "[counter]", "", 1),
		"line 6: a second document":  strings.Replace(limitedFile, "    kinds: [counter]\n", secondDocument, 1),
	} {
		m := members(t, 1, limitedFile)[0]
		text = strings.Replace(text, "revision: 1", "revision: 2", 1)
		m.write(text)
		if _, err := m.Reload(); err == nil || m.allows("web", access.Call, "account") || !m.allows("web", access.Call, "counter") {
			t.Errorf("%s: the previous rules are not in force: %v", want, err)
		}
		m.wantProblem(want)
		if _, err := access.Revoke(m.file, "other"); err == nil || m.text() != text {
			t.Errorf("%s: a command changed the file: %v", want, err)
		}
		m.Close()
		if _, err := access.New(access.Config{File: m.file, HistoryFile: m.file + ".history"}); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("a restart: got %v, want %s", err, want)
		}
	}
}

// Nodes of 0.6.0 accept these files, store them as their state, and send them to other nodes.
func TestMistakeOfEarlierRelease(t *testing.T) {
	for want, mistake := range map[string]string{
		"line 7: methods has no value": "    methods:\n", "line 7: a second document": secondDocument,
	} {
		all := members(t, 2, limitedFile)
		upgraded, peer := all[0], all[1]
		upgraded.Close()
		upgraded.write(limitedFile + mistake)
		state, err := os.ReadFile(upgraded.file + ".history")
		upgraded.must(nil, err)
		quoted, err := json.Marshal(mistake)
		upgraded.must(nil, err)
		state = []byte(strings.ReplaceAll(string(state), `[counter]\n"`, `[counter]\n`+string(quoted[1:])))
		upgraded.must(nil, os.WriteFile(upgraded.file+".history", state, 0o600))
		upgraded.start()
		upgraded.wantProblem(want)
		if !upgraded.allows("web", access.Call, "counter") || upgraded.allows("web", access.Call, "account") {
			t.Errorf("%s: the upgrade has changed the rules", want)
		}

		// A revocation arrives in such a text. The merge keeps the mistake for its author.
		peer.add("a", "a")
		revoking := strings.NewReplacer("revision: 1", "revision: 5", "role: caller", "role: caller\n    revoked: true")
		peer.must(peer.Adopt([]byte(revoking.Replace(limitedFile) + mistake)))
		if peer.Problem() == nil || peer.accepts("web") || !peer.accepts("a") {
			t.Errorf("%s: the problem is %v after the merge:\n%s", want, peer.Problem(), peer.text())
		}

		// A correction on one node reaches the other.
		settle(t, all, nil)
		peer.edit(mistake, "", "revision: ", "revision: 1")
		settle(t, all, nil)
		upgraded.wantProblem("")
	}
}

func TestEmptyKindGrantsNothing(t *testing.T) {
	m := members(t, 1, strings.Replace(limitedFile, "[counter]", `[counter, ""]`+"\n    read_state: true", 1))[0]
	if m.allows("web", access.ReadState, "") || !m.allows("web", access.ReadState, "counter") {
		t.Error(`the kind "" allows reading all kinds`)
	}
	// As with --kind "$UNSET".
	grant := access.Grant{Roles: access.RoleList{"caller"}, Kinds: []string{}}
	if err := access.AddToken(m.file, access.Token{Name: "a", Hash: access.HashOf("a"), Grant: grant}); err == nil {
		t.Errorf("an empty list of kinds was stored as:\n%s", m.text())
	}
}

func TestRevokedCopyOfToken(t *testing.T) {
	m := members(t, 1, limitedFile+"  - {name: copy, hash: '"+hash("web")+"', revoked: true}\n")[0]
	if _, err := m.Authenticate(t.Context(), access.Credentials{Token: "web"}); !errors.Is(err, access.ErrRevoked) {
		t.Errorf("got %v, want ErrRevoked", err)
	}
}

func TestCommandsKeepHandEdits(t *testing.T) {
	for _, test := range []struct{ text, kept string }{
		{"# revision: 1\n# users: []\n", "# users: []"},
		{"revision: 1 # raise me\n", "# raise me"},
		{"revision: 1\ncertificates:\n#  - name: old\n", "#  - name: old"},
		{limitedFile + "---\n# later\n", "# later"},
		{strings.Replace(limitedFile, "[counter]", "&k [cart]", 1) + "certificates: [{name: a, role: caller, kinds: *k}]\n", "&k [cart]"},
	} {
		m := &member{t: t, file: filepath.Join(t.TempDir(), "access.yaml")}
		m.write(test.text)
		m.must(access.Revoke(m.file, "web"))
		m.must(nil, access.RevokeUser(m.file, "eve\u00a0"))
		f, err := access.ReadFile(m.file)
		if err != nil || len(f.Users) != 1 || f.Users[0].Name != "eve\u00a0" || !strings.Contains(m.text(), test.kept) {
			t.Errorf("%q became, with the error %v:\n%s", test.text, err, m.text())
		}
	}
}

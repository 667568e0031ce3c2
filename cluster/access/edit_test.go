package access_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestEdit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "certs", "access.yaml")
	if err := access.Create(file); err != nil {
		t.Fatal(err)
	}
	if err := access.Create(file); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second file: %v", err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// As an editor on Windows saves it, with a comment of its user.
	text = []byte("\ufeff" +
		strings.ReplaceAll(string(text)+"# our CA\ncertificates:\n  - name: grafana # the board\n    role: viewer\n", "\n", "\r\n"))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	secret, hash := access.NewToken()
	if err := access.PutToken(file, access.Token{
		Name: "web", Hash: hash, Roles: access.RoleList{"caller"}, Kinds: []string{"counter"},
	}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"web": "token", "alice": "certificate"} {
		if what, err := access.Revoke(file, name); err != nil || what != want {
			t.Errorf("revoke %s: %s, %v", name, what, err)
		}
	}
	f, err := access.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if f.Revision != 4 || len(f.Tokens) != 1 || !f.Tokens[0].Revoked ||
		f.Tokens[0].Kinds[0] != "counter" || len(f.Certificates) != 2 || !f.Certificates[1].Revoked {
		t.Errorf("got %+v", f)
	}
	text, err = os.ReadFile(file)
	if err != nil || strings.Contains(string(text), secret) {
		t.Errorf("the file has the secret: %s, %v", text, err)
	}
	for _, comment := range []string{"# Who may do what", "# our CA", "# the board"} {
		if !strings.Contains(string(text), comment) {
			t.Errorf("the comment %q is lost:\n%s", comment, text)
		}
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

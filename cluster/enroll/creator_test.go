package enroll

import (
	"crypto/sha256"
	"path/filepath"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestAccessFileIsParsedOncePerEdit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "access.yaml")
	if err := access.Create(file); err != nil {
		t.Fatal(err)
	}
	admin := access.Token{Name: "ann", Hash: sha256.Sum256([]byte("secret")), Roles: access.RoleList{access.RoleAdmin}}
	if err := access.AddToken(file, admin); err != nil {
		t.Fatal(err)
	}
	policy, err := access.New(access.Config{File: file})
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close()
	s := &Server{Policy: policy}
	ann := creator{TokenHash: hashOf("secret")}
	if first := s.accessToken(ann.TokenHash); first == nil || first != s.accessToken(ann.TokenHash) {
		t.Error("the second lookup did not return the token that the first has parsed")
	}
	if _, err := access.Revoke(file, "ann"); err != nil {
		t.Fatal(err)
	}
	if _, err := policy.Reload(); err != nil {
		t.Fatal(err)
	}
	if !s.isRevoked(ann) {
		t.Error("the revocation was missed")
	}
}

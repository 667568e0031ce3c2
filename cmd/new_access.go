package cmd

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// checkNoProjectAccess fails if dir has a file that writeProjectAccess would write.
func checkNoProjectAccess(dir string) error {
	for _, name := range []string{"access.yaml", "login.token", "admin.token"} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			return fmt.Errorf("%s already exists, and the page comes with its own; move it. Nothing was written", name)
		}
	}
	return nil
}

// writeProjectAccess creates the access file of a project with a page, and tokens for its login and its developer.
// The project's README has the equivalent commands.
func writeProjectAccess(dir string) error {
	file := filepath.Join(dir, "access.yaml")
	if err := access.Create(file); err != nil {
		return err
	}
	for _, holder := range []struct {
		name, role string
		tickets    bool
	}{{"login", access.RoleCaller, true}, {"admin", access.RoleAdmin, false}} {
		secret, hash := access.NewToken()
		token := access.Token{Name: holder.name, Hash: hash, Roles: access.RoleList{holder.role}}
		if holder.tickets {
			token.TicketKey = access.TicketKeyOf(secret)
		}
		if err := access.AddToken(file, token); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, holder.name+".token"), []byte(secret+"\n"), 0o600); err != nil {
			return err
		}
	}
	return nil
}

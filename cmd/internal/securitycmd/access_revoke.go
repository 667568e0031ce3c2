package securitycmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func accessRevokeCommand(env *cli.Env) *cobra.Command {
	var path accessPath
	var user bool
	c := &cobra.Command{
		Use:   "revoke NAME",
		Short: "Revoke a token, certificate or end user",
		Long: `Revokes the token with this name. If there is none, it revokes certificates:
those with this name, or the one with this hexadecimal serial number. Open
connections that use the revoked token or certificate end within seconds, and
so do the tickets and join tokens that were issued with it.

The command names the members that obey the revocation. It fails if the
cluster might go on without the revocation: if a running node does not obey
it, if most members are missing, or if no node answers although one has used
this access file. Even then, the revocation stays in the file, and it is safe
to repeat the command.`,
		Example: "  ringmaster access revoke web\n  ringmaster access revoke --user alice\n  ringmaster access revoke 0A:1B:2C",
		Args:    cli.Between(1, 1, "the name of a token or certificate"),
		RunE:    func(c *cobra.Command, args []string) error { return revoke(c.Context(), env, &path, args[0], user) },
	}
	path.flags(c)
	addrFlag(c, &path.addrs)
	c.Flags().BoolVar(&user, "user", false, "revoke the end user with this subject")
	c.ValidArgsFunction = func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		var names []string
		if file, err := access.ReadFile(path.name()); err == nil && len(args) == 0 {
			for _, t := range file.Tokens {
				names = append(names, t.Name)
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
	return c
}

func revoke(ctx context.Context, env *cli.Env, path *accessPath, name string, user bool) error {
	if subject, ok := strings.CutPrefix(name, "CN="); ok && !user {
		common, _, _ := strings.Cut(subject, ",")
		return exit.Errorf(exit.Usage, "nothing was revoked; name a certificate without CN=, as in 'ringmaster access revoke %s'",
			term.Quote(common))
	}
	r := &revocation{name: name, user: user}
	if err := r.edit(path.name()); err != nil {
		return path.failed(err)
	}
	if err := path.confirm(ctx, env, accessChange{noun: "the revocation", edit: r.edit, inForce: r.inForce}); err != nil {
		return err
	}
	switch {
	case user:
		env.Say("user %q is revoked in %s, also for future tickets and OIDC tokens", name, path.name())
	case r.edited != nil:
		env.Say("token %s is revoked in %s", name, path.name())
	default:
		// The file does not list the certificates that were issued, so an unknown name is no error.
		env.Say("warning: no token was revoked, because %s has none named %q; "+
			"that file now blocks certificates with this name or hexadecimal serial number\n"+
			"If you meant a token, check its name, and %s", path.name(), name, nodeFileAdvice)
	}
	return nil
}

// A revocation names a user, or else tokens, or else certificates.
type revocation struct {
	name string
	user bool
	// edited is the last file in which the name was that of a token, or nil.
	edited *access.File
}

func (r *revocation) edit(file string) error {
	if r.user {
		return access.RevokeUser(file, r.name)
	}
	what, err := access.Revoke(file, r.name)
	if err == nil && what == "token" {
		r.edited, err = access.ReadFile(file)
	}
	return err
}

func (r *revocation) inForce(f *access.File) bool {
	if r.user {
		return slices.ContainsFunc(f.Users, func(u access.UserRule) bool { return u.Name == r.name && u.Revoked })
	}
	// The edited file may be an old copy, so the node may have another token of that name, or know this one by another name.
	for _, t := range f.Tokens {
		if !t.Revoked && (t.Name == r.name || r.hasRevoked(t.Hash)) {
			return false
		}
	}
	blocks := func(c access.CertificateRule) bool { return c.Name == r.name && c.Revoked }
	return r.edited != nil || slices.ContainsFunc(f.Certificates, blocks)
}

func (r *revocation) hasRevoked(hash access.Hash) bool {
	if r.edited == nil {
		return false
	}
	t := findToken(r.edited, hash)
	return t != nil && t.Revoked
}

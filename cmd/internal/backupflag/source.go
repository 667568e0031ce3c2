// Package backupflag has the flags with which commands open and encrypt backups, so that all of them
// accept the same locations and keys.
package backupflag

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backupstore"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/s3"
)

// Source has the flags of a command that reads a backup.
type Source struct {
	// IdentityFiles are the values of --identity-file.
	IdentityFiles []string
}

// AddFlags adds --identity-file to a command.
func (s *Source) AddFlags(c *cobra.Command) {
	c.Flags().StringSliceVar(&s.IdentityFiles, "identity-file", nil, "`file` with the secret key of an encrypted backup; repeatable")
}

// Found is one backup, and the keys to open it with.
type Found struct {
	Location string
	// Identities are the texts of the identity files.
	Identities []string
	// Encrypted means that the backup is encrypted.
	Encrypted bool
}

// Open opens the backup that [Source.Find] finds. The caller closes it.
func (s *Source) Open(ctx context.Context, env *cli.Env, location string) (*backup.Reader, error) {
	found, err := s.Find(ctx, env, location)
	if err != nil {
		return nil, err
	}
	return found.Open(ctx)
}

// Open opens the backup. The caller closes it.
func (f Found) Open(ctx context.Context) (*backup.Reader, error) {
	r, err := backup.OpenFrom(ctx, f.Location, f.Identities...)
	return r, Explain(err)
}

// Find returns the backup at a location. If the location has backups below it, Find takes the newest
// complete one and tells the user. It does not choose between the backups of different clusters.
func (s *Source) Find(ctx context.Context, env *cli.Env, location string) (Found, error) {
	if err := Check(location); err != nil {
		return Found{}, err
	}
	found := Found{Location: location}
	for _, name := range s.IdentityFiles {
		if strings.Contains(name, "AGE-SECRET-KEY-") {
			return Found{}, exit.Errorf(exit.Usage, "--identity-file takes the name of a file, not the key")
		}
		text, err := files.ReadText(name)
		if err == nil {
			err = backupstore.CheckIdentities([]string{string(text)})
		}
		if err != nil {
			return Found{}, exit.Errorf(exit.Usage, "--identity-file %s: %w", name, err)
		}
		found.Identities = append(found.Identities, string(text))
	}
	entries, itself, err := backupstore.Survey(ctx, location)
	switch {
	case err != nil:
		return Found{}, Explain(err)
	case len(entries) == 0:
		return found, nil // opening it names the cause
	case itself:
		found.Encrypted = entries[0].Encrypted
		return found, nil
	}
	newest, err := newestComplete(env, location, entries)
	found.Location, found.Encrypted = newest.Location, newest.Encrypted
	return found, err
}

func newestComplete(env *cli.Env, location string, entries []backupstore.Entry) (backupstore.Entry, error) {
	i := slices.IndexFunc(entries, func(e backupstore.Entry) bool { return e.State == backupstore.Complete })
	if i < 0 {
		return backupstore.Entry{}, fmt.Errorf("%s has no complete backup; see 'ringmaster backup list %[1]s'", location)
	}
	if choices := newestOfEachCluster(entries); len(choices) > 1 {
		return backupstore.Entry{}, exit.Errorf(exit.Usage, "%s has backups of %d clusters; name one backup. The newest of each cluster:\n%s",
			location, len(choices), strings.Join(choices, "\n"))
	}
	newest := entries[i]
	env.Say("using the newest complete backup: %s of %s", term.Printable(newest.Location), newest.Time.Format(time.RFC3339))
	for _, e := range entries[:i] {
		env.Say("skipped %s, which is %s", term.Printable(e.Name), e.State)
	}
	return newest, nil
}

// newestOfEachCluster describes the first of the entries of each cluster.
func newestOfEachCluster(entries []backupstore.Entry) []string {
	var lines []string
	seen := map[string]bool{"": true} // the cluster of an incomplete or damaged backup is unknown
	for _, e := range entries {
		if !seen[e.Cluster] {
			seen[e.Cluster] = true
			lines = append(lines, fmt.Sprintf("  %s of %s, cluster %s, %s",
				term.Printable(e.Location), e.Time.Format(time.RFC3339), term.Printable(e.Cluster), e.State))
		}
	}
	return lines
}

// Check returns a usage error if a location is malformed.
func Check(location string) error {
	if err := backupstore.Check(location); err != nil {
		return exit.With(exit.Usage, err)
	}
	return nil
}

// Explains reports whether an error is one of a store or of keys.
func Explains(err error) bool {
	_, store := errors.AsType[*s3.Error](err)
	return store || errors.Is(err, backupstore.ErrNoIdentity) || errors.Is(err, backupstore.ErrWrongIdentity)
}

// Explain adds the exit code to an error of a store or of keys, and the flag that helps. It returns
// other errors unchanged.
func Explain(err error) error {
	switch {
	case errors.Is(err, backupstore.ErrNoIdentity):
		return exit.Errorf(exit.Forbidden, "%w; pass the file with its secret key as --identity-file", err)
	case errors.Is(err, backupstore.ErrWrongIdentity):
		return exit.Errorf(exit.Forbidden, "%w; check --identity-file", err)
	}
	e, ok := errors.AsType[*s3.Error](err)
	if !ok {
		return err
	}
	switch e.Cause {
	case s3.Misconfigured:
		return exit.With(exit.Usage, err)
	case s3.Unreachable:
		return exit.With(exit.Unreachable, err)
	case s3.Denied:
		return exit.With(exit.Forbidden, err)
	}
	return exit.With(exit.Failed, err)
}

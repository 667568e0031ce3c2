package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/s3"
)

// This file has the flags with which commands open and encrypt backups, so that all of them
// accept the same locations and keys.

// BackupSource has the flags of a command that reads a backup.
type BackupSource struct {
	// IdentityFiles are the values of --identity-file.
	IdentityFiles []string
	// At is the value of --at. The other fields apply only if it is set.
	At TimeFlag
	// Cluster chooses among the backups of several clusters. Only limits the replay to a kind or an actor.
	Cluster string
	Only    actors.ActorID
	// BeforeReplay can end the command before the long part. At is resolved by then.
	BeforeReplay func(*pointintime.Archive) error
	// Erased are the actors of the result that were erased later, sorted. Find sets it.
	Erased []actors.ActorID
	// Doubt says why the result may lack changes from before At; empty if it has all. Find sets it.
	Doubt string

	// identities are the texts of IdentityFiles, which may be pipes that can be read only once.
	identities []string
	// temporary is the directory with the result of the replay, and base the backup that it started from.
	temporary, base string
}

// AddFlags adds --identity-file to a command.
func (s *BackupSource) AddFlags(c *cobra.Command) {
	c.Flags().StringSliceVar(&s.IdentityFiles, "identity-file", nil, "`file` with the secret key of an encrypted backup; repeatable")
}

// Identities returns the texts of the identity files.
func (s *BackupSource) Identities() ([]string, error) {
	err := s.readIdentities()
	return s.identities, err
}

// FoundBackup is one backup, and the keys to open it with.
type FoundBackup struct {
	Location string
	// Identities are the texts of the identity files.
	Identities []string
	// Encrypted means that the backup is encrypted.
	Encrypted bool
}

// Open opens the backup that [BackupSource.Find] finds. The caller closes it.
func (s *BackupSource) Open(ctx context.Context, env *Env, location string) (*backup.Reader, error) {
	found, err := s.Find(ctx, env, location)
	if err != nil {
		return nil, err
	}
	return found.Open(ctx)
}

// Open opens the backup. The caller closes it.
func (f FoundBackup) Open(ctx context.Context) (*backup.Reader, error) {
	r, err := backup.OpenFrom(ctx, f.Location, f.Identities...)
	return r, ExplainBackupError(err)
}

// Find returns the backup at a location. If the location has backups below it, Find takes the newest
// complete one and tells the user. It does not choose between the backups of different clusters. With --at,
// it returns a temporary backup of that time, which lasts until Close.
func (s *BackupSource) Find(ctx context.Context, env *Env, location string) (FoundBackup, error) {
	if s.At.IsSet() {
		return s.replay(ctx, env, location)
	}
	if err := cmp.Or(CheckBackupLocation(location), s.readIdentities()); err != nil {
		return FoundBackup{}, err
	}
	found := FoundBackup{Location: location, Identities: s.identities}
	entries, itself, err := backups.Survey(ctx, location)
	switch {
	case err != nil:
		return FoundBackup{}, ExplainBackupError(err)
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

func (s *BackupSource) readIdentities() error {
	for _, name := range s.IdentityFiles[len(s.identities):] {
		if strings.Contains(name, "AGE-SECRET-KEY-") {
			return exit.Errorf(exit.Usage, "--identity-file takes the name of a file, not the key")
		}
		text, err := files.ReadText(name)
		if err == nil {
			err = backups.CheckIdentities([]string{string(text)})
		}
		if err != nil {
			return exit.Errorf(exit.Usage, "--identity-file %s: %w", name, err)
		}
		s.identities = append(s.identities, string(text))
	}
	return nil
}

func newestComplete(env *Env, location string, entries []backups.Entry) (backups.Entry, error) {
	i := slices.IndexFunc(entries, func(e backups.Entry) bool { return e.State == backups.Complete })
	if i < 0 {
		return backups.Entry{}, fmt.Errorf("%s has no complete backup; see 'ringmaster backup list %[1]s'", location)
	}
	if choices := newestOfEachCluster(entries); len(choices) > 1 {
		return backups.Entry{}, exit.Errorf(exit.Usage, "%s has backups of %d clusters; name one backup. The newest of each cluster:\n%s",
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
func newestOfEachCluster(entries []backups.Entry) []string {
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

// CheckBackupLocation returns a usage error if a location is malformed.
func CheckBackupLocation(location string) error {
	if err := backups.Check(location); err != nil {
		return exit.With(exit.Usage, err)
	}
	return nil
}

// IsExplainedBackupError reports whether an error is one of a store or of keys.
func IsExplainedBackupError(err error) bool {
	_, store := errors.AsType[*s3.Error](err)
	return store || errors.Is(err, backups.ErrNoIdentity) || errors.Is(err, backups.ErrWrongIdentity)
}

// ExplainBackupError adds the exit code to an error of a store, of keys or of a time, and the flag that helps. It
// returns other errors unchanged.
func ExplainBackupError(err error) error {
	switch {
	case errors.Is(err, pointintime.ErrUnavailable):
		return exit.With(exit.NotFound, err)
	case errors.Is(err, backups.ErrNoIdentity):
		return exit.Errorf(exit.Forbidden, "%w; pass the file with its secret key as --identity-file", err)
	case errors.Is(err, backups.ErrWrongIdentity):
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

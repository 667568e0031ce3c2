package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// AddAtFlag adds --at to a command, which must then call Close.
func (s *BackupSource) AddAtFlag(c *cobra.Command) {
	c.Flags().Var(&s.At, "at", `use the state at this time, from the archive of the log: 14:04, -10m, "2030-01-31 14:04 CET" or latest`)
	DisableVariables(c.Flags(), "at")
}

// Close deletes the temporary backup of --at.
func (s *BackupSource) Close() {
	if s.temporary != "" {
		_ = os.RemoveAll(s.temporary) // what remains is encrypted, and its key ends with the process
	}
}

// Origin returns a location that the user knows, for the location of the backup that Find returned.
func (s *BackupSource) Origin(found string) string { return cmp.Or(s.base, found) }

// OpenArchive opens the backups and the archive at a location. The caller closes it.
func (s *BackupSource) OpenArchive(ctx context.Context, location string) (*pointintime.Archive, error) {
	if err := cmp.Or(CheckBackupLocation(location), s.readIdentities()); err != nil {
		return nil, err
	}
	a, err := pointintime.Open(ctx, location, s.Cluster, s.identities)
	if errors.Is(err, pointintime.ErrSeveralClusters) {
		entries, _ := backups.List(ctx, location) // only for the message
		return nil, exit.Errorf(exit.Usage, "%w; to choose a cluster, name its newest backup instead:\n%s",
			err, strings.Join(newestOfEachCluster(entries), "\n"))
	}
	return a, ExplainBackupError(err)
}

// replay writes the state at --at as a backup. That needs a second copy of the rows, but the result works wherever a
// backup does, also in other processes.
func (s *BackupSource) replay(ctx context.Context, env *Env, location string) (FoundBackup, error) {
	a, err := s.OpenArchive(ctx, location)
	if err != nil {
		return FoundBackup{}, err
	}
	defer a.Close()
	if err := s.resolve(env, a); err != nil {
		return FoundBackup{}, err
	}
	s.temporary, err = os.MkdirTemp("", "ringmaster-at-")
	if err != nil {
		return FoundBackup{}, exit.Errorf(exit.Failed, "create a temporary directory: %w; TMPDIR selects another one", err)
	}
	state, err := env.Replay(ctx, a, pointintime.Config{At: s.At.Time, Only: s.Only})
	if err != nil {
		return FoundBackup{}, err
	}
	defer state.Close()
	s.base = state.Base
	env.Say("reached %s, from the backup %s and %s",
		DescribeTime(state.Reached), term.Printable(s.base), english.Count(state.Turns, "turn"))
	s.Doubt = DoubtAbout(state, "at", s.At.Time)
	if s.Doubt == "" && s.At.Time.Sub(state.Reached) >= time.Second {
		s.Doubt = "the nodes' clocks differed; the result has only some of the changes between " + ExactTime(state.Reached) + " and --at"
	}
	if s.Doubt != "" {
		fmt.Fprintln(env.Err, "warning:", s.Doubt)
	}
	s.findErased(ctx, env, a, state)

	identity, recipient, err := backups.NewKey()
	if err != nil {
		return FoundBackup{}, err
	}
	found := FoundBackup{Location: filepath.Join(s.temporary, "backup"), Identities: []string{identity}, Encrypted: true}
	defer env.ShowElapsed("writing the result to a temporary backup")()
	return found, state.Save(ctx, found.Location, recipient)
}

// Replay replays an archive, and shows the progress. The caller closes the result.
func (env *Env) Replay(ctx context.Context, a *pointintime.Archive, cfg pointintime.Config) (*pointintime.State, error) {
	progress := env.Progress()
	defer progress.Clear()
	cfg.Loaded = func(percent int) { progress.Update(fmt.Sprintf("read %d%% of the base backup", percent)) }
	cfg.Progress = func(at time.Time) {
		progress.Update("read the archive up to " + at.Format(time.DateTime))
	}
	state, err := a.Replay(ctx, cfg)
	return state, ExplainBackupError(err)
}

// DoubtAbout says why a replay may have put changes on the wrong side of a flag's time; empty if it has not.
func DoubtAbout(state *pointintime.State, flag string, at time.Time) string {
	around, found := state.Undated(at)
	if !found {
		return ""
	}
	return fmt.Sprintf("a clock was wrong, so the archive cannot tell which changes from %s to %s came before --%s",
		ExactTime(around.From), ExactTime(around.To), flag)
}

// resolve finds the time of --at, and shows it.
func (s *BackupSource) resolve(env *Env, a *pointintime.Archive) error {
	if s.At.Latest {
		s.At.Time = a.Latest().Local()
		if shown := s.At.Time.Truncate(time.Millisecond); !shown.Before(a.Earliest()) {
			s.At.Time = shown
		}
		if problem := a.Problem(); problem != "" {
			env.Say("warning: %s", term.Printable(problem))
		}
	}
	s.At.Explain(env, "at")
	if s.At.Time.After(time.Now()) && s.At.Time.After(a.Latest()) {
		return exit.Errorf(exit.Usage, "--at is in the future; check its date and its zone. These times can be recovered:%s",
			a.PeriodsAround(s.At.Time))
	}
	if s.BeforeReplay == nil {
		return nil
	}
	return s.BeforeReplay(a)
}

// erasedShown limits the actors in the warning about later erasures.
const erasedShown = 3

// findErased sets Erased, and warns. A failure must not prevent the recovery.
func (s *BackupSource) findErased(ctx context.Context, env *Env, a *pointintime.Archive, state *pointintime.State) {
	erased := map[actors.ActorID]bool{}
	err := a.Erasures(ctx, state.Reached, func(t pointintime.Turn) error {
		id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
		has, err := state.Has(id)
		if has {
			erased[id] = true
		}
		return err
	})
	if err != nil && ctx.Err() == nil {
		env.Say("warning: some later erasures may be unknown: %v", err)
	}
	s.Erased = slices.SortedFunc(maps.Keys(erased), rows.CompareActors)
	var names []string
	for _, id := range s.Erased {
		names = append(names, term.Printable(id.String()))
	}
	if len(names) > 0 {
		env.Say("warning: the data of that time includes %s erased later: %s",
			term.Quantity(len(names), "actor"), english.List(names, erasedShown))
	}
}

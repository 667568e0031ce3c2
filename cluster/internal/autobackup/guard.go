package autobackup

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// storeLookInterval replaces checkInterval for the tokens in a store, which charges for each request.
	storeLookInterval = 4 * time.Second
	// candidateLooks is how many of the owner's looks a candidate waits for an answer.
	candidateLooks = 3
)

// errUnchanged ends a step that another ring owner, or a new schedule, has overtaken.
var errUnchanged = errors.New("the ownership of the location is unchanged")

// guard carries out backups.Ownership for a writer. It has its own goroutine, so that it also answers during a backup.
type guard struct {
	w *writer
	// files is not the writer's: on a mount that hangs, the frequent looks would take all its slots.
	files *files
	// changed signals a newer state.
	changed chan struct{}
	// started is set once the role in the state is this guard's. An earlier one may have been copied with the disks.
	started atomic.Bool
	// failure is the result of the last use of the location; nil before the first.
	failure atomic.Pointer[error]

	// shown is the token that the location has had since shownAt. Only run uses them.
	shown   backups.Token
	shownAt time.Time
}

// role returns what the writer may do in the location of a state.
func (g *guard) role(s *backups.ScheduleState) backups.Role {
	table := g.w.cfg.Engine.Table()
	switch {
	case !feature.BackupOwners.InUse(table):
		return backups.Owner
	case s.Role() == backups.Owner && (!g.started.Load() || table.GetRecovered() > s.Ownership.Recovered):
		return backups.Candidate
	}
	return s.Role()
}

// blocked returns why a candidate cannot become the owner, or nil.
func (g *guard) blocked(s *backups.ScheduleState) error {
	if err := g.failure.Load(); err != nil && g.role(s) == backups.Candidate {
		return *err
	}
	return nil
}

func lookInterval(location string) time.Duration {
	if backups.IsRemote(location) {
		return storeLookInterval
	}
	return checkInterval
}

func (g *guard) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-g.changed:
		}
		s := g.w.state()
		if s == nil || s.Schedule == nil || s.Role() == backups.Displaced {
			continue
		}
		if feature.BackupOwners.InUse(g.w.cfg.Engine.Table()) {
			if err := g.step(ctx, s); err != nil {
				g.w.cfg.Logger.Debug("cannot check who uses the backup location; retrying", "error", err)
			}
		}
		timer.Reset(lookInterval(s.Schedule.Location))
	}
}

// step looks at the location, commits what follows from that, and writes the cluster's token.
func (g *guard) step(ctx context.Context, s *backups.ScheduleState) error {
	seen, err := g.look(ctx, s)
	if err != nil {
		return err
	}
	before := s.Ownership
	if s.Observe(seen) { // s is a copy, which saves a read of the state while nothing happens
		err := g.w.update(ctx, func(s *backups.ScheduleState) error {
			if !s.Observe(seen) {
				return errUnchanged
			}
			return nil
		})
		if err != nil {
			return err
		}
		g.started.Store(true)
		sched.Notify(g.w.changed)
	}
	after := g.w.state().Ownership
	g.logChange(&before, &after)
	if after.Location != seen.Location || after.Role != after.Token.Role {
		return nil
	}
	return g.show(ctx, seen, after.Token)
}

func (g *guard) look(ctx context.Context, s *backups.ScheduleState) (*backups.Sighting, error) {
	table := g.w.cfg.Engine.Table()
	location := s.Schedule.Location
	seen := &backups.Sighting{
		Location: location, First: !g.started.Load(), Recovered: table.GetRecovered(), Nonce: rand.Uint64(), Time: time.Now().UTC(),
	}
	seen.Self = g.w.cfg.Self.GetPeerAddress()
	seen.Copied = g.w.cfg.Copied
	for _, m := range table.GetMembers() {
		seen.Addresses = append(seen.Addresses, m.GetPeerAddress())
	}
	if archived := g.w.archived.Load(); archived.GetDiverged() {
		seen.Diverged = archived.GetProgress().GetEpoch()
	}
	wait := candidateLooks * lookInterval(location)
	if s.Ownership.Contested {
		wait *= 2
	}
	if time.Since(g.shownAt) >= wait {
		seen.Unanswered = g.shown
	}
	return seen, g.use(ctx, location, func(ctx context.Context, folder *backups.Folder) (err error) {
		seen.Tokens, err = folder.Tokens(ctx, table.GetClusterId())
		if err == nil && s.Ownership.Abandoning {
			seen.Chains, err = chainsOf(ctx, location, table.GetClusterId())
		}
		return err
	})
}

// chainsOf returns the epochs of a cluster's chains in a location.
func chainsOf(ctx context.Context, location, cluster string) (epochs []uint64, err error) {
	folder, err := archive.Open(location)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	chains, err := archive.Chains(ctx, folder)
	for _, c := range chains {
		if c.Cluster == cluster {
			epochs = append(epochs, c.Epoch)
		}
	}
	return epochs, err
}

// show writes the cluster's token if the location lacks it. An owner's token replaces all that were seen.
func (g *guard) show(ctx context.Context, seen *backups.Sighting, token backups.Token) error {
	if !slices.Contains(seen.Tokens, token) {
		cluster := g.w.cfg.Engine.Table().GetClusterId()
		err := g.use(ctx, seen.Location, func(ctx context.Context, folder *backups.Folder) error {
			if err := folder.PutToken(ctx, cluster, token); err != nil || token.Role != backups.Owner {
				return err
			}
			for _, old := range seen.Tokens {
				_ = folder.RemoveToken(ctx, cluster, old) // the state knows it, so it does no harm
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if g.shown != token {
		g.shown = token
		g.shownAt = time.Now()
	}
	return nil
}

// use runs a function on a location, for a limited time.
func (g *guard) use(ctx context.Context, location string, do func(context.Context, *backups.Folder) error) error {
	ctx, cancel := withDeadline(ctx, location, probeTimeout)
	defer cancel()
	_, err := detach(ctx, g.files, func() (any, error) {
		folder, err := backups.OpenFolder(location)
		if err != nil {
			return nil, err
		}
		defer folder.Close()
		return nil, do(ctx, folder)
	})
	g.failure.Store(&err)
	if err != nil {
		g.shown = backups.Token{} // an owner may not have reached the location either
	}
	return err
}

func (g *guard) logChange(before, after *backups.Ownership) {
	switch logger := g.w.cfg.Logger; {
	case after.Role == backups.Displaced:
		logger.Error("another copy of this cluster uses the backup location; stopping backups and the archive", "location", after.Location)
	case after.Abandoning && !before.Abandoning:
		logger.Warn("the backup location has a history that this cluster has left; its backups stay, and no longer expire",
			"location", after.Location)
	}
}

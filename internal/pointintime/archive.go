package pointintime

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// ErrUnavailable marks a time that the backups and the archive do not cover.
var ErrUnavailable = errors.New("cannot recover")

// ErrSeveralClusters means that a location has the backups of several clusters, and none was chosen.
var ErrSeveralClusters = errors.New("it has backups of several clusters")

// Archive is the backups and the segments of one cluster at a location.
type Archive struct {
	location, cluster string
	identities        []string
	folder            *backups.Folder
	chains            []archive.Summary
	// bases are the complete backups, the newest first.
	bases []base
	// damaged is the newest damaged backup, if any.
	damaged backups.Entry
	// waitingBytes is a field for tests.
	waitingBytes int
}

// base is a backup, with the time up to which the archive continues it.
type base struct {
	backups.Entry
	until time.Time
}

// Open lists the backups and the chains at a location. cluster may be empty if all backups are of one cluster. If
// the location is a backup itself, Open uses the location above it, with that backup and the older ones of its cluster.
// The caller closes the result.
func Open(ctx context.Context, location, cluster string, identities []string) (*Archive, error) {
	entries, itself, err := backups.Survey(ctx, location)
	if err == nil && itself {
		named := entries[0]
		location = parent(named.Location)
		cluster = named.Cluster
		entries, err = backups.List(ctx, location)
		entries = slices.DeleteFunc(entries, func(e backups.Entry) bool { return e.Time.After(named.Time) })
	}
	if err != nil {
		return nil, err
	}
	var damaged backups.Entry
	if i := slices.IndexFunc(entries, func(e backups.Entry) bool { return e.State == backups.Damaged }); i >= 0 {
		damaged = entries[i]
	}
	entries = slices.DeleteFunc(entries, func(e backups.Entry) bool {
		return e.State != backups.Complete || (cluster != "" && e.Cluster != cluster)
	})
	switch {
	case len(entries) == 0 && cluster != "":
		return nil, fmt.Errorf("%w: %s has no complete backup of the cluster %s", ErrUnavailable, location, cluster)
	case len(entries) == 0:
		return nil, fmt.Errorf("%w: %s has no complete backup; see 'ringmaster backup list %[2]s'", ErrUnavailable, location)
	case slices.ContainsFunc(entries, func(e backups.Entry) bool { return e.Cluster != entries[0].Cluster }):
		return nil, fmt.Errorf("%s: %w", location, ErrSeveralClusters)
	}
	a := &Archive{location: location, cluster: entries[0].Cluster, identities: identities, damaged: damaged, waitingBytes: waitingBytes}
	a.folder, err = archive.Open(location)
	if err != nil {
		return nil, err
	}
	a.chains, err = archive.List(ctx, a.folder)
	if err != nil {
		a.Close()
		return nil, err
	}
	a.chains = slices.DeleteFunc(a.chains, func(c archive.Summary) bool { return c.Cluster != a.cluster })
	for _, e := range entries {
		a.bases = append(a.bases, base{e, a.reach(e)})
	}
	a.dropFutureBases()
	return a, nil
}

func parent(location string) string {
	if backups.IsRemote(location) {
		return location[:strings.LastIndexByte(location, '/')]
	}
	return filepath.Join(location, "..")
}

// reach returns the time up to which the archive continues a backup.
func (a *Archive) reach(e backups.Entry) time.Time {
	for _, chain := range a.chains {
		if until := chain.Reach(e); until.After(e.Time) {
			return until
		}
	}
	return e.Time
}

// Close closes the connections to the store.
func (a *Archive) Close() { a.folder.Close() }

// ClusterID returns the cluster whose backups are used.
func (a *Archive) ClusterID() string { return a.cluster }

// Latest returns the recovery point.
func (a *Archive) Latest() time.Time { return a.periods()[0].To }

// NewestBackup returns the time of the newest complete backup.
func (a *Archive) NewestBackup() time.Time { return a.bases[0].Time }

// Problem names a damaged backup or segment among the newest, without which Latest may be earlier; empty if there is none.
func (a *Archive) Problem() string {
	if a.damaged.Time.After(a.Latest()) {
		return "skipped the newer backup " + a.damaged.Name + ": " + a.damaged.Problem
	}
	for _, c := range a.chains {
		if c.Epoch == a.bases[0].Chain {
			return c.Problem
		}
	}
	return ""
}

// Earliest returns the oldest time from which the archive is complete up to Latest.
func (a *Archive) Earliest() time.Time { return a.periods()[0].From }

// periods returns the times that can be recovered, the newest first. Each backup without a chain is a period of its own.
func (a *Archive) periods() (all []archive.Period) {
	for _, b := range a.bases {
		all = append(all, archive.Period{From: b.Time, To: b.until})
	}
	all = archive.Join(all)
	slices.Reverse(all)
	return all
}

// openBase opens the newest backup that is not after from, and that the archive continues up to to.
func (a *Archive) openBase(ctx context.Context, from, to time.Time) (*backup.Reader, error) {
	for _, b := range a.bases {
		if !b.Time.After(from) && !b.until.Before(to) {
			return backup.OpenFrom(ctx, b.Location, a.identities...)
		}
	}
	periods := a.periods()
	at, why := to, "the archive has a gap there"
	switch {
	case len(a.chains) == 0:
		return nil, fmt.Errorf("%w to %s: %s has backups, but no archive of the log; "+
			"'ringmaster backup schedule set --log-every' starts one", ErrUnavailable, exact(to, to), a.location)
	case to.After(periods[0].To):
		why = "the archive ends before it"
	case from.Before(periods[len(periods)-1].From):
		at, why = from, "it is before the oldest backup"
	case !from.Equal(to):
		why = "the archive has a gap after " + exact(from, to)
	}
	return nil, fmt.Errorf("%w to %s: %s. These times can be recovered:%s", ErrUnavailable, exact(at, at), why, a.PeriodsAround(at))
}

// periodsShown limits the periods in an error.
const periodsShown = 6

// PeriodsAround lists the recoverable periods near a time, for an error. Each is on a new line.
func (a *Archive) PeriodsAround(at time.Time) string {
	periods := a.periods()
	older := slices.IndexFunc(periods, func(p archive.Period) bool { return p.From.Before(at) })
	if older < 0 {
		older = len(periods)
	}
	first := max(0, min(older-periodsShown/2, len(periods)-periodsShown))
	var text strings.Builder
	for _, p := range slices.Backward(periods[first:min(first+periodsShown, len(periods))]) {
		// Whole seconds are easier to read, but must be within the period.
		from := p.From.Add(time.Second - 1).Truncate(time.Second)
		to := p.To.Truncate(time.Second)
		if from.Before(to) {
			fmt.Fprintf(&text, "\n  %s to %s", exact(from, at), exact(to, at))
		} else {
			fmt.Fprintf(&text, "\n  %s", exact(p.To, at))
		}
	}
	return text.String()
}

// exact writes a time as --at takes it, in the zone of the time that the user asked for.
func exact(t, asked time.Time) string { return t.In(asked.Location()).Format(time.RFC3339Nano) }

package autobackup

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/machine"
)

const (
	// probeTimeout limits the check of a location.
	probeTimeout = 15 * time.Second
	// sweepTimeout limits listing a location and deleting its garbage. The next sweep continues.
	sweepTimeout = 2 * time.Minute
	// detachedMax limits the goroutines that use locations. One on a mount that hangs never ends.
	detachedMax = 16
)

// files uses locations as this node sees them. Its methods return when their context ends, even if
// a system call does not.
type files struct {
	node  string
	space func() storage.Space
	// slots is a semaphore that limits the goroutines of detach.
	slots chan struct{}
}

func newFiles(node string, space func() storage.Space) *files {
	return &files{node: node, space: space, slots: make(chan struct{}, detachedMax)}
}

// detach runs a function on a goroutine of its own, and waits for it until the context ends.
func detach[T any](ctx context.Context, f *files, do func() (T, error)) (T, error) {
	type outcome struct {
		value T
		err   error
	}
	var none T
	select {
	case f.slots <- struct{}{}:
	default:
		return none, fmt.Errorf("%d earlier operations on the location have not returned; check its mount on %s", detachedMax, f.node)
	}
	done := make(chan outcome, 1)
	go func() {
		value, err := do()
		<-f.slots
		done <- outcome{value, err}
	}()
	select {
	case o := <-done:
		if o.err == nil || ctx.Err() == nil {
			return o.value, o.err
		}
	case <-ctx.Done():
	}
	return none, context.Cause(ctx)
}

// withDeadline limits the time that a location may take to answer.
func withDeadline(ctx context.Context, location string, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("%s did not answer within %v", location, limit))
}

// probe returns an error unless the node can write backups to a location. It returns the clusters with backups there.
func (f *files) probe(ctx context.Context, location string) (clusters []string, err error) {
	ctx, cancel := withDeadline(ctx, location, probeTimeout)
	defer cancel()
	entries, err := detach(ctx, f, func() ([]backups.Entry, error) { return tryLocation(ctx, location) })
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.Cluster != "" && !slices.Contains(clusters, e.Cluster) {
			clusters = append(clusters, e.Cluster)
		}
	}
	return clusters, f.checkSpace(ctx, location)
}

// probeName matches the random name that backups.Probe uses. A quote follows it in the command
// that deletes a leftover.
var probeName = regexp.MustCompile(`probe-[0-9]+(\.partial-[0-9]+)?'?`)

// tryLocation lists a location, and writes, reads and deletes a file there.
func tryLocation(ctx context.Context, location string) ([]backups.Entry, error) {
	entries, itself, err := backups.Survey(ctx, location)
	if err == nil && itself && entries[0].State != backups.Incomplete {
		return nil, errors.New("it is a backup itself; name the directory or prefix above it")
	}
	if err == nil {
		err = backups.Probe(ctx, location)
	}
	if err != nil { // without the random name, nodes with the same problem are reported together
		return nil, errors.New(probeName.ReplaceAllStringFunc(err.Error(), func(name string) string {
			if strings.HasSuffix(name, "'") {
				return name
			}
			return "probe"
		}))
	}
	return entries, nil
}

// checkSpace returns an error if backups would take the last room on the disk with the node's data.
func (f *files) checkSpace(ctx context.Context, location string) error {
	data := f.space()
	if !data.Low || backups.IsRemote(location) {
		return nil
	}
	// Equal sizes identify the file system, also across bind mounts and volumes of containers.
	disk, err := detach(ctx, f, func() (machine.FileSystem, error) { return machine.FileSystemOf(location) })
	if err != nil || disk.Size != data.Total {
		return nil
	}
	return fmt.Errorf("%s is on the disk with the data of %s, which is low on space; free space, or back up elsewhere", location, f.node)
}

// sweepReport is what one node found in the locations of a state.
type sweepReport struct {
	// Listed means that Found is complete. It has the backups in the schedule's location by name,
	// with their problem or "".
	Listed bool              `json:"listed"`
	Found  map[string]string `json:"found"`
	// Deleted is the garbage that is gone from where its writer put it.
	Deleted []backups.Place `json:"deleted"`
	Error   string          `json:"error"`
}

// sweep deletes the garbage of a state, and lists the schedule's location.
func (f *files) sweep(ctx context.Context, s *backups.ScheduleState) *sweepReport {
	// The goroutine gets a moment to report how far it came.
	ctx, cancel := context.WithTimeoutCause(ctx, sweepTimeout+time.Second, errors.New("the location does not answer"))
	defer cancel()
	r, err := detach(ctx, f, func() (*sweepReport, error) {
		ctx, cancel := context.WithTimeout(ctx, sweepTimeout)
		defer cancel()
		return f.sweepNow(ctx, s), nil
	})
	if err != nil {
		return &sweepReport{Error: err.Error()}
	}
	return r
}

func (f *files) sweepNow(ctx context.Context, s *backups.ScheduleState) *sweepReport {
	r := &sweepReport{Found: map[string]string{}}
	garbage := map[string][]backups.Place{}
	for _, g := range s.Garbage {
		garbage[g.Location] = append(garbage[g.Location], g.Place)
	}
	if s.Schedule != nil {
		current := s.Schedule.Location
		entries, err := backups.List(ctx, current)
		if err == nil {
			r.noteFound(entries)
			err = f.deleteAll(ctx, garbage[current], entries, r)
		}
		if err != nil {
			r.Error = err.Error()
		}
		delete(garbage, current)
	}
	// A former location may be gone permanently, so it gets only one attempt.
	for location, places := range garbage {
		if entries, err := backups.List(ctx, location); err == nil {
			_ = f.deleteAll(ctx, places, entries, &sweepReport{})
		}
		for _, p := range places {
			if f.reaches(p) {
				r.Deleted = append(r.Deleted, p)
			}
		}
	}
	return r
}

func (r *sweepReport) noteFound(entries []backups.Entry) {
	r.Listed = true
	for _, e := range entries {
		switch e.State {
		case backups.Complete, backups.Partial:
			r.Found[e.Name] = ""
		default:
			r.Found[e.Name] = strings.TrimSuffix(fmt.Sprintf("it is %s: %s", e.State, e.Problem), ": ")
		}
	}
}

// deleteAll deletes garbage in one location, which has the given entries. It returns the first
// error, and goes on after it: a store may protect single backups.
func (f *files) deleteAll(ctx context.Context, garbage []backups.Place, entries []backups.Entry, r *sweepReport) (first error) {
	for _, p := range garbage {
		seen := slices.ContainsFunc(entries, func(e backups.Entry) bool {
			return e.Name == p.Name || strings.HasPrefix(e.Name, p.Name+".partial-")
		})
		switch err := backups.Delete(ctx, backups.Join(p.Location, p.Name)); {
		case err == nil && (seen || f.reaches(p)):
			r.Deleted = append(r.Deleted, p)
		case err != nil && first == nil:
			first = fmt.Errorf("delete %s: %w", p.Name, err)
		}
	}
	return first
}

// reaches reports whether this node surely sees the files of a place, if there are any.
func (f *files) reaches(p backups.Place) bool {
	return p.Node == f.node || backups.IsRemote(p.Location)
}

package backups

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/s3"
)

// Condition says whether a backup can be restored.
type Condition string

const (
	// Complete means that all files exist and have their sizes. Their content was not read.
	Complete Condition = "complete"
	// Partial is like Complete, but the backup lacks partitions that its cluster had lost.
	Partial Condition = "partial"
	// Incomplete means that the backup is being written or deleted, or that this was interrupted.
	Incomplete Condition = "incomplete"
	// Damaged means that the files do not match the manifest, or cannot be read.
	Damaged Condition = "damaged"
)

// Entry describes a backup.
type Entry struct {
	Name     string    `json:"name"`
	Location string    `json:"location"`
	State    Condition `json:"state"`
	// ID and Cluster are empty if the backup is incomplete or damaged.
	ID      string `json:"id,omitempty"`
	Cluster string `json:"cluster_id,omitempty"`
	// Time is when the snapshot was taken. For an incomplete or damaged backup, it is the time of the last write.
	Time time.Time `json:"time"`
	// Bytes is the stored size, without pending uploads.
	Bytes     uint64 `json:"bytes"`
	Encrypted bool   `json:"encrypted"`
	// Chain is the epoch of the archive's chain that continues the backup; 0: none does.
	Chain uint64 `json:"chain,omitempty"`
	// Problem says how the backup is damaged.
	Problem string `json:"problem,omitempty"`
}

// List returns the backups directly below a location, the newest first. If the location is a backup
// itself, List returns that backup. A location that does not exist has no backups. List needs no identity.
func List(ctx context.Context, location string) ([]Entry, error) {
	entries, _, err := Survey(ctx, location)
	return entries, err
}

// Survey is like List, and also reports whether the location is a backup itself.
func Survey(ctx context.Context, location string) (entries []Entry, itself bool, err error) {
	p, bucket, done, err := connect(location)
	if err != nil {
		return nil, false, err
	}
	defer done()
	self, err := describe(ctx, p, bucket, time.Time{})
	if s3.HasCause(err, s3.Cold) {
		self = unreadable(p, self, err)
	} else if err != nil {
		return nil, false, err
	}
	if self != nil {
		return []Entry{*self}, true, nil
	}
	var children map[string]time.Time
	if p.remote() {
		children, err = childrenInStore(ctx, p, bucket)
	} else {
		children, err = childrenOnDisk(p.path)
	}
	if err != nil {
		return nil, false, err
	}
	if len(children) == 0 && p.key != "" {
		// An interrupted backup may have nothing but its claim.
		claims, err := claimsOf(ctx, p, bucket)
		if s3.HasCause(err, s3.Denied) {
			return nil, false, nil // the claim would be beside the prefix, to which the credentials may be limited
		}
		if err != nil || len(claims) == 0 {
			return nil, false, err
		}
		return []Entry{{Name: p.name(), Location: p.String(), State: Incomplete, Time: claims[0].Modified.UTC()}}, true, nil
	}
	entries, err = describeAll(ctx, p, bucket, children)
	return entries, false, err
}

func describeAll(ctx context.Context, p place, bucket *s3.Bucket, children map[string]time.Time) ([]Entry, error) {
	found := make([]*Entry, len(children))
	refusals := make([]error, len(children))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelRequests)
	if !p.remote() {
		group.SetLimit(1) // a scan opens up to thousands of files
	}
	for i, name := range slices.Collect(maps.Keys(children)) {
		group.Go(func() (err error) {
			found[i], err = describe(ctx, p.child(name), bucket, children[name])
			if concernsOneBackup(err) {
				found[i] = unreadable(p.child(name), found[i], err)
				refusals[i] = err
				return nil
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	var entries []Entry
	for _, e := range found {
		if e != nil {
			entries = append(entries, *e)
		}
	}
	anyRead := slices.ContainsFunc(entries, func(e Entry) bool { return e.ID != "" })
	if i := slices.IndexFunc(refusals, func(err error) bool { return s3.HasCause(err, s3.Denied) }); i >= 0 && !anyRead {
		return nil, refusals[i] // the credentials are the problem
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Or(b.Time.Compare(a.Time), strings.Compare(b.Name, a.Name)) })
	return entries, nil
}

// concernsOneBackup reports whether a failed read leaves the other backups of a location usable. An outage does not: a
// list without the backups that it hides would make an older one the newest.
func concernsOneBackup(err error) bool {
	return errors.Is(err, fs.ErrPermission) || machine.Is(err, syscall.EIO) || machine.Is(err, syscall.EAGAIN) ||
		s3.HasCause(err, s3.Cold) || s3.HasCause(err, s3.Denied) || s3.HasCause(err, s3.Rejected)
}

// unreadable completes the entry of a backup that cannot be read. e may be nil.
func unreadable(p place, e *Entry, why error) *Entry {
	if e == nil {
		e = &Entry{Name: p.name(), Location: p.String()}
		if info, err := os.Stat(p.path); err == nil {
			e.Time = info.ModTime().UTC()
		}
	}
	e.Problem = why.Error()
	e.State = Damaged
	return e
}

// describe returns nil if the place has no backup. begun is the time of its newest claim or upload. If only the
// manifest cannot be read, describe returns an entry with the error.
func describe(ctx context.Context, p place, bucket *s3.Bucket, begun time.Time) (*Entry, error) {
	s, err := scan(ctx, p, bucket)
	if errors.Is(err, fs.ErrNotExist) {
		s, err = &stored{}, nil
	}
	if err != nil {
		return nil, err
	}
	defer s.close()
	unfinished := p.unfinished() && !s.modified.IsZero()
	if !s.isBackup() && !unfinished && (begun.IsZero() || s.foreign != nil) {
		return nil, ctx.Err()
	}
	s.touch(begun)
	e := &Entry{Name: p.name(), Location: p.String(), State: Incomplete, Time: s.modified.UTC(), Encrypted: s.encrypted()}
	for _, f := range s.files {
		e.Bytes += uint64(f.size)
	}
	if unfinished || !s.has(s.lastName()) {
		return e, nil
	}
	sum, err := s.summary()
	if s3.HasCause(err, s3.Gone) {
		return e, nil // it is being deleted
	} else if ReadFailure(err) != nil {
		return e, err
	}
	if err := cmp.Or(s.foreign, err); err != nil {
		e.Problem = err.Error()
		e.State = Damaged
		return e, nil
	}
	e.State = Complete
	e.ID = sum.ID
	e.Cluster = sum.Cluster
	e.Time = sum.Time
	e.Chain = sum.Chain
	if len(sum.Lost)+sum.Skipped > 0 {
		e.State = Partial
	}
	return e, nil
}

// childrenOnDisk returns the names that may be backups.
func childrenOnDisk(path string) (map[string]time.Time, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return nil, ignoreMissing(err)
	}
	entries, err := os.ReadDir(path)
	children := map[string]time.Time{}
	for _, e := range entries {
		// A link, such as "latest", would count its backup twice.
		if (e.IsDir() && e.Name() != "lost+found") || (e.Type().IsRegular() && strings.HasSuffix(e.Name(), tarSuffix)) {
			children[e.Name()] = time.Time{}
		}
	}
	return children, err
}

// childrenInStore returns the names that may be backups, each with the time of its newest claim or
// upload.
func childrenInStore(ctx context.Context, p place, bucket *s3.Bucket) (map[string]time.Time, error) {
	objects, folders, err := bucket.List(ctx, p.prefix())
	if err != nil {
		return nil, err
	}
	pending, err := bucket.ListPending(ctx, p.prefix())
	if err != nil {
		return nil, err
	}
	children := map[string]time.Time{}
	add := func(key string, at time.Time) {
		name, below := strings.CutPrefix(key, p.prefix())
		if below && name != "" && Check(p.child(name).String()) == nil && !at.Before(children[name]) {
			children[name] = at
		}
	}
	for _, folder := range folders {
		add(folder, time.Time{})
	}
	for _, o := range objects {
		if key := claimed(o); key != "" {
			add(key, o.Modified)
		} else if strings.HasSuffix(o.Key, tarSuffix) {
			add(o.Key, time.Time{})
		}
	}
	for _, upload := range pending {
		if name, file, _ := strings.Cut(strings.TrimPrefix(upload.Key, p.prefix()), "/"); isFileName(file) {
			add(p.prefix()+name, upload.Begun)
		}
	}
	return children, nil
}

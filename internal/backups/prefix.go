package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/s3"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Limits for deleting the files of a failed backup. What remains is listed as incomplete.
const (
	abortTimeout = 15 * time.Second
	// abortTimeoutUnreachable applies if the store has just failed to answer.
	abortTimeoutUnreachable = 2 * time.Second
)

// prefix is a target that writes the files under their final keys in a store.
//
// A store cannot rename, so the writer claims the name instead: it creates the object
// NAME.partial-RANDOM, and continues only if it then lists no other claim and no file. Of two
// writers, at least the later one sees the other. This needs no conditional writes, which some
// stores ignore.
//
// [Delete] removes the claims before the files, and the writer looks for its claim before it
// completes a file. So a writer that was given up for dead stops.
type prefix struct {
	ctx    context.Context
	place  place
	bucket *s3.Bucket
	// claim is the key of the claim.
	claim string
	// ended is set once the backup is complete or aborted.
	ended       bool
	unreachable atomic.Bool
}

// claim reserves the name of a backup. location is as the user wrote it.
func claim(ctx context.Context, p place, location string) (*prefix, error) {
	switch {
	case p.key == "" || strings.HasSuffix(location, "/"):
		return nil, fmt.Errorf("the backup needs a name, as in %s", p.child("monday"))
	case strings.HasSuffix(p.key, tarSuffix):
		return nil, fmt.Errorf("a backup in a store is not a tar file; write %s", strings.TrimSuffix(p.String(), tarSuffix))
	}
	bucket, err := s3.Open(p.bucket)
	if err != nil {
		return nil, err
	}
	t := &prefix{ctx: ctx, place: p, bucket: bucket, claim: fmt.Sprint(p.key, partialInfix, rand.Uint64())}
	if err := t.checkFree(); err != nil {
		bucket.Close()
		return nil, err
	}
	if err := t.take(); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeoutUnreachable)
		defer cancel()
		_ = bucket.Remove(ctx, t.claim) // otherwise, it is listed as an incomplete backup
		bucket.Close()
		return nil, err
	}
	return t, nil
}

func (t *prefix) take() error {
	if err := t.bucket.Put(t.ctx, t.claim, nil); err != nil {
		return err
	}
	for waits := 0; ; waits++ {
		claims, err := claimsOf(t.ctx, t.place, t.bucket)
		switch {
		case err != nil:
			return err
		case len(claims) == 1 && claims[0].Key == t.claim:
			return t.checkFree() // another writer may have finished meanwhile
		case len(claims) == 0 || claims[0].Key != t.claim || waits == 5:
			return t.busy()
		}
		// If writers begin together, the one with the first key waits for the others to give up.
		if err := sched.Sleep(t.ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func (t *prefix) busy() error {
	return fmt.Errorf("%s is being written, or was interrupted; choose another name, or run 'ringmaster backup delete %[1]s'", t.place)
}

func (t *prefix) checkFree() error {
	s, err := scan(t.ctx, t.place, t.bucket)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case s.isBackup() && !s.has(s.lastName()):
		return t.busy()
	}
	return fmt.Errorf("%s already exists; choose another name", t.place)
}

// claimsOf returns the claims on the name of a backup, sorted by key.
func claimsOf(ctx context.Context, p place, bucket *s3.Bucket) ([]s3.Object, error) {
	objects, _, err := bucket.List(ctx, p.key+partialInfix)
	slices.SortStableFunc(objects, func(a, b s3.Object) int { return strings.Compare(a.Key, b.Key) })
	return slices.DeleteFunc(objects, func(o s3.Object) bool { return claimed(o) != p.key }), err
}

// claimed returns the key that an object claims; none if it is no claim.
func claimed(o s3.Object) string {
	if match := temporary.FindStringSubmatch(o.Key); match != nil && o.Size == 0 {
		return match[1]
	}
	return ""
}

var errDeleted = errors.New("the backup was deleted while it was being written")

// checkClaim fails if the writer has lost its claim.
func (t *prefix) checkClaim(ctx context.Context) error {
	claims, err := claimsOf(ctx, t.place, t.bucket)
	if err == nil && !slices.ContainsFunc(claims, func(o s3.Object) bool { return o.Key == t.claim }) {
		return errDeleted
	}
	return err
}

// object is a file in a store.
type object struct {
	upload *s3.Upload
	target *prefix
}

func (t *prefix) create(name string) (fileWriter, error) {
	return &object{t.bucket.Upload(t.ctx, t.place.prefix()+name), t}, nil
}

// note sees every error, and returns it.
func (t *prefix) note(err error) error {
	if e, ok := errors.AsType[*s3.Error](err); ok && e.Cause == s3.Unreachable {
		t.unreachable.Store(true)
	}
	return err
}

func (o *object) Write(p []byte) (int, error) {
	n, err := o.upload.Write(p)
	return n, o.target.note(err)
}

func (o *object) commit() error {
	if err := o.target.checkClaim(o.target.ctx); err != nil {
		return o.target.note(err)
	}
	return o.target.note(o.upload.Complete())
}

func (*object) discard() {}

func (t *prefix) written() (*stored, error) { return scan(t.ctx, t.place, t.bucket) }

func (t *prefix) publish(names []string, _ time.Time) error {
	s, err := t.written()
	if err != nil {
		return t.note(err)
	}
	if slices.ContainsFunc(names, func(name string) bool { return !s.has(name) }) {
		return errDeleted
	}
	t.ended = true
	defer t.bucket.Close()
	// The backup is complete even if the uploads of failed attempts or the claim remain, as with
	// credentials that may not delete.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.ctx), abortTimeout)
	defer cancel()
	_ = abortUploads(ctx, t.place, t.bucket)
	_ = t.bucket.Remove(ctx, t.claim)
	return nil
}

func (t *prefix) abort() error {
	if t.ended {
		return nil
	}
	t.ended = true
	defer t.bucket.Close()
	timeout := abortTimeout
	if t.unreachable.Load() {
		timeout = abortTimeoutUnreachable
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.ctx), timeout)
	defer cancel()
	err := t.checkClaim(ctx)
	if errors.Is(err, errDeleted) {
		return nil // the files may be those of another writer
	}
	if err == nil {
		err = deleteObjects(ctx, t.place, t.bucket)
	}
	if err == nil {
		err = t.bucket.Remove(ctx, t.claim)
	}
	if err != nil {
		remains := fmt.Errorf("an incomplete backup remains; delete it with 'ringmaster backup delete %s'", t.place)
		if t.unreachable.Load() {
			return remains // the caller has the cause
		}
		return fmt.Errorf("%s\n%w", err.Error(), remains) // err must not pass for the cause of the failure
	}
	return nil
}

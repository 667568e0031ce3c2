package admin

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// BackupViews are the open views of running backups. A view makes the store keep
// overwritten data, so an unread view is closed after a while. BackupViews is safe for
// concurrent use.
type BackupViews struct {
	idle time.Duration
	mu   sync.Mutex
	open map[viewName]*openView
	// ended means that the server is closing and accepts no more views.
	ended bool
}

type viewName struct {
	id        string
	partition uint64
}

// openView is the view of one partition for one backup attempt.
type openView struct {
	name  viewName
	timer *time.Timer
	// kind is set if the view is for the export of a kind.
	kind string

	mu   sync.Mutex
	view apitypes.BackupView // nil once it is closed
	// taken means that a request reads the view; no other can.
	taken bool
}

// NewBackupViews returns views that are closed when their backup reads nothing for idle.
func NewBackupViews(idle time.Duration) *BackupViews {
	return &BackupViews{idle: idle, open: map[viewName]*openView{}}
}

// put adds a view. It returns false if the attempt has one for the partition already.
func (b *BackupViews) put(id string, partition uint64, v apitypes.BackupView, kind string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := viewName{id, partition}
	if b.ended || b.open[name] != nil {
		return false
	}
	kept := &openView{name: name, view: v, kind: kind}
	kept.timer = time.AfterFunc(b.idle, func() { b.close(kept) })
	b.open[name] = kept
	return true
}

// of returns the partitions that an attempt has views of.
func (b *BackupViews) of(id string) []uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	var list []uint64
	for name := range b.open {
		if name.id == id {
			list = append(list, name.partition)
		}
	}
	slices.Sort(list)
	return list
}

// take returns a view for reading; nil if there is none, or another request reads it.
func (b *BackupViews) take(id string, partition uint64) *openView {
	b.mu.Lock()
	v := b.open[viewName{id, partition}]
	b.mu.Unlock()
	if v == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.taken || v.view == nil {
		return nil
	}
	v.taken = true
	return v
}

// limitToKind omits the rows that an export of a kind does not need, if the view can. Readers
// skip them too, because older nodes send all rows.
func (v *openView) limitToKind(kind string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if view, ok := v.view.(interface{ LimitToKind(kind string) }); ok {
		view.LimitToKind(kind)
	}
}

// skipDamaged omits the actors that no replica can read, if the view can.
func (v *openView) skipDamaged() {
	v.mu.Lock()
	defer v.mu.Unlock()
	if view, ok := v.view.(interface{ SkipDamaged() }); ok {
		view.SkipDamaged()
	}
}

// renew restarts the idle time of all views of an attempt, since the backup progresses.
func (b *BackupViews) renew(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, v := range b.open {
		if name.id == id {
			v.timer.Reset(b.idle)
		}
	}
}

// drop closes the views of an attempt.
func (b *BackupViews) drop(id string) {
	for _, p := range b.of(id) {
		b.mu.Lock()
		v := b.open[viewName{id, p}]
		b.mu.Unlock()
		if v != nil {
			b.close(v)
		}
	}
}

// Close closes all views and accepts no more.
func (b *BackupViews) Close() {
	b.mu.Lock()
	b.ended = true
	list := slices.Collect(maps.Values(b.open))
	b.mu.Unlock()
	for _, v := range list {
		b.close(v)
	}
}

var errViewClosed = errors.New("the view was closed: the node is stopping, or the view was not read in time; repeat the backup")

// next reads the next chunk; nil after the last one.
func (b *BackupViews) next(v *openView) (*messages.BackupChunk, error) {
	b.renew(v.name.id)
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.view == nil {
		return nil, errViewClosed
	}
	return v.view.Next()
}

// close releases the data that the view kept in the store. Closing again has no effect.
func (b *BackupViews) close(v *openView) {
	b.mu.Lock()
	if b.open[v.name] == v {
		delete(b.open, v.name)
	}
	b.mu.Unlock()
	v.timer.Stop()
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.view != nil {
		_ = v.view.Close() // the store reports its own failures
		v.view = nil
	}
}

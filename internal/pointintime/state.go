package pointintime

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// chunkBytes is the size of a chunk of the result.
	chunkBytes = 1 << 20
	// savedAtOnce partitions are written at a time, because each waits for an fsync.
	savedAtOnce = 4
)

// State is the result of a replay. It implements [backup.Source].
type State struct {
	// Base is the location of the base backup, and Turns counts the turns that were applied to it.
	Base  string
	Turns uint64
	// Reached is the time up to which the state has all changes. It is before the requested time if the masters'
	// clocks differed.
	Reached time.Time

	at       time.Time
	undated  []archive.Period
	only     actors.ActorID
	manifest *messages.BackupManifest
	store    *scratch
	applied  []*messages.AppliedRow
	// system is the system partition of the base backup. The archive lacks it, and a restore ignores it.
	system []*messages.BackupChunk
}

func newState(base *backup.Reader, cfg Config) (s *State, err error) {
	s = &State{Base: base.Location(), at: cfg.At, only: cfg.Only, manifest: proto.CloneOf(base.Manifest())}
	for range s.manifest.GetFiles() {
		s.applied = append(s.applied, &messages.AppliedRow{})
	}
	err = base.Chunks(ring.SystemPartition, func(c *messages.BackupChunk) error {
		s.system = append(s.system, c)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("the base backup %s: %w", s.Base, err)
	}
	s.store, err = newScratch()
	return s, err
}

// describe updates the manifest of the base backup.
func (s *State) describe(reached int64) {
	m := s.manifest
	m.Time = max(m.GetTime(), reached)
	s.Reached = time.Unix(0, m.GetTime()).In(s.at.Location())
	written := versionsOf(m.GetKinds())
	served := versionsOf(m.GetServed())
	for _, applied := range s.applied {
		for _, k := range applied.GetKinds() {
			// A program that was deployed after the base backup has written this version.
			kind := k.GetKind()
			if version := k.GetVersion(); version > written[kind] {
				written[kind], served[kind] = version, max(served[kind], version)
			}
		}
	}
	m.Kinds = kindVersions(written)
	m.Served = kindVersions(served)
}

func versionsOf(kinds []*messages.KindVersion) map[string]uint64 {
	versions := map[string]uint64{}
	for _, k := range kinds {
		versions[k.GetKind()] = k.GetVersion()
	}
	return versions
}

func kindVersions(versions map[string]uint64) (kinds []*messages.KindVersion) {
	for _, kind := range slices.Sorted(maps.Keys(versions)) {
		kinds = append(kinds, &messages.KindVersion{Kind: kind, Version: versions[kind]})
	}
	return kinds
}

// Close deletes the rows.
func (s *State) Close() { _ = s.store.Close() } // nothing of value can be lost

// Manifest implements [backup.Source]. Its ID and its files are those of the base backup.
func (s *State) Manifest() *messages.BackupManifest { return s.manifest }

// Chunks implements [backup.Source].
func (s *State) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	if partition == ring.SystemPartition {
		for _, c := range s.system {
			if err := visit(c); err != nil {
				return err
			}
		}
		return nil
	}
	for view := rows.NewView(partition, s.store, s.applied[partition], chunkBytes); ; {
		c, err := view.Next()
		if err != nil || c == nil {
			return err
		}
		if err := visit(c); err != nil {
			return err
		}
	}
}

// selects reports whether Config.Only includes an actor.
func (s *State) selects(kind, key string) bool {
	return s.only.Kind == "" || (kind == s.only.Kind && (s.only.Key == "" || key == s.only.Key))
}

// Has reports whether the state has an actor, or a prepared turn that may create it.
func (s *State) Has(id actors.ActorID) (bool, error) {
	if found, err := s.hasRow(id, rows.RelativeKey(rows.ActorKey(0, id))); found || err != nil || !s.selects(id.Kind, id.Key) {
		return found, err
	}
	return s.locked(id)
}

// locked reports whether an actor has a prepared turn.
func (s *State) locked(id actors.ActorID) (bool, error) {
	return s.hasRow(id, protocol.PreparedKey(id.Kind, id.Key))
}

// hasRow looks for a relative key in the partition of an actor.
func (s *State) hasRow(id actors.ActorID, key []byte) (bool, error) {
	partition := ring.Partition(id.Kind, id.Key, s.manifest.GetTable().GetPartitionCount())
	_, found, err := s.store.Get(rows.Key(rows.Space(0, partition), key))
	return found, err
}

// Save writes the state as a backup for a recipient. The backup's ID consists of a checksum of its rows and the
// requested time; see [TimeOfID].
func (s *State) Save(ctx context.Context, location, recipient string) error {
	w, err := backup.CreateAt(ctx, location, recipient)
	if err != nil {
		return temporaryError(err)
	}
	m := proto.CloneOf(s.manifest)
	sum := sha256.New()
	group, saving := errgroup.WithContext(ctx)
	group.SetLimit(savedAtOnce)
	for p := range m.GetFiles() {
		group.Go(func() (err error) {
			m.Files[p], err = s.savePartition(saving, w, uint64(p))
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return errors.Join(cmp.Or(ctx.Err(), temporaryError(err)), w.Abort())
	}
	for _, f := range m.GetFiles() {
		sum.Write(f.GetSha256())
	}
	m.Id = fmt.Sprintf("%.8x@%s", sum.Sum(nil), s.at.UTC().Format(time.RFC3339Nano))
	if err := w.Finish(m); err != nil {
		return errors.Join(temporaryError(err), w.Abort())
	}
	return nil
}

func (s *State) savePartition(ctx context.Context, w *backup.Writer, partition uint64) (*messages.BackupFile, error) {
	out, err := w.Partition(partition)
	if err != nil {
		return nil, err
	}
	err = s.Chunks(partition, func(c *messages.BackupChunk) error { return cmp.Or(ctx.Err(), out.Add(c)) })
	file, closeErr := out.Close()
	return file, cmp.Or(err, closeErr)
}

// TimeOfID returns the requested time in the ID of a saved state; false for any other backup. Words may follow the ID.
func TimeOfID(text string) (time.Time, bool) {
	_, text, _ = strings.Cut(text, "@")
	text, _, _ = strings.Cut(text, " ")
	at, err := time.Parse(time.RFC3339Nano, text)
	return at, err == nil
}

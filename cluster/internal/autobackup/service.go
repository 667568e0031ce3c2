// Package autobackup runs a cluster's backup schedule on a node, and has its routes, alerts and
// metrics. Package backups makes the decisions.
//
// The ring owner's node is the writer. It reaches the nodes through their API, as 'ringmaster
// backup create' does. An attempt has these steps:
//
//  1. Commit its number and name. From now on, no earlier attempt can count.
//  2. Claim the name in the location. If that fails, the masters are not paused.
//  3. Take the snapshot, stream it to the location, and verify it there.
//  4. Confirm that the attempt is still the running one, then write the manifest.
//  5. Commit the backup. Only now does it count.
//
// A new writer first ends the attempt of its predecessor and deletes its files. If the predecessor
// was only slow, it fails at step 4 or 5, and its manifest would have no data.
//
// With an archive, every node also uploads the logs that it masters; see package archive. The ring owner
// starts the chain, makes a base backup whenever the chain continues none, and prunes the segments.
//
// A guard keeps clones, and a cluster that went back, from writing over another history; see backups.Ownership.
//
// No call of a client waits for this package, and a stopping node does not wait for the location.
package autobackup

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// Engine is the node; see api.Engine.
type Engine interface {
	Submit(c *messages.Call, done func(*messages.Reply))
	Route() *messages.Route
	Table() *messages.Table
	CommittedLog(partition uint64, reply func(*messages.CommittedLog))
}

// Config holds the parts of a node that backups need.
type Config struct {
	Self   *messages.Member
	Engine Engine
	// Peers reaches the API of other nodes, with the certificates of TLS. NewTransport does the same, but keeps its connections.
	Peers        api.Peers
	TLS          func() *tls.Config
	NewTransport func() *http.Transport
	// Linked reports whether this node has a link to another.
	Linked func(nodeID string) bool
	// Store has the logs of the node's replicas, and Now returns the cluster's time.
	Store rows.Store
	Now   func() time.Time
	// Copied is when the node's data directory was made as a copy; see CopiedAt.
	Copied time.Time
	// Space describes the disk with the node's data.
	Space  func() storage.Space
	Logger *slog.Logger
}

// Service is a node's part of scheduled backups. Its methods are safe for concurrent use.
type Service struct {
	cfg   *Config
	nodes nodes
	files *files
	// archiverFiles is separate: on a mount that hangs, the archiver's retries would take all slots of files.
	archiverFiles *files
	// archived is the newest state of the archive that the node has read; nil: none.
	archived atomic.Pointer[messages.ArchiveState]

	mu sync.Mutex
	// writer is set while the node is the ring owner, and resign ends it.
	writer *writer
	resign context.CancelCauseFunc
	// stopArchiver is set while the archiver runs.
	stopArchiver context.CancelFunc
	closed       bool
	writers      sync.WaitGroup
}

// New returns a Service. It does nothing before the first Tick or request.
func New(cfg *Config) *Service {
	name := cfg.Self.GetName()
	return &Service{cfg: cfg, nodes: nodes{cfg}, files: newFiles(name, cfg.Space), archiverFiles: newFiles(name, cfg.Space)}
}

// Tick starts or stops the writer if the node has become the ring owner, or no longer is, and the
// archiver if the archive has been switched on or off. It does not block.
func (s *Service) Tick(route *messages.Route, table *messages.Table) {
	owner := ownerOf(route) == s.cfg.Self.GetNodeId() && feature.ScheduledBackups.InUse(table)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case owner && s.writer == nil && !s.closed:
		ctx, cancel := context.WithCancelCause(context.Background())
		w := newWriter(s.cfg, s.files, &s.archived)
		s.writer, s.resign = w, cancel
		s.writers.Go(func() { w.run(ctx) })
		s.writers.Go(func() { w.guard.run(ctx) })
	case !owner && s.writer != nil:
		s.resign(errors.New("the node is no longer the ring owner"))
		s.writer = nil
	}
	switch archives := table.GetArchive() != 0 || s.writer.archives(); {
	case archives && s.stopArchiver == nil && !s.closed:
		ctx, cancel := context.WithCancel(context.Background())
		a := &archiver{
			cfg: s.cfg, catalog: catalog{s.cfg.Engine}, files: s.archiverFiles, owner: s.ownWriter, view: s.show, known: &s.archived,
		}
		s.stopArchiver = cancel
		s.writers.Go(func() { a.run(ctx) })
	case !archives && s.stopArchiver != nil:
		s.stopArchiver()
		s.stopArchiver = nil
	}
}

// Archived returns the newest entry of a partition that the chain of an epoch has; 0: unknown. It does not block.
func (s *Service) Archived(epoch, partition uint64) uint64 {
	return archive.Archived(s.archived.Load().GetProgress(), epoch, partition)
}

// Close ends a running backup. The next ring owner repeats it.
func (s *Service) Close() {
	s.mu.Lock()
	s.closed = true
	if s.writer != nil {
		s.resign(errors.New("the node is stopping"))
		s.writer = nil
	}
	if s.stopArchiver != nil {
		s.stopArchiver()
	}
	s.mu.Unlock()
	s.writers.Wait()
}

// ownWriter returns nil unless the node is the ring owner.
func (s *Service) ownWriter() *writer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.writer
}

// ownerOf returns the node ID of the ring owner; "" if it is not known.
func ownerOf(route *messages.Route) string {
	if masters := route.GetMasters(); len(masters) > 0 {
		return masters[ring.SystemPartition]
	}
	return ""
}

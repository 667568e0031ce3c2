package operator

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Defaults of BackupConfig.
const (
	// DefaultBackupRate leaves most of a disk's and a gigabit link's bandwidth to the
	// cluster.
	DefaultBackupRate = 32 << 20
	// DefaultBackupHold is short enough for callers that wait five seconds.
	DefaultBackupHold = 2 * time.Second
	// DefaultBackupAttempts is enough for an election and a mastership transfer of every
	// partition.
	DefaultBackupAttempts = 10
)

// BackupConfig describes a backup to make.
type BackupConfig struct {
	// Path is the directory to create, the archive if it ends with .tar, or s3://BUCKET/PREFIX/NAME.
	// It must not exist. A store's address and credentials come from the variables and files that
	// AWS's tools use.
	Path string
	// Rate limits the bytes read per second from all nodes together. Default 32 MiB;
	// negative: no limit.
	Rate int
	// HoldMax limits the pause of the masters. Default 2 s, and at most
	// replica.Limits.HoldTicks of the nodes.
	HoldMax time.Duration
	// Attempts is the maximum number of attempts: one fails if a mastership changes or a
	// node dies. Default 10.
	Attempts int
	// Recipients are the public keys of age to encrypt the backup for. Default: no encryption.
	Recipients []string
	// Verify reads the stored files back and checks them as backup.Verify does, at the same Rate.
	// The backup becomes complete only if it passes. This needs no secret key.
	Verify bool
	// SkipDamaged leaves out the actors with damage that no replica repairs, instead of failing.
	// BackupManifest.Skipped lists them, and the backup counts as partial. The nodes read their rows twice.
	SkipDamaged bool
	// Progress, if set, receives the size of each chunk that was written or verified. Several
	// goroutines call it.
	Progress func(bytes int, verifying bool)
	// Verified, if set, receives the report of a verification that found no problem.
	Verified func(*backup.Report)
	// BeforeCommit, if set, runs last before the backup becomes complete. Its error aborts the backup.
	BeforeCommit func(context.Context) error
}

func (c BackupConfig) withDefaults() BackupConfig {
	c.Rate = cmp.Or(c.Rate, DefaultBackupRate)
	c.HoldMax = cmp.Or(c.HoldMax, DefaultBackupHold)
	c.Attempts = cmp.Or(c.Attempts, DefaultBackupAttempts)
	if c.Progress == nil {
		c.Progress = func(int, bool) {}
	}
	return c
}

// Backup makes a backup of a running cluster. It pauses the masters of all partitions for a
// moment, so that the backup has the state of one point in time. It returns when the
// backup is complete and on disk.
//
// If a recovery has left partitions without any replica, the backup has the others, and
// BackupManifest.Lost lists what it lacks.
func (o *Operator) Backup(ctx context.Context, cfg BackupConfig) (*messages.BackupManifest, error) {
	cfg = cfg.withDefaults()
	w, err := backup.CreateAt(ctx, cfg.Path, cfg.Recipients...)
	if err != nil {
		return nil, err
	}
	m, err := o.backup(ctx, cfg, w)
	if err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	return m, nil
}

func (o *Operator) backup(ctx context.Context, cfg BackupConfig, w *backup.Writer) (*messages.BackupManifest, error) {
	for attempt := 1; ; attempt++ {
		m, err := o.backupOnce(ctx, cfg, w, attempt)
		if err == nil {
			return m, o.finish(ctx, cfg, w, m)
		}
		if unwritable, is := errors.AsType[*backups.WriteError](err); is {
			// Another attempt would pause the masters again and fail again.
			return nil, fmt.Errorf("the backup failed: %w", unwritable)
		}
		if denied(err) {
			return nil, err
		}
		if attempt >= cfg.Attempts || ctx.Err() != nil {
			return nil, fmt.Errorf("the backup failed after %d attempts: %w", attempt, err)
		}
		if err := o.awaitRetry(ctx, attempt, err); err != nil {
			return nil, err
		}
	}
}

// snapshot is the state of all partitions at one point in time. The nodes keep it, by its
// ID, until it is read or discarded.
type snapshot struct {
	id       string
	topology *topology
	// exported is the only kind that is read; empty: all are.
	exported string
	// kinds lists the kinds of the cluster's program.
	kinds []apitypes.KindView
	// programs describe the programs of all nodes.
	programs []*messages.ProgramDescription
	// revocations may be nil.
	revocations *messages.Revocations
	// masters maps a node's address to the partitions that the node masters.
	masters  map[string][]uint64
	at       time.Time
	paused   time.Duration
	attempts int
}

// backupOnce takes a snapshot and reads it.
func (o *Operator) backupOnce(ctx context.Context, cfg BackupConfig, w *backup.Writer, attempt int) (*messages.BackupManifest, error) {
	t, err := o.topology(ctx, attempt-1)
	if err != nil {
		return nil, err
	}
	masters, err := t.byMaster()
	if err != nil {
		return nil, err
	}
	kinds, err := get[apitypes.KindsView](ctx, o, t.address, "/v1/kinds")
	if err != nil {
		return nil, err
	}
	s := &snapshot{id: randomID(), kinds: kinds.Kinds, programs: o.programs(ctx, t), topology: t, masters: masters, attempts: attempt}
	s.revocations, err = o.revocations(ctx, t.address)
	if err != nil {
		return nil, err
	}
	err = o.take(ctx, cfg, s)
	if err == nil {
		o.Say("paused %d partitions on %d nodes for %.1f ms; reading the data",
			len(t.status.Partitions)-len(t.status.LostPartitions), len(masters), float64(s.paused.Microseconds())/1000)
		var m *messages.BackupManifest
		m, err = o.read(ctx, cfg, s, w)
		if err == nil {
			return m, nil
		}
	}
	o.discard(s)
	return nil, err
}

func randomID() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// take pauses all masters at the same time and releases them. If it returns no error, all
// masters were paused before the first was released and no pause had ended. So the snapshot
// is of one point in time: no partition has received a send that another has not sent yet.
func (o *Operator) take(ctx context.Context, cfg BackupConfig, s *snapshot) error {
	for _, state := range s.topology.status.OpenStates {
		if state.Kind == apitypes.OpenRestore { // the masters would refuse without a reason
			return fmt.Errorf("%s; see 'ringmaster status'", state.Text)
		}
	}
	if nodehttp.OperationOf(ctx) == "" {
		ctx = nodehttp.WithOperation(ctx, randomID())
	}
	begin := time.Now()
	wanted := 0
	for _, partitions := range s.masters {
		wanted += len(partitions)
	}
	path := apitypes.BackupHoldPath
	if s.exported != "" {
		path += "?" + url.Values{"kind": {s.exported}}.Encode()
	}
	// One failure is enough to fail the attempt: the others need not stay paused.
	pausing, cancelPause := context.WithCancel(ctx)
	defer cancelPause()
	paused, err := o.eachMaster(pausing, cancelPause, s, path, func(partitions []uint64) proto.Message {
		return &messages.BackupHold{Id: s.id, Partitions: partitions, HoldMs: uint32(cfg.HoldMax.Milliseconds())}
	})
	if err == nil && paused != wanted {
		err = fmt.Errorf("only %d of %d partitions paused", paused, wanted)
	}
	s.at = time.Now()
	// Release the masters even if the context has ended.
	releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	released, releaseErr := o.eachMaster(releasing, func() {}, s, apitypes.BackupReleasePath, func(partitions []uint64) proto.Message {
		return &messages.BackupRelease{Id: s.id, Partitions: partitions}
	})
	s.paused = time.Since(begin)
	switch {
	case err != nil:
		return err
	case releaseErr != nil:
		return releaseErr
	case released != wanted:
		return fmt.Errorf("only %d of %d partitions resumed in time", released, wanted)
	}
	return nil
}

// eachMaster sends a request to all nodes with masters at the same time, and returns the
// number of partitions without a problem. It calls fail at the first problem.
func (o *Operator) eachMaster(
	ctx context.Context, fail func(), s *snapshot, path string, request func(partitions []uint64) proto.Message,
) (int, error) {
	var mu sync.Mutex
	var wait sync.WaitGroup
	good := 0
	var errs []error
	for address, partitions := range s.masters {
		wait.Go(func() {
			response := &messages.BackupHeld{}
			err := o.call(ctx, http.MethodPost, address, path, request(partitions), response)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				fail()
				if len(errs) == 0 || !errors.Is(err, context.Canceled) {
					errs = append(errs, err)
				}
				return
			}
			for _, p := range response.GetPartitions() {
				if p.GetProblem() == "" {
					good++
					continue
				}
				fail()
				if len(errs) < problemsMax {
					errs = append(errs, fmt.Errorf("partition %d: %s", p.GetPartition(), p.GetProblem()))
				}
			}
		})
	}
	wait.Wait()
	return good, errors.Join(errs...)
}

// problemsMax limits the problems in one error.
const problemsMax = 5

// discard deletes the snapshot of a failed attempt from the nodes.
func (o *Operator) discard(s *snapshot) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	// A node that cannot be reached deletes it a little later by itself.
	_, _ = o.eachMaster(ctx, func() {}, s, apitypes.BackupReleasePath, func([]uint64) proto.Message {
		return &messages.BackupRelease{Id: s.id, Discard: true}
	})
}

// awaitRetry reports a failed attempt, and waits until the next one is due.
func (o *Operator) awaitRetry(ctx context.Context, attempt int, failure error) error {
	o.Say("attempt %d failed: %v; retrying", attempt, failure)
	return sched.Sleep(ctx, min(time.Duration(attempt)*200*time.Millisecond, 2*time.Second))
}

// denied reports whether a node refused the credentials, which no retry changes.
func denied(err error) bool {
	e, ok := errors.AsType[*NodeError](err)
	return ok && (e.Problem.Code == apitypes.CodeForbidden || e.Problem.Code == apitypes.CodeUnauthenticated)
}

// finish completes a backup whose partitions are written.
func (o *Operator) finish(ctx context.Context, cfg BackupConfig, w *backup.Writer, m *messages.BackupManifest) error {
	if cfg.Verify {
		o.Say("verifying the stored files")
		if err := o.verifyStored(ctx, cfg, w, m); err != nil {
			return fmt.Errorf("verify the backup: %w", err)
		}
	}
	if cfg.BeforeCommit != nil {
		if err := cfg.BeforeCommit(ctx); err != nil {
			return err
		}
	}
	return w.Finish(m)
}

func (o *Operator) verifyStored(ctx context.Context, cfg BackupConfig, w *backup.Writer, m *messages.BackupManifest) error {
	stored, err := w.ReadBack(m)
	if err != nil {
		return err
	}
	defer stored.Close()
	limit := &rateLimiter{rate: cfg.Rate}
	paced := &pacedSource{stored, func(bytes int) error {
		cfg.Progress(bytes, true)
		return limit.wait(ctx, bytes)
	}}
	report, err := backup.Verify(backups.Verifying(paced, o.Say))
	if err == nil && len(report.Problems) > 0 {
		return fmt.Errorf("it is inconsistent: %s", report.Problems[0])
	}
	if err == nil && cfg.Verified != nil {
		cfg.Verified(report)
	}
	return err
}

// pacedSource calls pace with the size of each chunk.
type pacedSource struct {
	*backup.Reader
	pace func(bytes int) error
}

// Chunks implements backup.Source.
func (s *pacedSource) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	return s.RawChunks(partition, func(raw []byte, c *messages.BackupChunk) error {
		if err := s.pace(len(raw)); err != nil {
			return err
		}
		return visit(c)
	})
}

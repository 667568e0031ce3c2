package autobackup

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// stallLimit ends an attempt that makes no progress, such as one on a mount that hangs. The nodes
// release their snapshots before that; see api.Limits.BackupIdle.
const stallLimit = 5 * time.Minute

// The phases of an attempt.
const (
	phaseChecking  = "checking"
	phaseWriting   = "writing"
	phaseVerifying = "verifying"
)

// attempt writes one backup.
type attempt struct {
	backups.Attempt
	schedule backups.Schedule
	cfg      *Config
	files    *files

	mu       sync.Mutex
	phase    string
	bytes    uint64
	advanced time.Time
}

// run returns when the backup is complete and verified, or at the latest when its time is up.
func (a *attempt) run(ctx context.Context, source *writer) (backups.Result, error) {
	begin := time.Now()
	limit := a.schedule.TimeLimit()
	ctx, cancelLimit := context.WithTimeoutCause(ctx, limit, fmt.Errorf("it took longer than %v; raise --time-limit or --rate", limit))
	defer cancelLimit()
	a.advance(phaseChecking, 0)
	if err := a.files.checkSpace(ctx, a.Location); err != nil {
		return backups.Result{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() { cancel(a.watch(ctx, source)) })
	m, err := detach(ctx, a.files, func() (*messages.BackupManifest, error) { return a.write(ctx, source) })
	if err != nil {
		return backups.Result{}, err
	}
	r := backups.Result{
		ID: m.GetId(), Time: time.Unix(0, m.GetTime()).UTC(), TookMillis: time.Since(begin).Milliseconds(),
		Encrypted: len(a.schedule.Recipients) > 0, Partial: len(m.GetLost()) > 0,
	}
	for _, f := range m.GetFiles() {
		r.Bytes += f.GetBytes()
		r.Rows += f.GetRows()
	}
	return r, nil
}

func (a *attempt) write(ctx context.Context, source *writer) (*messages.BackupManifest, error) {
	self := a.cfg.Self
	o := operator.New(operator.Operator{
		Addrs: []string{self.GetApiAddress()}, TLS: a.cfg.TLS(), Transport: a.cfg.NewTransport(), Program: self.GetVersion(),
	})
	defer o.Close()
	return o.Backup(nodehttp.WithOperation(ctx, apitypes.ScheduledOperation+a.Name), operator.BackupConfig{
		Path: backups.Join(a.Location, a.Name), Recipients: a.schedule.Recipients, Rate: a.schedule.Rate, Verify: true,
		// Retries are the schedule's, which backs off.
		Attempts: 1,
		Progress: func(bytes int, verifying bool) {
			if verifying {
				a.advance(phaseVerifying, bytes)
			} else {
				a.advance(phaseWriting, bytes)
			}
		},
		Verified: func(r *backup.Report) {
			if len(r.OneSided) > 0 {
				a.cfg.Logger.Warn("the cluster lost one side of some sends when its history went back; "+
					"'ringmaster backup verify' lists them", "backup", a.Name, "first", r.OneSided[0])
			}
		},
		BeforeCommit: func(ctx context.Context) error {
			if err := source.reload(ctx); err != nil {
				return fmt.Errorf("cannot confirm that this node is still the writer: %w", err)
			}
			if !source.state().Runs(a.Attempt) {
				return backups.ErrSuperseded
			}
			return nil
		},
	})
}

// watch returns when the attempt must end, with the reason.
func (a *attempt) watch(ctx context.Context, source *writer) error {
	for {
		if err := sched.Sleep(ctx, checkInterval); err != nil {
			return err
		}
		_ = source.refresh(ctx) // the check before the manifest is the one that must succeed
		a.mu.Lock()
		stalled := time.Since(a.advanced) > stallLimit
		phase := a.phase
		a.mu.Unlock()
		switch {
		case !source.state().Runs(a.Attempt):
			return backups.ErrSuperseded
		case stalled:
			return fmt.Errorf("no progress for %v while %s; check %s", stallLimit, phase, a.Location)
		}
		if err := a.files.checkSpace(ctx, a.Location); err != nil {
			return err
		}
	}
}

// advance adds bytes to a phase.
func (a *attempt) advance(phase string, bytes int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if phase != a.phase {
		a.phase, a.bytes = phase, 0
	}
	a.bytes += uint64(bytes)
	a.advanced = time.Now()
}

func (a *attempt) progress() (phase string, bytes uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.phase, a.bytes
}

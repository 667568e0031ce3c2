package operator

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/messages"
)

// finish completes a backup whose partitions are written.
func (o *Operator) finish(ctx context.Context, cfg BackupConfig, w *backup.Writer, m *messages.BackupManifest) error {
	if cfg.Verify {
		o.Say("verifying the stored files")
		if err := verifyStored(ctx, cfg, w, m); err != nil {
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

func verifyStored(ctx context.Context, cfg BackupConfig, w *backup.Writer, m *messages.BackupManifest) error {
	stored, err := w.ReadBack(m)
	if err != nil {
		return err
	}
	defer stored.Close()
	limit := &rateLimiter{rate: cfg.Rate}
	report, err := backup.Verify(&pacedSource{stored, func(bytes int) error {
		cfg.Progress(bytes, true)
		return limit.wait(ctx, bytes)
	}})
	if err == nil && len(report.Problems) > 0 {
		return fmt.Errorf("it is inconsistent: %s", report.Problems[0])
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

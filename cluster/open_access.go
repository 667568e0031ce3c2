package cluster

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
)

// Files in the data directory: the default audit log, and the edits of the access file.
const (
	auditFile         = "audit.log"
	accessHistoryFile = "access-history.json"
)

// openAccess opens the audit log and reads the access file.
func (p *parts) openAccess() (err error) {
	name, logger := p.cfg.AuditLog, p.logger
	if name == "" && p.cfg.Dir != "" {
		name = filepath.Join(p.cfg.Dir, auditFile)
	}
	if name == "" && p.cfg.AccessFile == "" {
		logger = slog.New(slog.DiscardHandler) // the entries stay in memory, for the dashboard
	}
	p.audit, err = access.OpenAuditLog(name, logger)
	if err != nil {
		return err
	}
	if p.cfg.AccessFile == "" {
		return checkNoRoles(p.cfg.Dir)
	}
	cfg := access.Config{File: p.cfg.AccessFile, OIDCCAFile: p.cfg.OIDCCAFile, Logger: p.logger}
	cfg.IsNode = func(cert *x509.Certificate) bool { return trust.IsMember(p.members.Table(), p.self.GetName(), cert) }
	if p.cfg.Dir != "" {
		cfg.HistoryFile = filepath.Join(p.cfg.Dir, accessHistoryFile)
	}
	if !p.trust.Secure() {
		if _, err := access.ReadFile(cfg.File); errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %w; create it with 'ringmaster access init --access-file %s'", ErrConfig, err, cfg.File)
		}
		p.trust.Token, err = trust.NodeToken(cfg.File)
		if err != nil {
			return err
		}
		cfg.NodeToken = p.trust.Token
	}
	p.trust.AccessFile = cfg.File
	p.trust.Policy, err = access.New(cfg)
	return err
}

// checkNoRoles refuses to start without an access file if the node had one: every certificate,
// even a revoked one, could then do everything.
func checkNoRoles(dir string) error {
	file := filepath.Join(dir, accessHistoryFile)
	if _, err := os.Stat(file); dir != "" && err == nil {
		return fmt.Errorf("%w: this node had an access file and has none now, so it would accept revoked clients; "+
			"copy access.yaml from another node to --certs-dir, or set AccessFile (--access-file). To turn roles off, delete %s",
			ErrConfig, file)
	}
	return nil
}

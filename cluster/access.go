package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/messages"
)

// Files in the data directory: the default audit log, and the edits of the access file.
const (
	auditFile         = "audit.log"
	accessHistoryFile = "access-history.json"
)

// openAccess reads the access file and opens the audit log. Without roles, the log is only in
// memory, for the dashboard.
func (n *Node) openAccess() (err error) {
	if n.cfg.AccessFile == "" {
		if err := n.checkNoRoles(); err != nil {
			return err
		}
		n.audit, err = access.OpenAuditLog("", slog.New(slog.DiscardHandler))
		return err
	}
	name := n.cfg.AuditLog
	if name == "" && n.cfg.Dir != "" {
		name = filepath.Join(n.cfg.Dir, auditFile)
	}
	if n.audit, err = access.OpenAuditLog(name, n.logger); err != nil {
		return err
	}
	cfg := access.Config{File: n.cfg.AccessFile, OIDCCAFile: n.cfg.OIDCCAFile, IsNode: n.isMember, Logger: n.logger}
	if n.cfg.Dir != "" {
		cfg.HistoryFile = filepath.Join(n.cfg.Dir, accessHistoryFile)
	}
	if n.access, err = access.New(cfg); err == nil {
		n.cfg.revoked = n.access.Revoked
	}
	return err
}

// checkNoRoles refuses to start without an access file if the node had one: every certificate,
// even a revoked one, could then do everything.
func (n *Node) checkNoRoles() error {
	history := filepath.Join(n.cfg.Dir, accessHistoryFile)
	if _, err := os.Stat(history); n.cfg.Dir != "" && err == nil {
		return fmt.Errorf("%w: this node had an access file and has none now, so it would accept revoked clients; "+
			"copy access.yaml from another node to --certs-dir, or set AccessFile (--access-file). To turn roles off, delete %s", ErrConfig, history)
	}
	return nil
}

func (n *Node) closeAccess() error {
	if n.access != nil {
		n.access.Close()
	}
	return n.audit.Close()
}

// ReloadAccess reads the access file and opens the audit log again, for example after SIGHUP.
// It reports whether the rules have changed. After an error, the previous ones stay in force.
func (n *Node) ReloadAccess() (changed bool, err error) {
	if n.access == nil {
		return false, nil
	}
	changed, err = n.access.Reload()
	return changed, errors.Join(err, n.audit.Reopen())
}

// isMember reports whether a certificate belongs to a member of the cluster. Client
// certificates are not valid for servers.
func (n *Node) isMember(cert *x509.Certificate) bool {
	if len(cert.DNSNames) == 0 || !slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth) {
		return false
	}
	return cert.VerifyHostname(n.Name()) == nil || slices.ContainsFunc(n.table().GetMembers(), func(m *messages.Member) bool {
		return cert.VerifyHostname(m.GetName()) == nil || cert.VerifyHostname(m.GetNodeId()) == nil
	})
}

// clientTLS returns the configuration of the port for clients. Clients without a certificate
// can connect, because they may have a token or be probes; see requiresCertificate.
func (n *Node) clientTLS() *tls.Config {
	c := n.cfg.apiTLS(tls.VerifyClientCertIfGiven)
	if n.cfg.Certificates == nil && (n.access != nil || n.requiresCertificate()) {
		c = c.Clone()
		c.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return c
}

// requiresCertificate reports whether all clients but probes need a certificate.
func (n *Node) requiresCertificate() bool {
	return n.access == nil && (n.cfg.Certificates != nil || n.cfg.APITLS != nil && n.cfg.APITLS.ClientAuth == tls.RequireAndVerifyClientCert)
}

// AdminOnly restricts a handler of the program, such as one for profiles, to clients with the
// role admin. Serve it with the returned TLS configuration. Without roles, it returns the
// handler and nil.
func (n *Node) AdminOnly(h http.Handler) (http.Handler, *tls.Config) {
	if n.access == nil {
		return h, nil
	}
	return n.server.Guarded(access.RouteDebug, h), n.clientTLS()
}

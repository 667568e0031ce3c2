package trust

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// renewalInterval is how often a node asks for new certificates, and so how long a change of the
	// CA takes to reach it.
	renewalInterval = 15 * time.Second
	// renewalPause replaces it after a failure or if no node can issue certificates, as with an
	// external CA.
	renewalPause = 5 * time.Minute
)

// RenewalClient returns the client that fetches a node's certificates from another member, or nil
// if the node does not get them that way.
func RenewalClient(t *TLS, self *messages.Member, table func() *messages.Table) *renewal.Client {
	if t.Source == nil {
		return nil
	}
	dir := t.Source.Dir()
	if _, err := os.Stat(filepath.Join(dir, certs.CAKeyFile)); err == nil && !lineage.IsSelfIssued(t.Certificate()) {
		return nil // it renews them itself
	}
	name := self.GetName()
	if cert := t.Certificate(); cert == nil || cert.VerifyHostname(name) != nil {
		name = self.GetNodeId()
	}
	return &renewal.Client{
		Dir: dir, Current: t.Source.Config, Name: name, HTTP: t.OneShotTransport(),
		Members: func() []string {
			var addresses []string
			for _, m := range table().GetMembers() {
				if m.GetNodeId() != self.GetNodeId() {
					addresses = append(addresses, addressOfMember(m))
				}
			}
			return addresses
		},
	}
}

// check reads the node's files, and follows the other members' CA now.
func (w *CertificateWatch) check(ctx context.Context) {
	if w.tls.Source != nil {
		_, _ = w.tls.Source.Reload()        // the source reports files that stay unusable
		w.Renew(context.WithoutCancel(ctx)) // the node that has asked may give up first
	}
}

// Renew replaces the node's certificate if that is due, and returns when to check again.
func (w *CertificateWatch) Renew(ctx context.Context) time.Duration {
	select {
	case w.renewing <- struct{}{}:
		defer func() { <-w.renewing }()
	case <-ctx.Done():
		return 0
	}
	source, next := w.tls.Source, renewalInterval
	selfIssued := lineage.IsSelfIssued(w.tls.Certificate())
	var changed bool
	var err error
	switch {
	case source == nil:
	case w.renewal == nil:
		next = 0 // this needs no other node
		changed, err = renewal.Own(source.Dir(), w.tls.Certificate())
	case selfIssued, len(w.renewal.Members()) > 0: // it needs no other node, or has joined
		changed, err = w.renewal.Renew(ctx)
	}
	switch {
	case err != nil && selfIssued: // a rotation waits for this node
		w.logger.Warn("cannot renew the node's certificate", "error", err, "retry_in", next)
	case errors.Is(err, renewal.ErrNoIssuer):
		return renewalPause
	case err != nil:
		w.logger.Warn("cannot renew the node's certificate", "error", err, "retry_in", renewalPause)
		return renewalPause
	case changed:
		w.logger.Info("the cluster's CA renewed the node's certificate")
		// The files are complete, so this can only fail if they change again.
		_, _ = source.Reload()
	}
	return next
}

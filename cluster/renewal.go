package cluster

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/renewal"
)

const (
	// renewalInterval is how often a node asks for new certificates: a change of the CA takes
	// as long. renewalPause is the interval if no node answers, as with another CA.
	renewalInterval = 15 * time.Second
	renewalPause    = 5 * time.Minute
)

// renewalRoutes issue certificates to members if this node has the CA's key.
func (n *Node) renewalRoutes() map[string]http.Handler {
	s := &renewal.Server{Names: func() []string {
		var names []string
		for _, m := range n.table().GetMembers() {
			names = append(names, m.GetName(), m.GetNodeId())
		}
		return names
	}}
	if n.cfg.Certificates != nil {
		s.Dir = n.cfg.Certificates.Dir()
	}
	return s.Routes()
}

// renewalClient returns nil if the node does not get its certificates from another one.
func (n *Node) renewalClient() *renewal.Client {
	if n.cfg.Certificates == nil {
		return nil
	}
	dir := n.cfg.Certificates.Dir()
	if _, err := os.Stat(filepath.Join(dir, certs.CAKeyFile)); err == nil {
		return nil // it renews them itself
	}
	name := n.Name()
	if cert := n.cfg.certificate(); cert == nil || cert.VerifyHostname(name) != nil {
		name = n.ID()
	}
	others := n.cfg.forward()
	others.DisableKeepAlives = true
	return &renewal.Client{
		Dir: dir, Current: n.cfg.Certificates.Config, Name: name, HTTP: others,
		Members: func() []string {
			var addresses []string
			for _, m := range n.table().GetMembers() {
				if m.GetNodeId() != n.ID() {
					addresses = append(addresses, m.GetApiAddress())
				}
			}
			return addresses
		},
	}
}

// renew replaces the node's certificate if that is due, and returns when to check again.
func (w *certificateWatch) renew(ctx context.Context) time.Duration {
	source, next := w.n.cfg.Certificates, renewalInterval
	var changed bool
	var err error
	switch {
	case source == nil:
	case w.renewal == nil:
		next = 0 // this needs no other node
		changed, err = renewal.Own(source.Dir(), w.n.cfg.certificate())
	case len(w.renewal.Members()) > 0: // it has joined
		changed, err = w.renewal.Renew(ctx)
	}
	switch {
	case errors.Is(err, renewal.ErrNoIssuer):
		return renewalPause
	case err != nil:
		w.n.logger.Warn("cannot renew the node's certificate", "error", err, "retry_in", renewalPause)
		return renewalPause
	case changed:
		w.n.logger.Info("the cluster's CA renewed the node's certificate")
		// The files are complete, so this can only fail if they change again.
		_, _ = source.Reload()
	}
	return next
}

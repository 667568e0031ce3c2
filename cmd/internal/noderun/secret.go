package noderun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// In --data-dir, these have the node's data and the edits of its access file.
const (
	storeDir          = "store"
	accessHistoryFile = "access-history.json"
)

// secretCheckInterval is how often a new node tries its secret on its peers.
const secretCheckInterval = 2 * time.Second

// A secretNode provides a node that has a cluster secret with its files and its name.
type secretNode struct {
	cfg *Settings
	t   *term.Terminal
	dir certdir.Dir
	// source is where the secret came from.
	source string
	// reported are the nodes of other clusters that were reported.
	reported map[netip.AddrPort]bool
}

// readSecret returns the cluster secret, or nil if the node has none.
func (s *Settings) readSecret() (*certdir.Secret, error) {
	secret, err := certdir.ReadSecret(s.SecretFile)
	switch {
	case err != nil:
		return nil, err
	case secret == nil:
		return nil, s.checkHadNoSecret()
	case s.JoinToken != "":
		return nil, exit.Errorf(exit.Usage, "--join-token and the cluster secret in %s exclude each other; remove one", secret.Source)
	case s.Dir == "":
		return nil, exit.Errorf(exit.Usage, "the cluster secret in %s needs --data-dir for the node's certificate", secret.Source)
	}
	return secret, nil
}

// checkHadNoSecret keeps a node that has lost its secret from starting without TLS.
func (s *Settings) checkHadNoSecret() error {
	dir := certdir.Dir{Path: filepath.Join(s.Dir, joinedDir)}
	if s.Dir == "" || s.CertsDir != "" || !lineage.IsSelfIssued(dir.NodeCertificate()) {
		return nil
	}
	return exit.Errorf(exit.Usage, "the node in %s has used a cluster secret; set --%s or %s. If the secret is lost, '%s' prints it",
		s.Dir, certdir.SecretFlag, certdir.SecretVariable, printSecret(dir))
}

func printSecret(dir certdir.Dir) string {
	return "ringmaster certs secret --certs-dir " + term.Quote(dir.Path)
}

// Preview completes the settings as a start does, but changes no file. It is for checks.
func (s *Settings) Preview() error {
	if err := s.usePort(); err != nil {
		return err
	}
	secret, err := s.readSecret()
	if secret == nil {
		return err
	}
	s.listenOn("")
	dir := certdir.Dir{Path: filepath.Join(s.Dir, joinedDir)}
	if dir.NodeCertificate() == nil {
		// The first start creates the certificates.
		s.CertsDir = ""
		s.Insecure, s.firstStart = true, true
		return nil
	}
	s.CertsDir = dir.Path
	if stored, err := dir.Secret(); err == nil { // other checks report the files
		s.SecretWarning = difference(secret, stored, dir)
	}
	return nil
}

// useSecret prepares the node's directory and settings. It returns nil if there is no secret.
func (s *Settings) useSecret(ctx context.Context, t *term.Terminal) (*secretNode, error) {
	secret, err := s.readSecret()
	if secret == nil {
		return nil, err
	}
	n := &secretNode{
		cfg: s, t: t, dir: certdir.Dir{Path: filepath.Join(s.Dir, joinedDir)}, source: secret.Source, reported: map[netip.AddrPort]bool{},
	}
	if given := (certdir.Dir{Path: s.CertsDir}); s.CertsDir != "" && s.CertsDir != n.dir.Path && given.HasCA() {
		t.Say("--certs-dir is ignored: with a cluster secret, the certificates are in %s", n.dir.Path)
	}
	s.CertsDir = n.dir.Path
	peers := ownaddress.Resolve(ctx, s.Join)
	if err := n.provideFiles(ctx, secret, peers); err != nil {
		return nil, err
	}
	machine := ownaddress.ReadNetwork(ctx)
	// The node chooses its address when it starts. This is the choice of a new one, which needs it for its name.
	own := ownaddress.Choose(machine, ownaddress.Evidence{Join: ownaddress.Addrs(peers)}).Addr
	if staysLocal(s.Join) && len(peers) > 0 {
		own = machine.Source(peers[0].Addr())
		s.listenOn(own.String())
	} else {
		s.listenOn("")
	}
	if s.Name == "" {
		s.Name = cmp.Or(n.storedName(), defaultName(machine, own, s.Listen))
	}
	return n, n.issue(machine, peers, own.String())
}

// storedName returns the name from an earlier start, or "". The certificate needs it before the node opens its store.
func (n *secretNode) storedName() string {
	if cert := n.dir.NodeCertificate(); cert != nil {
		return cert.Subject.CommonName
	}
	store, err := storage.OpenReader(storage.Config{Dir: filepath.Join(n.cfg.Dir, storeDir)})
	if err != nil {
		return "" // the node is new, or its start reports the problem
	}
	name := store.Identity().GetName()
	_ = store.Close() // it was only read
	return name
}

// provideFiles stores the secret's files. Those that the node has served with stay, so that a restart undoes no rotation.
func (n *secretNode) provideFiles(ctx context.Context, secret *certdir.Secret, peers []ownaddress.Peer) error {
	if n.dir.Needs(secret) {
		accessFile, err := n.checkPeers(ctx, secret, peers)
		if err != nil {
			return err
		}
		history := filepath.Join(n.cfg.Dir, accessHistoryFile)
		if !n.dir.Confirmed() {
			// The tokens of a wrong secret must not count as edits in this cluster.
			if err := files.RemoveAll(history); err != nil {
				return err
			}
		}
		// The secret may have edits from while this member was down. A member merges its file with the others' before it serves.
		if _, err := os.Stat(history); err == nil {
			accessFile = ""
		}
		return n.dir.Install(secret, accessFile)
	}
	if !n.dir.HasKey() {
		return exit.Errorf(exit.Usage, "%s has no %s, as after a start with --join-token; start the node as before, "+
			"or move %[1]s away to use the cluster secret in %[3]s", n.dir.Path, certs.CAKeyFile, n.source)
	}
	stored, err := n.dir.Secret()
	if err != nil {
		return err
	}
	if warning := difference(secret, stored, n.dir); warning != "" {
		n.t.Say("%s", warning)
	}
	if !n.dir.Confirmed() {
		_, err = n.checkPeers(ctx, stored, peers)
	}
	return err
}

// difference describes a secret with which no new node could join the cluster of the stored files. It is empty for a current one.
func difference(secret, stored *certdir.Secret, dir certdir.Dir) string {
	switch err := secret.Compare(stored); {
	case errors.Is(err, certdir.ErrOtherCluster):
		return fmt.Sprintf("%s: %v; the node uses its files in %s. To join that cluster, keep this --data-dir and use another one",
			secret.Source, err, dir.Path)
	case errors.Is(err, certdir.ErrNewer):
		return fmt.Sprintf("%s: %v, which uses its files in %s. If it cannot connect, stop it and move %[3]s away",
			secret.Source, err, dir.Path)
	case err != nil:
		return fmt.Sprintf("%s: %v, because the CA was rotated; the node uses its files in %s. New nodes need the secret that '%s' prints",
			secret.Source, err, dir.Path, printSecret(dir))
	case !keysFit(keyIDs(secret), keyIDs(stored)):
		return fmt.Sprintf("%s: %v, because the gossip key was rotated; the node uses its files in %s. "+
			"New nodes need the secret that '%s' prints. If instead this node missed that rotation, stop it and move %[3]s away",
			secret.Source, certdir.ErrOutdated, dir.Path, printSecret(dir))
	}
	return ""
}

// ready records that the node's files work.
func (n *secretNode) ready() {
	if err := n.dir.Confirm(); err != nil {
		n.cfg.Logger.Warn("cannot mark the cluster secret as confirmed", "error", err)
	}
}

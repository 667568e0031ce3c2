package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/storage"
)

// Start runs a node until Stop. It returns when the node listens and its parts run; Ready
// reports when it can serve.
func Start(ctx context.Context, cfg Config) (*Node, error) {
	return start(ctx, cfg, nil)
}

// OldCopyError is the failure of a node whose data directory is an older copy of itself or
// belongs to a node that was removed from the cluster. Start handles it: it sets the
// directory's contents aside and starts as a new node. Node.Fatal may return it if no
// other node could be reached at the start; then restart the node.
type OldCopyError = node.OldCopyError

// start is Start on a given disk, or on the configured disk if disk is nil. A node whose data is
// stale starts with a new identity.
func start(ctx context.Context, cfg Config, disk storage.FS) (*Node, error) {
	n, err := startOnce(ctx, cfg, disk)
	old, stale := errors.AsType[*OldCopyError](err)
	if !stale {
		return n, err
	}
	aside, err := setAside(cfg, disk, old, n.store.Identity().GetDiverged())
	if err != nil {
		return nil, err
	}
	cfg.Name = cmp.Or(cfg.Name, n.Name())
	n.logger.Warn("stale or removed identity; data set aside, starting as a new node", "reason", old.Error(), "was", n.ID(), "data", aside)
	return startOnce(ctx, cfg, disk)
}

// setAside moves the store within the data directory and returns its new path. The program
// never deletes it.
func setAside(cfg Config, disk storage.FS, old *OldCopyError, diverged bool) (string, error) {
	from := filepath.Join(cfg.Dir, storeDir)
	to := retiredPath(cfg.Dir, old.Boot, diverged)
	if err := storage.SetAside(disk, from, to); err != nil {
		return "", fmt.Errorf("%w; the data could not be set aside: %w", old, err)
	}
	return to, nil
}

// startOnce starts a node on the data in its directory. With an *OldCopyError it also
// returns the node, which has stopped.
func startOnce(ctx context.Context, cfg Config, disk storage.FS) (*Node, error) {
	cfg, err := cfg.WithDefaults()
	if err != nil {
		return nil, err
	}
	n := &Node{parts: newParts(cfg), prepared: newOnce(), stopped: newOnce(), fatal: make(chan error, 1)}
	if err := n.open(ctx, disk); err != nil {
		return n.abortStart(err)
	}
	if cfg.EventListener != nil {
		n.listener.Store(newListener(*cfg.EventListener, n.self))
	}
	if err := n.failure.arm(n.onFailure); err != nil {
		return n.abortStart(err)
	}
	if l := n.listener.Load(); l != nil {
		go l.queue.Run()
	}
	n.logMemory()
	n.logger.Info("node started", "cluster", n.store.ClusterID(), "boot", n.self.GetBoot(), "release", n.self.GetRelease(),
		"api", n.Addr(), "peer", n.PeerAddr(), "gossip", n.GossipAddr())
	return n, nil
}

// abortStart stops a node whose start failed.
func (n *Node) abortStart(err error) (*Node, error) {
	if _, old := errors.AsType[*OldCopyError](err); !old {
		return nil, errors.Join(err, n.Kill())
	}
	// The other members need not wait for a node that does not return.
	_ = n.gossip.Leave(leaveTimeout)
	if closed := n.Kill(); closed != nil {
		return nil, errors.Join(err, closed)
	}
	return n, err
}

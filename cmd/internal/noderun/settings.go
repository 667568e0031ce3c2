package noderun

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
)

// Settings configure a node. The fields besides Config have the values of the flags of 'node'.
type Settings struct {
	cluster.Config
	// StopWait limits how long a stop waits for missing nodes.
	StopWait time.Duration

	InMemory bool
	CertsDir string
	// Key and KeyFile have gossip keys, from which Complete sets those of Config.
	Key, KeyFile string
	JoinToken    string
	// KeepLog is in MiB, MoveRate in bytes per second.
	KeepLog     int
	MoveRate    int
	DebugListen string
	Log         Logging
	// Given reports whether a flag was set.
	Given func(flag string) bool
	// reloadables are the parts that SIGHUP reloads; see [Settings.OnReload].
	reloadables []reloadable
}

// checkFlags checks the flags that package cluster does not know.
func (n *Settings) checkFlags() error {
	switch {
	case n.Dir != "" && n.InMemory:
		return exit.Errorf(exit.Usage, "--data-dir and --in-memory are mutually exclusive")
	case n.FinalizeAfter == 0:
		return exit.Errorf(exit.Usage, "--finalize-after is 0, but a finalized upgrade cannot be undone; use a time such as 24h, or -1s to finalize only by 'ringmaster upgrade finalize'")
	}
	return nil
}

// Validate checks all flags of which a configuration file may have a part. It reads no
// files.
func (n *Settings) Validate() error {
	if err := n.checkFlags(); err != nil {
		return err
	}
	if _, err := n.Log.Logger(io.Discard); err != nil {
		return err
	}
	if _, err := gossip.DecodeKey(n.Key); n.Key != "" && err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key: %w", err)
	}
	// Certificates and keys may come from flags.
	cfg := n.Config
	cfg.Insecure = true
	_, err := cfg.WithDefaults()
	return err
}

// Complete validates the flags and reads their files. The node will log to log.
func (n *Settings) Complete(log io.Writer) (err error) {
	if n.Dir == "" && !n.InMemory {
		return exit.Errorf(exit.Usage, "set --data-dir DIR, or --in-memory to store nothing")
	}
	if err := n.checkFlags(); err != nil {
		return err
	}
	if n.Logger, err = n.Log.Logger(log); err != nil {
		return err
	}
	n.ReplicaLimits.KeptLogBytes = n.KeepLog << 20
	n.ReplicaLimits.SnapshotRate = n.MoveRate
	if n.CertsDir != "" {
		if err := n.openCertificates(); err != nil {
			return err
		}
		file := filepath.Join(n.CertsDir, certdir.GossipKeyFile)
		if _, err := os.Stat(file); n.KeyFile == "" && !errors.Is(err, fs.ErrNotExist) {
			n.KeyFile = file
		}
		file = filepath.Join(n.CertsDir, certdir.AccessFile)
		if _, err := os.Stat(file); n.AccessFile == "" && !errors.Is(err, fs.ErrNotExist) {
			n.AccessFile = file
		}
	}
	n.OnReload("gossip keys", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadGossipKeys()
		if !changed {
			return "", err
		}
		return "new keys from " + n.GossipKeyFile, err
	})
	n.OnReload("access rules", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadAccess()
		if changed {
			return "new rules from " + n.AccessFile, err
		}
		return "", err
	})
	return n.readKeys()
}

// openCertificates reads the node's certificates. The node notices new ones; SIGHUP also
// reports what is wrong with them.
func (n *Settings) openCertificates() (err error) {
	if n.Certificates, err = certs.NewSource(n.CertsDir, certs.NodeOwner, n.Logger); err != nil {
		return certdir.LoadError(err, certs.NodeOwner)
	}
	n.OnReload("certificates", func(context.Context, *cluster.Node) (string, error) {
		changed, err := n.Certificates.Reload()
		if err != nil || !changed {
			return "", err
		}
		return "new files in " + n.CertsDir, nil
	})
	return nil
}

// readKeys decodes --gossip-key. A node with --gossip-key too has more keys than its file, so
// it does not follow the file.
func (n *Settings) readKeys() error {
	if n.Key == "" {
		n.GossipKeyFile = n.KeyFile
		return nil
	}
	key, err := gossip.DecodeKey(n.Key)
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key: %w", err) // without the key
	}
	n.GossipKeys = [][]byte{key}
	if n.KeyFile == "" {
		return nil
	}
	text, err := files.ReadText(n.KeyFile)
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key-file: %w", err)
	}
	more, err := gossip.ParseKeys(string(text))
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key-file %s: %w", n.KeyFile, err)
	}
	n.GossipKeys = append(n.GossipKeys, more...)
	return nil
}

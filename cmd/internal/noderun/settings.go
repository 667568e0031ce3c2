package noderun

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/memory"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// Settings configure a node. Most flags set a field of Config; the other fields are for what only the command does.
type Settings struct {
	cluster.Config
	// StopWait limits how long a stop waits for missing nodes.
	StopWait time.Duration

	InMemory bool
	// Port, if given, sets the three ports.
	Port     int
	CertsDir string
	// SecretFile has a cluster secret. CertHosts are further names for the certificate that the node issues with one.
	SecretFile string
	CertHosts  []string
	// SecretWarning is set by Preview if the secret does not fit the node's files.
	SecretWarning string
	// firstStart is set by Preview if the node will create its certificates from a secret.
	firstStart bool
	// PublicCertFile and PublicKeyFile have the certificate for browsers, from which Complete sets that of Config.
	PublicCertFile, PublicKeyFile string
	// Key and KeyFile have gossip keys, from which Complete sets those of Config.
	Key, KeyFile string
	JoinToken    string
	DebugListen  string
	Log          Logging
	// ChaosTasks is the file of the chaos run to which the node forwards its tasks.
	ChaosTasks string
	// Given reports whether a flag was set.
	Given func(flag string) bool
	// reloadables are the parts that SIGHUP reloads; see [Settings.OnReload].
	reloadables []reloadable
}

// checkFlags checks the flags that package cluster does not know.
func (s *Settings) checkFlags() error {
	switch {
	case s.Dir != "" && s.InMemory:
		return exit.Errorf(exit.Usage, "--data-dir and --in-memory are mutually exclusive")
	case s.ChaosTasks != "" && !s.AllowChaos:
		return exit.Errorf(exit.Usage, "--chaos-tasks needs --allow-chaos")
	case s.FinalizeAfter == 0:
		return exit.Errorf(exit.Usage, "--finalize-after is 0, but a finalized upgrade cannot be undone; "+
			"use a time such as 24h, or -1s to finalize only by 'ringmaster upgrade finalize'")
	}
	return s.checkLimits()
}

// Validate checks the settings without reading files. It accepts incomplete ones, because a
// configuration file may leave some to flags.
func (s *Settings) Validate() error {
	if err := s.checkFlags(); err != nil {
		return err
	}
	if _, err := s.Log.Logger(io.Discard); err != nil {
		return err
	}
	if _, err := gossip.DecodeKey(s.Key); s.Key != "" && err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key: %w", err)
	}
	if _, err := enroll.ParseToken(s.JoinToken); s.JoinToken != "" && err != nil {
		return exit.Errorf(exit.Usage, "--join-token: %w", err)
	}
	// Certificates and keys may come from flags, so nothing here may require them.
	cfg := s.Config
	cfg.Insecure, cfg.AccessFile = true, ""
	_, err := cfg.WithDefaults()
	return err
}

// Complete validates the settings and reads their files. It directs the node's log to log.
func (s *Settings) Complete(log io.Writer) (err error) {
	if s.Dir == "" && !s.InMemory {
		return exit.Errorf(exit.Usage, "set --data-dir DIR, or --in-memory to store nothing. On a laptop, --port 7420 is enough")
	}
	if err := s.checkFlags(); err != nil {
		return err
	}
	if err := s.checkRoom(memory.CheckLimit()); err != nil {
		return err
	}
	s.Logger, err = s.Log.Logger(log)
	if err != nil {
		return err
	}
	if s.TaskHandover == 0 {
		s.TaskHandover = -1 // in a Config, 0 means the default
	}
	s.completeLimits()
	if s.ChaosTasks != "" {
		s.DebugTrustCallers = true
		if err := scenarios.ForwardTasks(s.ChaosTasks, s.Behaviors); err != nil {
			return exit.Errorf(exit.Usage, "--chaos-tasks: %w", err)
		}
	}
	if s.CertsDir != "" {
		if err := s.openCertificates(); err != nil {
			return err
		}
		file := filepath.Join(s.CertsDir, certdir.GossipKeyFile)
		if _, err := os.Stat(file); s.KeyFile == "" && !errors.Is(err, fs.ErrNotExist) {
			s.KeyFile = file
		}
		file = filepath.Join(s.CertsDir, certdir.AccessFile)
		if _, err := os.Stat(file); s.AccessFile == "" && !errors.Is(err, fs.ErrNotExist) {
			s.AccessFile = file
		}
	}
	if err := s.openPublicCertificate(); err != nil {
		return err
	}
	s.OnReload("gossip keys", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadGossipKeys()
		if !changed {
			return "", err
		}
		return "new keys from " + s.GossipKeyFile, err
	})
	s.OnReload("access rules", func(_ context.Context, running *cluster.Node) (string, error) {
		changed, err := running.ReloadAccess()
		if changed {
			return "new rules from " + s.AccessFile, err
		}
		return "", err
	})
	return s.readKeys()
}

// liveQueriesFor returns the limit of live queries, or 0 for the default. Each can have its own
// connection, and a store that cannot open a file stops the node.
func liveQueriesFor(openFiles uint64) int {
	const byDefault = 50_000
	if most := openFiles / 4 * 3; most < byDefault {
		return int(most)
	}
	return 0
}

// openCertificates reads the node's certificates. The node notices new ones; SIGHUP also
// reports what is wrong with them.
func (s *Settings) openCertificates() (err error) {
	s.Certificates, err = certs.NewSource(s.CertsDir, certs.NodeOwner, s.Logger)
	if err != nil {
		return certdir.LoadError(err, certs.NodeOwner)
	}
	s.OnReload("certificates", func(context.Context, *cluster.Node) (string, error) {
		changed, err := s.Certificates.Reload()
		if err != nil || !changed {
			return "", err
		}
		return "new files in " + s.CertsDir, nil
	})
	return nil
}

// ReadPublicCertificate reads the files of --public-cert and --public-key. It returns nil without them.
func (s *Settings) ReadPublicCertificate() (*certs.Source, error) {
	switch {
	case s.PublicCertFile == "" && s.PublicKeyFile == "":
		return nil, nil
	case s.PublicCertFile == "":
		return nil, exit.Errorf(exit.Usage, "--public-key needs --public-cert")
	}
	source, err := certs.NewPublicSource(s.PublicCertFile, cmp.Or(s.PublicKeyFile, s.PublicCertFile), s.Logger)
	switch {
	case errors.Is(err, fs.ErrPermission):
		return nil, exit.Errorf(exit.Usage, "--public-cert and --public-key: %w; let the node's user or group read the file, "+
			"and enter the directories of the file and of its link's target", err)
	case err != nil:
		return nil, exit.Errorf(exit.Usage, "--public-cert and --public-key: %w", err)
	}
	return source, nil
}

func (s *Settings) openPublicCertificate() error {
	source, err := s.ReadPublicCertificate()
	if source == nil || s.firstStart {
		return err
	}
	s.PublicCertificate = source
	s.OnReload("public certificate", func(context.Context, *cluster.Node) (string, error) {
		changed, err := source.Reload()
		if !changed {
			return "", err
		}
		return "new certificate from " + s.PublicCertFile, nil
	})
	return nil
}

// readKeys decodes --gossip-key. With that flag, a node has more keys than its key file, so it
// does not reload the file.
func (s *Settings) readKeys() error {
	if s.Key == "" {
		s.GossipKeyFile = s.KeyFile
		return nil
	}
	key, err := gossip.DecodeKey(s.Key)
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key: %w", err) // without the key
	}
	s.GossipKeys = [][]byte{key}
	if s.KeyFile == "" {
		return nil
	}
	text, err := files.ReadText(s.KeyFile)
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key-file: %w", err)
	}
	more, err := gossip.ParseKeys(string(text))
	if err != nil {
		return exit.Errorf(exit.Usage, "--gossip-key-file %s: %w", s.KeyFile, err)
	}
	s.GossipKeys = append(s.GossipKeys, more...)
	return nil
}

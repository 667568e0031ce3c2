package certs

import (
	"bytes"
	"crypto/tls"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// checkInterval is the minimum time between two checks for new files.
const checkInterval = 3 * time.Second

// Source provides the current certificates of a directory. It looks for new files when a
// certificate is needed, so new connections use them, and existing ones continue. Files
// that are incomplete or do not match are reported and change nothing. Its methods are safe
// for concurrent use.
type Source struct {
	dir string
	// load reads the files. previous is nil the first time.
	load    func(previous *loaded) (*loaded, error)
	logger  *slog.Logger
	current atomic.Pointer[loaded]

	// mu guards the fields below.
	mu      sync.Mutex
	checked time.Time
	// problem is the last error; it is logged when it is found twice, because files
	// are replaced one by one.
	problem error
	logged  bool
}

// NewSource reads the certificates of an owner from a directory. Logger may be nil.
func NewSource(dir, owner string, logger *slog.Logger) (*Source, error) {
	return newSource(dir, logger, func(*loaded) (*loaded, error) { return load(dir, owner) })
}

func newSource(dir string, logger *slog.Logger, load func(previous *loaded) (*loaded, error)) (*Source, error) {
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	l, err := load(nil)
	if err != nil {
		return nil, err
	}
	s := &Source{dir: dir, load: load, logger: logger, checked: time.Now()}
	s.current.Store(l)
	return s, nil
}

// Dir returns the directory.
func (s *Source) Dir() string { return s.dir }

// Config returns the current certificates for one connection, as a client or as a server
// that requires a client certificate. Get a new one for each connection, and clone it before
// you change it.
func (s *Source) Config() *tls.Config {
	s.check()
	return s.current.Load().config
}

// Server returns a config for a server that runs as long as the process: each new connection
// uses the current certificates.
func (s *Source) Server(auth tls.ClientAuthType) *tls.Config {
	adapted := func() *tls.Config {
		c := s.Config().Clone()
		c.ClientAuth = auth
		c.NextProtos = []string{"h2", "http/1.1"}
		// A resumed session would skip the check against the current CAs.
		c.SessionTicketsDisabled = true
		return c
	}
	c := adapted()
	c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return adapted(), nil }
	return c
}

// check reloads changed files, if the last check was some time ago.
func (s *Source) check() {
	if !s.mu.TryLock() {
		return // another connection checks
	}
	defer s.mu.Unlock()
	if time.Since(s.checked) < checkInterval {
		return
	}
	_, err := s.reload()
	if err == nil {
		return
	}
	again := s.problem != nil && s.problem.Error() == err.Error()
	if again && !s.logged {
		s.logger.Warn("new certificates are unusable; the previous ones stay in use", "dir", s.dir, "error", err)
	}
	s.problem, s.logged = err, again
}

// Problem returns why the files have been unusable for some seconds, or nil.
func (s *Source) Problem() error {
	s.check()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.logged {
		return nil
	}
	return s.problem
}

// Reload reads the files immediately, for example on SIGHUP. It reports whether the
// certificates changed. After an error, the previous ones stay in use.
func (s *Source) Reload() (changed bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reload()
}

func (s *Source) reload() (changed bool, err error) {
	s.checked = time.Now()
	if s.current.Load().unchanged() {
		s.problem, s.logged = nil, false
		return false, nil
	}
	l, err := s.load(s.current.Load())
	if err != nil {
		return false, err
	}
	s.current.Store(l)
	s.problem, s.logged = nil, false
	attributes := []any{"dir", s.dir, "authorities", len(l.roots)}
	if pairs := l.config.Certificates; len(pairs) > 0 {
		attributes = append(attributes, "expires", pairs[0].Leaf.NotAfter)
	}
	s.logger.Info("new certificates are in use", attributes...)
	return true, nil
}

// unchanged reports whether the files still have the content that was loaded.
func (l *loaded) unchanged() bool {
	for file, text := range l.files {
		if now, err := os.ReadFile(file); err != nil || !bytes.Equal(now, text) {
			return false
		}
	}
	return true
}

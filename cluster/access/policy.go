package access

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/files"
)

// reloadInterval is how often the policy checks its file for changes.
const reloadInterval = 2 * time.Second

// Config configures a Policy.
type Config struct {
	// File is the access file; see [File].
	File string
	// HistoryFile keeps the edits of the access file across restarts, so that they can be merged
	// with the edits of other nodes. Default: they are kept in memory.
	HistoryFile string
	// OIDCCAFile is a PEM file of CAs to trust for OIDC issuers, besides the system's CAs.
	OIDCCAFile string
	// IsNode reports whether a certificate belongs to a member of the cluster. Default: none
	// does.
	IsNode func(*x509.Certificate) bool
	// NodeToken is the bearer token of the cluster's nodes, if they have no certificates. Default:
	// there is none.
	NodeToken string
	// Logger gets the problems of the file. Default: no log.
	Logger *slog.Logger
}

// Policy authenticates clients by the rules in a file, which it reads again when it changes.
// Its methods are safe for concurrent use.
type Policy struct {
	cfg   Config
	rules atomic.Pointer[ruleSet]

	// followers are the connections whose rights can change while they are open.
	followers struct {
		sync.Mutex
		all map[*follower]struct{}
	}

	// mu guards store. Requests and probes never wait for it.
	mu    sync.Mutex
	store store
	// problem is the result of Problem.
	problem atomic.Pointer[error]

	// now is the clock for the age of issuers' keys.
	now     func() time.Time
	stop    context.CancelFunc
	life    context.Context //nolint:containedctx // the life of the policy, not of a call
	running sync.WaitGroup
}

// New reads the access file and returns its policy, which the caller closes.
func New(cfg Config) (*Policy, error) { return newPolicy(cfg, time.Now) }

func newPolicy(cfg Config, now func() time.Time) (*Policy, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.IsNode == nil {
		cfg.IsNode = func(*x509.Certificate) bool { return false }
	}
	if _, err := issuerRoots(cfg.OIDCCAFile); err != nil {
		return nil, err
	}
	p := &Policy{cfg: cfg, now: now, store: store{name: cfg.File, stateFile: cfg.HistoryFile}}
	if err := p.store.load(); err != nil {
		cfg.Logger.Warn("the history of the access file is unusable and begins again", "file", cfg.HistoryFile, "error", err)
	}
	p.followers.all = make(map[*follower]struct{})
	p.life, p.stop = context.WithCancel(context.Background())
	if _, err := p.Reload(); err != nil {
		p.stop()
		return nil, err
	}
	p.running.Go(p.watch)
	return p, nil
}

// Close stops the policy from reading its file.
func (p *Policy) Close() {
	p.stop()
	p.running.Wait()
}

func (p *Policy) watch() {
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	for {
		select {
		case <-p.life.Done():
			return
		case <-ticker.C:
		}
		p.refreshKeys()
		p.mu.Lock()
		outdated := p.store.outdated()
		p.mu.Unlock()
		if outdated {
			_, _ = p.Reload() // it logs the error
		}
	}
}

func (p *Policy) refreshKeys() {
	for _, i := range p.rules.Load().issuers {
		i.refresh()
	}
}

// Reload reads the file immediately and reports whether it has changed. After an error, the
// previous rules stay in force.
func (p *Policy) Reload() (changed bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer files.Lock(p.cfg.File)()
	broken := p.store.unusable != nil
	p.read()
	if p.store.unusable != nil && p.rules.Load() == nil {
		return false, p.store.unusable
	}
	return p.apply() || (broken && p.store.unusable == nil), p.store.unusable
}

// read adds the edits in the file to the rules in force, unless the new text has a mistake that [Parse] skips.
func (p *Policy) read() {
	s := &p.store
	current, seen := s.current, s.seen
	s.read()
	if s.current == current {
		return
	}
	// A node without a history can't tell whether a shadowed rule is new. It may be in force on all other nodes.
	if err := checkEdit(s.seen, cmp.Or(current, s.current).file); err != nil {
		s.current, s.seen = current, seen
		s.unusable = fmt.Errorf("access file %s: %w", s.name, err)
	}
}

// inheritedMistake returns a mistake in rules that an earlier release or a merge has put in force. They stay in force, so that
// an upgrade neither stops a node nor locks clients out, and a correction on one node reaches all.
func (p *Policy) inheritedMistake() error {
	err := checkEdit(p.store.current.text, new(File))
	if _, isShadowed := errors.AsType[*shadowedError](err); isShadowed {
		return fmt.Errorf("the rules of access file %s are in force despite a mistake: %w", p.cfg.File, err)
	} else if err != nil {
		return fmt.Errorf("an earlier release accepted %s, and its rules are in force as if this part were missing: %w", p.cfg.File, err)
	}
	return nil
}

// apply stores the current version and puts it in force. It reports whether its text is new.
func (p *Policy) apply() (changed bool) {
	s := &p.store
	before := p.rules.Load()
	s.write()
	problem := cmp.Or(s.unusable, s.unwritten, s.unsaved)
	if s.unusable != nil {
		problem = fmt.Errorf("the previous rules stay in force: %w", problem)
	} else if problem == nil {
		problem = p.inheritedMistake()
	}
	// The texts of failed writes differ in the names of temporary files.
	if old := p.problem.Swap(&problem); problem != nil &&
		(old == nil || *old == nil || (s.unusable != nil && (*old).Error() != problem.Error())) {
		p.cfg.Logger.Error("the access file needs attention", "error", problem)
	}
	if before != nil && before.version == s.current {
		return false
	}
	p.rules.Store(newRuleSet(p, s.current, before))
	if before != nil && bytes.Equal(before.text, s.current.text) {
		return false
	}
	if before != nil {
		if revision := s.current.file.Revision; revision > 0 && revision < before.file.Revision {
			p.cfg.Logger.Warn("the access file has a lower revision than before, so it counts as an old copy: "+
				"entries that it lacks return only if another node still has them; to edit it, increase the revision",
				"file", p.cfg.File, "before", before.file.Revision, "missing_tokens", missingTokens(before.file, s.current.file))
		}
		p.notifyFollowers()
		p.cfg.Logger.Info("new access rules are in force", "file", p.cfg.File, "revision", s.current.file.Revision)
	}
	return true
}

// missingTokens names the tokens that worked with one file, and that its successor lacks.
func missingTokens(before, after *File) (names []string) {
	for _, old := range before.Tokens {
		if !old.Revoked && !slices.ContainsFunc(after.Tokens, func(t Token) bool { return t.Hash == old.Hash }) {
			names = append(names, old.Name)
		}
	}
	return names
}

// Shared returns the file as nodes pass it on to each other, and its revision. Revision 0 means
// that they don't.
func (p *Policy) Shared() (text []byte, revision uint64) {
	rules := p.rules.Load()
	return rules.shared(), rules.file.Revision
}

// Adopt merges the edits in the file of another node into this node's, and reports whether that
// has changed. Files without a revision are not merged.
func (p *Policy) Adopt(text []byte) (adopted bool, err error) {
	if own, _ := p.Shared(); bytes.Equal(text, own) {
		return false, nil
	}
	theirs, err := parseVersion(text)
	if err != nil {
		return false, fmt.Errorf("the access file of another node: %w", err)
	}
	if theirs.history == nil {
		return false, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	defer files.Lock(p.cfg.File)()
	// The file may have an edit that the policy has not noticed yet.
	p.read()
	if p.store.current.history != nil {
		var merged *version
		merged, err = p.store.current.merge(theirs)
		if err == nil {
			p.store.current = merged
		} else {
			err = fmt.Errorf("cannot merge the access file of another node: %w", err)
		}
	}
	return p.apply(), err
}

// Problem is why the file differs from the rules in force, such as a mistake in it, or nil.
func (p *Policy) Problem() error { return *p.problem.Load() }

// IssuerProblems are the errors of the OIDC issuers whose keys could not be fetched.
func (p *Policy) IssuerProblems() []error {
	var problems []error
	issuers := p.rules.Load().issuers
	for _, name := range slices.Sorted(maps.Keys(issuers)) {
		if err := issuers[name].problem(); err != nil {
			problems = append(problems, err)
		}
	}
	return problems
}

// Credentials are what a client presents.
type Credentials struct {
	// Token is the bearer token; empty: none.
	Token string
	// Certificate is the verified client certificate; nil: none.
	Certificate *x509.Certificate
	// Behalf is the identity that a node sends with a forwarded request; see
	// [HeaderIdentity]. Other clients cannot use it.
	Behalf string
	// Forwarded means that a node has forwarded the request.
	Forwarded bool

	malformed bool
}

// HeaderIdentity carries the identity of the caller in a request that a node forwards.
const HeaderIdentity = "Ringmaster-Identity"

// CredentialsOf returns the credentials of a request.
func CredentialsOf(r *http.Request) Credentials {
	c := Credentials{Behalf: r.Header.Get(HeaderIdentity)}
	switch given := r.Header["Authorization"]; {
	case len(given) == 1:
		scheme, token, _ := strings.Cut(strings.TrimSpace(given[0]), " ")
		c.Token = strings.TrimSpace(token)
		c.malformed = c.Token == "" || !strings.EqualFold(scheme, "Bearer")
	case len(given) > 1:
		c.malformed = true
	}
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		c.Certificate = r.TLS.PeerCertificates[0]
	}
	return c
}

// Errors of Authenticate. They are for the node's log, not for the client.
var (
	ErrNoCredentials = errors.New("neither a certificate nor a token")
	ErrUnknownToken  = errors.New("unknown token")
	ErrRevoked       = errors.New("revoked")
	ErrExpired       = errors.New("expired")
)

// Authenticate returns the identity of a client. A token takes precedence over a certificate.
func (p *Policy) Authenticate(ctx context.Context, c Credentials) (*Identity, error) {
	rules := p.rules.Load()
	switch {
	case c.malformed:
		return nil, errors.New("the Authorization header is not 'Bearer TOKEN'")
	case c.Token != "" && subtle.ConstantTimeCompare([]byte(c.Token), []byte(p.cfg.NodeToken)) == 1:
		return nodeIdentity(c, "node", time.Time{})
	case c.Token != "":
		return rules.token(ctx, c.Token)
	case c.Certificate == nil:
		return nil, ErrNoCredentials
	}
	cert := c.Certificate
	if err := rules.checkCertificate(cert); err != nil {
		return nil, fmt.Errorf("certificate of %s: %w", nameOf(cert), err)
	}
	if !p.cfg.IsNode(cert) {
		return rules.certificate(cert), nil
	}
	return nodeIdentity(c, nameOf(cert), cert.NotAfter)
}

// nodeIdentity returns the identity of a node, or of the client whose request it forwards.
func nodeIdentity(c Credentials, name string, expires time.Time) (*Identity, error) {
	if c.Behalf != "" {
		return identityFrom(c.Behalf)
	}
	if c.Forwarded {
		return nil, fmt.Errorf("node %s forwarded a request without the caller's identity; start it with the same access file", name)
	}
	return (&Identity{Name: name, Roles: []string{RoleAdmin}, Node: true, expires: expires}).complete(), nil
}

// Revoked reports whether the access file revokes a certificate.
func (p *Policy) Revoked(cert *x509.Certificate) bool {
	return errors.Is(p.rules.Load().checkCertificate(cert), ErrRevoked)
}

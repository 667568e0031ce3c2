package access

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/messages"
)

// This file takes revocations from sources that must not grant anything: backups, and clients whose own rights may be outdated.

// Errors of [Policy.Revoke] and [Policy.AdoptRevocations].
var (
	ErrNoRevision = errors.New("the access file has no revision, so nodes don't change it")
	ErrOtherEdits = errors.New("the file has other edits than revocations")
)

// Revocations returns the credentials that the rules revoke, and the tokens that edits have removed.
func (p *Policy) Revocations() *messages.Revocations { return p.rules.Load().revocations() }

func (v *version) revocations() *messages.Revocations {
	r := &messages.Revocations{}
	for _, t := range v.file.Tokens {
		if t.Revoked {
			r.Tokens = append(r.Tokens, t.id())
		}
	}
	if v.history != nil {
		for path, s := range v.history.Settings {
			if id, isToken := strings.CutPrefix(path, tokensList+"/"); isToken && s.Value == "" && !strings.ContainsAny(id, "/*") {
				r.Tokens = append(r.Tokens, id)
			}
		}
	}
	slices.Sort(r.Tokens)
	for _, c := range v.file.Certificates {
		if c.Revoked {
			r.Certificates = append(r.Certificates, c.Name)
		}
	}
	for _, u := range v.file.Users {
		r.Users = append(r.Users, u.Name)
	}
	return r
}

// Revoke revokes credentials, as an edit of this node's file. It returns those that worked until now, such as "token web".
func (p *Policy) Revoke(r *messages.Revocations) (revoked []string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer files.Lock(p.cfg.File)()
	p.read()
	defer p.apply()
	return p.store.revoke(r)
}

// AdoptRevocations is [Policy.Adopt] for the revocations in a file. It returns [ErrOtherEdits] if it has left something out.
func (p *Policy) AdoptRevocations(text []byte) error {
	theirs, err := parseVersion(text)
	if err != nil || theirs.history == nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	defer files.Lock(p.cfg.File)()
	p.read()
	defer p.apply()
	if p.store.current.history == nil {
		return nil
	}
	// The merge tells new revocations from those that were lifted since. Its history is dropped: its author chose the numbers in it.
	merged, err := p.store.current.merge(theirs)
	if err != nil {
		return err
	}
	if _, err := p.store.revoke(merged.revocations()); err != nil {
		return err
	}
	if !sameRules(p.store.current.file, merged.file) {
		return ErrOtherEdits
	}
	return nil
}

func (s *store) revoke(r *messages.Revocations) (revoked []string, err error) {
	f, revoked := s.current.file.withRevocations(r)
	h := s.current.history
	switch {
	case revoked == nil:
		return nil, nil
	case h == nil:
		return revoked, ErrNoRevision
	}
	next, err := resolve(h.record(h.values(), f, false), s.current, s.current)
	s.current = cmp.Or(next, s.current)
	return revoked, err
}

// withRevocations returns a copy of the file that has the revocations, and describes the new ones.
func (f *File) withRevocations(r *messages.Revocations) (_ *File, revoked []string) {
	next := &File{
		Revision: f.Revision, Tokens: slices.Clone(f.Tokens), Certificates: slices.Clone(f.Certificates), OIDC: f.OIDC,
		Users: slices.Clone(f.Users),
	}
	for i := range next.Tokens {
		if t := &next.Tokens[i]; !t.Revoked && slices.Contains(r.GetTokens(), t.id()) {
			t.Revoked = true
			revoked = append(revoked, "token "+t.Name)
		}
	}
	for _, name := range r.GetCertificates() {
		rule := CertificateRule{Name: name, Revoked: true}
		switch at := slices.IndexFunc(next.Certificates, func(c CertificateRule) bool { return c.Name == name }); {
		case at < 0:
			next.Certificates = append(next.Certificates, rule)
		case next.Certificates[at].Revoked:
			continue
		default:
			next.Certificates[at] = rule
		}
		revoked = append(revoked, "certificate "+name)
	}
	known := make(map[string]bool, len(f.Users))
	for _, u := range f.Users {
		known[u.Name] = true
	}
	for _, name := range r.GetUsers() {
		if !known[name] {
			known[name] = true
			next.Users = append(next.Users, UserRule{Name: name, Revoked: true})
			revoked = append(revoked, "user "+name)
		}
	}
	return next, revoked
}

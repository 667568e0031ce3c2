package certdir

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// Pair is a certificate in the directory or below.
type Pair struct {
	Dir, owner string
	// Readmitted is the name of its owner, if a renewal has replaced a certificate that was revoked by its serial number.
	Readmitted string
}

// pairs lists the certificates of nodes and clients that have a key beside them.
func (d *Dir) pairs() ([]Pair, error) {
	files, err := Files(d.Path)
	var list []Pair
	for _, file := range files {
		dir := filepath.Dir(file)
		owner := strings.TrimSuffix(filepath.Base(file), ".crt")
		if (owner == certs.NodeOwner || owner == certs.ClientOwner) && exists(filepath.Join(dir, owner+".key")) {
			list = append(list, Pair{Dir: dir, owner: owner})
		}
	}
	return list, err
}

// File is the path of the certificate.
func (p Pair) File() string { return filepath.Join(p.Dir, p.owner+".crt") }

// Renew replaces all certificates of nodes and clients, after it has replaced the CA if ca is
// set. rotating reports whether a previous CA is still accepted.
func (d *Dir) Renew(ca bool) (renewed []Pair, rotating bool, err error) {
	authority, lifetime, err := d.issuer()
	if err != nil {
		return nil, false, err
	}
	if ca {
		authority, err = certs.Rotate(d.Path, certs.Options{})
		if errors.Is(err, certs.ErrRotating) {
			return nil, false, exit.Errorf(exit.Usage, "%w; renew certificates with 'ringmaster certs renew', "+
				"or remove the previous CA with 'ringmaster certs renew --finish-ca'", err)
		}
		if err != nil {
			return nil, false, err
		}
	}
	pairs, err := d.pairs()
	if err != nil {
		return nil, false, err
	}
	revoked := d.revokedNames()
	for i, pair := range pairs {
		old, err := certs.Load(pair.Dir, pair.owner)
		if err != nil {
			return nil, false, exit.Errorf(exit.Usage, "%w", err)
		}
		leaf := old.Certificates[0].Leaf
		if revokedOnlyBySerial(leaf, revoked) {
			pairs[i].Readmitted = leaf.Subject.CommonName
		}
		next, err := authority.Renew(leaf, lifetime)
		if err != nil {
			return nil, false, err
		}
		if err := errors.Join(certs.WriteFile(filepath.Join(pair.Dir, certs.CAFile), authority.Roots()),
			next.Write(pair.Dir, pair.owner)); err != nil {
			return nil, false, err
		}
		// The operator copies this directory to its node again, which must not undo a rotation of the gossip key. The node merges an
		// old access file with its own.
		if pair.owner == certs.NodeOwner && pair.Dir != d.Path && exists(filepath.Join(pair.Dir, GossipKeyFile)) {
			if err := d.copyShared(pair.Dir, GossipKeyFile); err != nil {
				return nil, false, err
			}
		}
	}
	return pairs, authority.Rotating(), nil
}

// FinishCA removes the previous CA, unless the directory still has a certificate from it or
// confirm returns an error. It returns the name of the remaining CA, which confirm also gets,
// and whether the directory had another one.
func (d *Dir) FinishCA(confirm func(issuer string) error) (issuer string, removed bool, err error) {
	authority, err := d.authority()
	if err != nil {
		return "", false, err
	}
	pairs, err := d.pairs()
	if err != nil {
		return "", false, err
	}
	issuer = authority.Certificate().Subject.String()
	for _, pair := range pairs {
		c, err := certs.Load(pair.Dir, pair.owner)
		if err != nil {
			return "", false, exit.Errorf(exit.Usage, "%w", err)
		}
		if leaf := c.Certificates[0].Leaf; leaf.Issuer.String() != issuer {
			return "", false, exit.Errorf(exit.Usage, "%s was issued by the previous CA %s; run 'ringmaster certs renew%s' first",
				pair.File(), leaf.Issuer, d.Flag())
		}
	}
	if err := confirm(issuer); err != nil {
		return "", false, err
	}
	before := authority
	authority, err = certs.FinishRotation(d.Path)
	if err != nil {
		return "", false, err
	}
	removed = before.Rotating() || !bytes.Equal(before.Roots(), authority.Roots())
	for _, pair := range pairs {
		if err := certs.WriteFile(filepath.Join(pair.Dir, certs.CAFile), authority.Roots()); err != nil {
			return "", false, err
		}
	}
	return issuer, removed, nil
}

// Flag is the --certs-dir flag for suggested commands; empty for the default.
func (d *Dir) Flag() string {
	if d.Path == "certs" {
		return ""
	}
	return " --certs-dir " + term.Quote(d.Path)
}

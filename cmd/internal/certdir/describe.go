package certdir

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Certificate describes one certificate in a file.
type Certificate struct {
	File    string `json:"file"`
	Subject string `json:"subject"`
	// Names are the DNS names and IP addresses that the certificate is valid for.
	Names    []string  `json:"names"`
	Roles    []string  `json:"roles,omitempty"`
	CA       bool      `json:"ca"`
	Issuer   string    `json:"issuer"`
	Expires  time.Time `json:"expires"`
	DaysLeft int       `json:"days_left"`
	// Problem is why nodes or clients reject the certificate; empty: none is known.
	Problem string `json:"problem,omitempty"`
}

// Files returns a file, or the certificate files in a directory and below.
func Files(path string) ([]string, error) {
	var list []string
	err := filepath.WalkDir(path, func(file string, entry fs.DirEntry, err error) error {
		ending := strings.ToLower(filepath.Ext(file))
		if err == nil && !entry.IsDir() &&
			(file == path || (slices.Contains([]string{".crt", ".pem", ".cer"}, ending) && !strings.HasPrefix(entry.Name(), "."))) {
			list = append(list, file)
		}
		return err
	})
	return list, err
}

// Describe reads the certificates in a file and checks whether they can be used now.
func Describe(file string, now time.Time) ([]Certificate, error) {
	chain, err := certs.Read(file)
	if err != nil {
		return nil, err
	}
	var list []Certificate
	for i, c := range chain {
		v := Certificate{
			File: file, Subject: c.Subject.String(), Names: append([]string{}, c.DNSNames...), Roles: certs.Roles(c), CA: c.IsCA,
			Issuer: c.Issuer.String(), Expires: c.NotAfter.UTC(), DaysLeft: int(math.Round(c.NotAfter.Sub(now).Hours() / 24)),
		}
		for _, ip := range c.IPAddresses {
			v.Names = append(v.Names, ip.String())
		}
		switch {
		case now.After(c.NotAfter):
			v.Problem = "expired on " + c.NotAfter.Format(time.DateOnly)
		case now.Before(c.NotBefore):
			v.Problem = "not valid before " + c.NotBefore.Format(time.RFC3339) + "; check the clock"
		case i == 0 && !c.IsCA:
			v.Problem = pairProblem(file, chain)
		}
		list = append(list, v)
	}
	return list, nil
}

// pairProblem compares a certificate with its key and with the ca.crt beside it, if they
// exist.
func pairProblem(file string, chain []*x509.Certificate) string {
	dir := filepath.Dir(file)
	owner := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	if _, err := certs.Load(dir, owner); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err.Error()
	}
	authorities, err := certs.Read(filepath.Join(dir, certs.CAFile))
	if err != nil {
		return "" // certificates of other programs have other places for it
	}
	roots := x509.NewCertPool()
	between := x509.NewCertPool()
	for _, c := range authorities {
		roots.AddCert(c)
	}
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	verify := func(usage x509.ExtKeyUsage) error {
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{usage}})
		return err
	}
	if err := verify(x509.ExtKeyUsageAny); err != nil {
		return fmt.Sprintf("not issued by a CA in %s: %v", filepath.Join(dir, certs.CAFile), err)
	}
	// A single node works with a certificate that is only for servers, and reports that itself.
	connects := owner == certs.ClientOwner || (owner == certs.NodeOwner && !apitypes.ServerOnly(chain[0]))
	if connects && verify(x509.ExtKeyUsageClientAuth) != nil {
		return "nodes refuse it: its extended key usage, or that of one of its CAs, lacks client authentication"
	}
	return ""
}

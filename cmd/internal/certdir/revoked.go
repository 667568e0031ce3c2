package certdir

import (
	"crypto/x509"
	"math/big"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// revokedNames returns the names and serial numbers that the directory's access file revokes; none if that is unreadable.
func (d *Dir) revokedNames() (names []string) {
	f, err := access.ReadFile(filepath.Join(d.Path, AccessFile))
	if err != nil {
		return nil
	}
	for _, c := range f.Certificates {
		if c.Revoked {
			names = append(names, c.Name)
		}
	}
	return names
}

// checkNotRevoked refuses a name whose certificates no node would accept.
func (d *Dir) checkNotRevoked(name string) error {
	if slices.Contains(d.revokedNames(), name) {
		return exit.Errorf(exit.Usage, "the name %s is revoked; choose another one, or remove its entry from %s and increase the revision",
			name, filepath.Join(d.Path, AccessFile))
	}
	return nil
}

// revokedOnlyBySerial reports whether a renewal would end the revocation of a certificate.
func revokedOnlyBySerial(cert *x509.Certificate, revoked []string) bool {
	return !slices.Contains(revoked, cert.Subject.CommonName) && slices.ContainsFunc(revoked, func(name string) bool {
		serial, ok := new(big.Int).SetString(strings.TrimPrefix(strings.ToLower(strings.ReplaceAll(name, ":", "")), "0x"), 16)
		return ok && serial.Cmp(cert.SerialNumber) == 0
	})
}

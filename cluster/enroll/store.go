package enroll

import (
	"cmp"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// keepExpired is how long expired and revoked tokens are kept, to explain rejections.
const keepExpired = 30 * 24 * time.Hour

// store keeps tokens in a directory beside the CA's key, one file each, without secrets. Nodes
// that share the directory see each other's tokens. Its callers hold Server.mu.
type store struct{ dir string }

// record is the stored form of a token.
type record struct {
	ID         string    `json:"id"`
	SecretHash string    `json:"secret_hash"`
	Created    time.Time `json:"created"`
	Expires    time.Time `json:"expires"`
	Uses       int       `json:"uses"`
	Revoked    time.Time `json:"revoked,omitzero"`
	UsedBy     []use     `json:"used_by,omitempty"`
	Creator    creator   `json:"creator,omitzero"`
}

// use is a node that received a certificate.
type use struct {
	Name string `json:"name"`
	// KeyHash identifies the node by its public key: it may repeat the request.
	KeyHash string    `json:"key_hash"`
	Time    time.Time `json:"time"`
	Address string    `json:"address"`
}

// Reasons to reject a token. They are for the operator, not for the new node.
var (
	errUnknown = errors.New("unknown token: it is from another cluster, or was deleted after it expired")
	errRotated = errors.New("created before the CA was replaced")
	errSecret  = errors.New("wrong secret")

	errCreatorRevoked = errors.New("created with a token or certificate that is revoked now")
)

func (s *store) file(id string) string { return filepath.Join(s.dir, id+".json") }

func (s *store) read(id string) (*record, error) {
	if b, err := hex.DecodeString(id); err != nil || len(b) != idBytes {
		return nil, errUnknown // it must not name another file
	}
	text, err := os.ReadFile(s.file(id))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errUnknown
	}
	r := &record{}
	if err == nil {
		err = json.Unmarshal(text, r)
	}
	if err != nil {
		return nil, fmt.Errorf("read join token %s: %w", id, err)
	}
	return r, nil
}

func (s *store) write(r *record) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return files.Replace(s.file(r.ID), append(text, '\n'), 0o600)
}

// list returns all tokens, the newest first, and deletes old ones.
func (s *store) list(now time.Time) ([]*record, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var all []*record
	for _, e := range entries {
		id, is := strings.CutSuffix(e.Name(), ".json")
		if !is || strings.HasPrefix(id, ".") {
			continue
		}
		r, err := s.read(id)
		if err != nil {
			return nil, err
		}
		if now.Sub(r.Expires) > keepExpired {
			if err := files.Remove(s.file(id)); err != nil {
				return nil, err
			}
			continue
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b *record) int { return cmp.Or(b.Created.Compare(a.Created), strings.Compare(a.ID, b.ID)) })
	return all, nil
}

// predates reports whether a token was created with an earlier CA. A cluster's first CA accepts any ID, because older releases
// chose it at random.
func predates(ca *certs.Authority, id, secretHash string) bool {
	return lineage.IsSuccessor(ca.Certificate().Subject) && id != idOf(secretHash, certs.Hash(ca.Certificate()))
}

// check returns why a token does not admit a node with a key, or nil.
func (r *record) check(secret, keyHash string, now time.Time) error {
	again := slices.ContainsFunc(r.UsedBy, func(u use) bool { return u.KeyHash == keyHash })
	switch {
	case subtle.ConstantTimeCompare([]byte(hashOf(secret)), []byte(r.SecretHash)) != 1:
		return errSecret
	case !r.Revoked.IsZero():
		return fmt.Errorf("revoked at %s", r.Revoked.Format(time.RFC3339))
	case now.After(r.Expires):
		return fmt.Errorf("expired at %s", r.Expires.Format(time.RFC3339))
	case !again && len(r.UsedBy) >= r.Uses:
		last := r.UsedBy[len(r.UsedBy)-1]
		return fmt.Errorf("used up: it admitted %s from %s at %s", last.Name, last.Address, last.Time.Format(time.RFC3339))
	}
	return nil
}

// use admits a node: sign returns its certificate, which counts as a use. The same node may
// repeat the request.
func (s *store) use(id, secret string, u use, sign func(by creator, earlier string) (name string, err error)) error {
	r, err := s.read(id)
	if err == nil {
		err = r.check(secret, u.KeyHash, u.Time)
	}
	if err != nil {
		return &rejection{err}
	}
	at := slices.IndexFunc(r.UsedBy, func(before use) bool { return before.KeyHash == u.KeyHash })
	earlier := ""
	if at >= 0 {
		earlier = r.UsedBy[at].Name
	}
	u.Name, err = sign(r.Creator, earlier)
	if err != nil {
		return err
	}
	if at >= 0 {
		r.UsedBy[at] = u
	} else {
		r.UsedBy = append(r.UsedBy, u)
	}
	return s.write(r)
}

// rejection is the reason to reject a token.
type rejection struct{ error }

func (r *rejection) Unwrap() error { return r.error }

// revoke ends a token.
func (s *store) revoke(id string, now time.Time) (*record, error) {
	r, err := s.read(id)
	if err != nil || !r.Revoked.IsZero() {
		return r, err
	}
	r.Revoked = now
	return r, s.write(r)
}

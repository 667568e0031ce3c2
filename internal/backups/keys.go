package backups

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"
)

var (
	// ErrNoIdentity means that a backup is encrypted, and no identity was given.
	ErrNoIdentity = errors.New("it is encrypted, and no identity was given")
	// ErrWrongIdentity means that a backup is encrypted for other identities than the given ones.
	ErrWrongIdentity = errors.New("it is encrypted for other identities than the given ones")
)

// CheckRecipients returns an error unless a backup can be encrypted for all of the public keys.
func CheckRecipients(keys []string) error {
	_, err := parseRecipients(keys)
	return err
}

// CheckIdentities returns an error unless each text has secret keys, as an identity file does.
func CheckIdentities(texts []string) error {
	_, err := parseIdentities(texts)
	return err
}

// Encrypt returns a writer that encrypts for the public keys. Its Close writes the rest.
func Encrypt(out io.Writer, keys []string) (io.WriteCloser, error) {
	recipients, err := parseRecipients(keys)
	if err != nil {
		return nil, err
	}
	return age.Encrypt(out, recipients...)
}

// Decrypt decrypts the output of Encrypt. Each identity is the text of an identity file.
func Decrypt(content []byte, identities []string) ([]byte, error) {
	plain, err := Decrypting(bytes.NewReader(content), identities)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

// Decrypting is [Decrypt] for a stream.
func Decrypting(from io.Reader, identities []string) (io.Reader, error) {
	keys, err := parseIdentities(identities)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return nil, ErrNoIdentity
	}
	plain, err := age.Decrypt(from, keys...)
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong {
		return nil, ErrWrongIdentity
	}
	return plain, err
}

// parseRecipients never quotes a key in an error: it may be a secret one.
func parseRecipients(keys []string) ([]age.Recipient, error) {
	var all []age.Recipient
	for i, key := range keys {
		if strings.Contains(strings.ToUpper(key), "AGE-SECRET-KEY-") {
			return nil, fmt.Errorf("recipient %d is a secret key; use its public key, which begins with age1", i+1)
		}
		parsed, err := age.ParseRecipients(strings.NewReader(strings.TrimSpace(key))) //nolint:staticcheck // schedules have X25519 keys
		if err != nil {
			return nil, fmt.Errorf("recipient %d is not a public key of age, which begins with age1; check that it is complete", i+1)
		}
		all = append(all, parsed...)
	}
	if slices.ContainsFunc(all, func(r age.Recipient) bool { return postQuantum(r) != postQuantum(all[0]) }) {
		// age refuses this mix, because the weakest key decides the strength. But age-keygen and 'backup keygen' make different
		// types, and replacing a key takes both for a while.
		for i, r := range all {
			all[i] = unlabeled{r}
		}
	}
	return all, nil
}

// unlabeled hides the labels by which age tells post-quantum recipients from others.
type unlabeled struct{ age.Recipient }

func postQuantum(r age.Recipient) bool {
	_, is := r.(*age.HybridRecipient)
	return is
}

func parseIdentities(texts []string) ([]age.Identity, error) {
	var all []age.Identity
	for _, text := range texts {
		parsed, err := age.ParseIdentities(strings.NewReader(text))
		text = strings.TrimSpace(text)
		switch {
		case err == nil:
			all = append(all, parsed...)
		case strings.HasPrefix(text, "age1"):
			return nil, errors.New("the identity is a public key; use the file with the line AGE-SECRET-KEY-")
		case strings.HasPrefix(text, "age-encryption.org/"), strings.HasPrefix(text, "-----BEGIN AGE"):
			return nil, errors.New("the identity is encrypted; decrypt it with 'age --decrypt' first")
		default:
			return nil, fmt.Errorf("invalid identity: %w; use a file from 'ringmaster backup keygen' or age-keygen", err)
		}
	}
	return all, nil
}

// oneTimeKey returns a key pair that age can use together with another recipient.
func oneTimeKey(other age.Recipient) (age.Identity, age.Recipient, error) {
	if postQuantum(other) {
		id, err := age.GenerateHybridIdentity()
		if err != nil {
			return nil, nil, err
		}
		return id, id.Recipient(), nil
	}
	id, err := age.GenerateX25519Identity() //nolint:staticcheck // the other recipient is not post-quantum either
	if err != nil {
		return nil, nil, err
	}
	return id, id.Recipient(), nil
}

// NewKey returns the text of a new identity file, in the format of age-keygen, and its public key.
func NewKey() (identity, recipient string, err error) {
	id, err := age.GenerateX25519Identity() //nolint:staticcheck // nodes of 0.7.0 accept only this type beside a schedule's X25519 keys
	if err != nil {
		return "", "", err
	}
	return fmt.Sprintf("# public key: %s\n%s\n", id.Recipient(), id), id.Recipient().String(), nil
}

package certdir

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// Where commands find a cluster secret. No flag takes the secret itself, because other users can read command lines.
const (
	SecretVariable = "RINGMASTER_CLUSTER_SECRET"
	SecretFlag     = "cluster-secret-file"
)

// PrintSecret is the command that prints a current secret.
const PrintSecret = "ringmaster certs secret --certs-dir DATA_DIR/certs"

const (
	// secretPrefix starts the text of a secret. The rest is a JSON object with the files by name, in gzip and then in base64.
	// The checksum of gzip reveals a text that was cut or mistyped.
	secretPrefix = "rmcluster1_"
	// secretBytesMax limits the files of a secret.
	secretBytesMax = 16 << 20
)

// secretFiles are those that all nodes share. Only a rotation has the last one.
var secretFiles = []string{certs.CAFile, certs.CAKeyFile, GossipKeyFile, AccessFile, lineage.CrossFile}

// A Secret is all that a machine needs to become a node: the CA with its key, the gossip keys and the access file.
type Secret struct {
	// Source names where the secret came from, for messages.
	Source    string
	files     map[string]string
	authority *certs.Authority
}

// NewSecret generates the secret of a new cluster.
func NewSecret() (s *Secret, err error) {
	dir, err := os.MkdirTemp("", "ringmaster-secret-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, files.RemoveAll(dir)) }() // the key must not stay behind unnoticed
	if err := errors.Join(createCA(dir), ensureGossipKey(dir)); err != nil {
		return nil, err
	}
	return (&Dir{Path: dir}).Secret()
}

// Secret returns the current secret of the directory's cluster.
func (d *Dir) Secret() (*Secret, error) {
	if _, err := d.authority(); err != nil {
		return nil, err
	}
	texts := map[string]string{}
	for _, name := range secretFiles {
		text, err := files.ReadText(filepath.Join(d.Path, name))
		switch {
		case err == nil:
			texts[name] = string(text)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, exit.Errorf(exit.Usage, "--certs-dir: %w", err)
		case name == AccessFile:
			return nil, exit.Errorf(exit.Usage, "%s has no %s; first run 'ringmaster access init' on each node", d.Path, name)
		}
	}
	s, err := secretOf(texts)
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%s: %w", d.Path, err)
	}
	s.Source = d.Path
	return s, nil
}

func secretOf(texts map[string]string) (*Secret, error) {
	for _, name := range []string{GossipKeyFile, AccessFile} {
		if texts[name] == "" {
			return nil, fmt.Errorf("%s is missing or empty", name)
		}
	}
	authority, err := certs.OpenFiles(texts)
	return &Secret{files: texts, authority: authority}, err
}

// Text returns the secret as one word, which needs no quotes in a shell, a file of variables or YAML.
func (s *Secret) Text() string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_ = json.NewEncoder(w).Encode(s.files) // writing to memory cannot fail
	_ = w.Close()
	return secretPrefix + base64.RawURLEncoding.EncodeToString(packed.Bytes())
}

// File returns the text of one of the secret's files.
func (s *Secret) File(name string) string { return s.files[name] }

// ReadSecret returns the secret in a file or, without a file, in the environment. It returns nil if there is none.
func ReadSecret(file string) (*Secret, error) {
	text := os.Getenv(SecretVariable)
	source := SecretVariable
	switch {
	case strings.Contains(file, secretPrefix):
		return nil, exit.Errorf(exit.Usage, "--%s needs the name of a file; put the secret itself into %s", SecretFlag, SecretVariable)
	case file != "":
		content, err := ReadCredential(file)
		if err != nil {
			return nil, exit.Errorf(exit.Usage, "--%s: %w", SecretFlag, err)
		}
		text, source = string(content), file
	case strings.TrimSpace(text) == "":
		return nil, nil
	}
	s, err := parseSecret(text)
	if errors.Is(err, errNoSecret) && file == "" && exists(strings.TrimSpace(text)) {
		return nil, exit.Errorf(exit.Usage, "%s has the name of a file; put that into %[1]s_FILE", source)
	}
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "%s %w", source, err)
	}
	s.Source = source
	return s, nil
}

// SecretInstead is [ReadSecret] for a directory without a CA. With one, it returns nil, because stored files may be newer.
func (d *Dir) SecretInstead(file string) (*Secret, error) {
	if d.Path != "" && d.HasCA() {
		return nil, nil
	}
	return ReadSecret(file)
}

// Errors of parseSecret. They follow the secret's source, and never contain its text.
var (
	errNoSecret  = errors.New("has no cluster secret; it is not a password, so generate one with 'ringmaster certs secret'")
	errCutSecret = errors.New("has an incomplete or damaged cluster secret; copy the whole line that 'ringmaster certs secret' printed")
)

// parseSecret ignores quotes, spaces and line breaks, and the variable's name if a whole line of a .env file was copied.
func parseSecret(text string) (*Secret, error) {
	text = strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.In(r, unicode.Quotation_Mark, unicode.Cf) || r == '`' {
			return -1
		}
		return r
	}, text)
	text = strings.TrimPrefix(strings.TrimPrefix(text, "export"), SecretVariable+"=")
	encoded, found := strings.CutPrefix(text, secretPrefix)
	const longerThanPasswords = 200
	switch {
	case strings.Count(text, secretPrefix) > 1:
		return nil, errors.New("has several cluster secrets; keep only the current one")
	case !found && len(text) < longerThanPasswords:
		return nil, errNoSecret
	case !found:
		return nil, errors.New("does not start with " + secretPrefix + ", so it is not a cluster secret, or has lost its beginning")
	}
	texts, err := unpack(encoded)
	if err != nil {
		return nil, errCutSecret
	}
	s, err := secretOf(texts)
	if err != nil {
		return nil, fmt.Errorf("has an unusable cluster secret: %w", err)
	}
	return s, nil
}

func unpack(encoded string) (texts map[string]string, err error) {
	packed, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	object, err := io.ReadAll(io.LimitReader(r, secretBytesMax))
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(object, &texts)
	return texts, err
}

var secretText = regexp.MustCompile(secretPrefix + `[\w-]+`)

// HideSecrets removes cluster secrets from a text, such as an error about a flag that was given one by mistake.
func HideSecrets(text string) string { return secretText.ReplaceAllString(text, "(a cluster secret)") }

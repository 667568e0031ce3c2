package backups

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"filippo.io/age"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/messages"
)

// target is where the files of a new backup go: a temporary directory, or a store.
type target interface {
	// create begins a file. It replaces one of the same name.
	create(name string) (fileWriter, error)
	// written opens the finished files.
	written() (*stored, error)
	// publish gives the backup its name. names has all files, in the order for a tar file.
	publish(names []string, at time.Time) error
	// abort deletes the files, unless publish has succeeded.
	abort() error
}

// fileWriter writes one file of a target.
type fileWriter interface {
	io.Writer
	// commit makes the file durable.
	commit() error
	// discard ends the file instead of commit. The target's abort deletes what remains of it.
	discard()
}

// WriteError is a failure of the directory or the store that a backup is written to.
type WriteError struct{ err error }

func (e *WriteError) Error() string { return e.err.Error() }

func (e *WriteError) Unwrap() error { return e.err }

func writeError(err error) error {
	if err == nil {
		return nil
	}
	return &WriteError{err}
}

// Draft is a backup that is being written. Several goroutines may write files, each a different one;
// the other methods are for one goroutine. It ends with a successful Commit, or with Abort.
type Draft struct {
	location string
	target   target
	// recipients is empty for a backup in the clear. Otherwise, it includes the recipient for identities: a
	// key that exists only in this Draft, so that a writer without a secret key can read its files back.
	recipients []age.Recipient
	identities []age.Identity

	mu    sync.Mutex
	files map[string]storedSum
}

// storedSum describes the stored bytes of an encrypted file.
type storedSum struct {
	size   int64
	sha256 []byte
}

// Create begins a backup at a location that has no backup yet, encrypted if there are recipients. ctx limits
// all requests to a store, except the requests of Abort.
func Create(ctx context.Context, location string, recipients []string) (*Draft, error) {
	p, err := parse(location)
	if err != nil {
		return nil, err
	}
	if temporary.MatchString(p.name()) {
		return nil, fmt.Errorf("%s has the name of an incomplete backup; choose another one", p)
	}
	d := &Draft{location: p.String(), files: map[string]storedSum{}}
	d.recipients, err = parseRecipients(recipients)
	if err != nil {
		return nil, err
	}
	if len(d.recipients) > 0 {
		identity, recipient, err := oneTimeKey(d.recipients[0])
		if err != nil {
			return nil, err
		}
		d.identities = []age.Identity{identity}
		d.recipients = append(d.recipients, recipient)
	}
	if p.remote() {
		d.target, err = claim(ctx, p, location)
	} else {
		d.target, err = createDirectory(p.path)
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}

// Location returns where the backup will be.
func (d *Draft) Location() string { return d.location }

// Abort deletes the files, unless Commit has succeeded.
func (d *Draft) Abort() error { return d.target.abort() }

// File is a file that is being written. It ends with Commit or Discard. Its errors are of type
// [*WriteError].
type File struct {
	out fileWriter
	// The other fields are for an encrypted file.
	encrypter io.WriteCloser
	record    func()
}

type counter struct {
	hash.Hash
	size int64
}

func (c *counter) Write(p []byte) (int, error) {
	c.size += int64(len(p))
	return c.Hash.Write(p)
}

// File begins a file. It replaces the file of an earlier attempt.
func (d *Draft) File(name string) (*File, error) {
	if len(d.recipients) == 0 {
		return d.clearFile(name)
	}
	name += encryptedSuffix
	out, err := d.target.create(name)
	if err != nil {
		return nil, writeError(err)
	}
	c := &counter{Hash: sha256.New()}
	encrypter, err := age.Encrypt(io.MultiWriter(out, c), d.recipients...)
	if err != nil {
		out.discard()
		return nil, writeError(err)
	}
	return &File{out: out, encrypter: encrypter, record: func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.files[name] = storedSum{c.size, c.Sum(nil)}
	}}, nil
}

// Write implements io.Writer.
func (f *File) Write(p []byte) (int, error) {
	var out io.Writer = f.out
	if f.encrypter != nil {
		out = f.encrypter
	}
	n, err := out.Write(p)
	return n, writeError(err)
}

// Commit makes the file durable.
func (f *File) Commit() error {
	if f.encrypter != nil {
		if err := f.encrypter.Close(); err != nil {
			f.Discard()
			return writeError(err)
		}
		f.record()
	}
	return writeError(f.out.commit())
}

// Discard gives up the file.
func (f *File) Discard() { f.out.discard() }

// Written opens the files that were committed so far. The result has no manifest and no checksums.
func (d *Draft) Written() (*Files, error) {
	s, err := d.target.written()
	if err != nil {
		return nil, err
	}
	return &Files{stored: s, identities: d.identities, disconnect: func() {}}, nil
}

// Commit writes the checksums and the manifest, and so completes the backup.
func (d *Draft) Commit(m *messages.BackupManifest) error {
	text, err := protojson.MarshalOptions{Multiline: true, UseProtoNames: true}.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode the manifest: %w", err)
	}
	text = append(text, '\n')
	sum := sha256.Sum256(text)
	sums := appendSum(nil, ManifestName, sum[:])
	names := []string{ManifestName, SumsName}
	for _, f := range m.GetFiles() {
		sums = appendSum(sums, f.GetName(), f.GetSha256())
		names = append(names, f.GetName())
	}
	if err := writeFile(d.File, SumsName, sums); err != nil {
		return err
	}
	if err := writeFile(d.File, ManifestName, text); err != nil {
		return err
	}
	if len(d.recipients) > 0 {
		names, err = d.writeSummary(m)
		if err != nil {
			return err
		}
	}
	return d.target.publish(names, time.Unix(0, m.GetTime()))
}

// writeSummary writes the files that an encrypted backup has in the clear, and returns the names of
// all its files.
func (d *Draft) writeSummary(m *messages.BackupManifest) ([]string, error) {
	s := summaryOf(m)
	names := slices.Sorted(maps.Keys(d.files))
	var sums []byte
	for _, name := range names {
		s.Files[name] = d.files[name].size
		sums = appendSum(sums, name, d.files[name].sha256)
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode the summary: %w", err)
	}
	text = append(text, '\n')
	sum := sha256.Sum256(text)
	if err := writeFile(d.clearFile, SumsName, appendSum(sums, summaryName, sum[:])); err != nil {
		return nil, err
	}
	return append([]string{summaryName, SumsName}, names...), writeFile(d.clearFile, summaryName, text)
}

func (d *Draft) clearFile(name string) (*File, error) {
	out, err := d.target.create(name)
	if err != nil {
		return nil, writeError(err)
	}
	return &File{out: out}, nil
}

func writeFile(create func(string) (*File, error), name string, content []byte) error {
	f, err := create(name)
	if err != nil {
		return err
	}
	if _, err := f.Write(content); err != nil {
		f.Discard()
		return err
	}
	return f.Commit()
}

package backups

import (
	"context"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"

	"github.com/ringmaster/ringmaster/messages"
)

// Files are the decrypted files of a backup. Any number of goroutines may read them until Close.
type Files struct {
	// Manifest matches its checksum.
	Manifest *messages.BackupManifest
	// Sums are the checksums of the decrypted files.
	Sums Sums

	stored *stored
	// identities is empty unless the backup is encrypted.
	identities []age.Identity
	disconnect func()
}

// Open opens a backup and reads its manifest. Each identity is the text of an identity file. ctx
// also limits later reads from a store.
func Open(ctx context.Context, location string, identities []string) (*Files, error) {
	keys, err := parseIdentities(identities)
	if err != nil {
		return nil, err
	}
	p, bucket, done, err := connect(location)
	if err != nil {
		return nil, err
	}
	if p.unfinished() {
		done()
		return nil, fmt.Errorf("the backup %s is incomplete: it was interrupted, or is still being written", location)
	}
	s, err := scan(ctx, p, bucket)
	if err != nil {
		done()
		return nil, fmt.Errorf("open the backup: %w", err)
	}
	f := &Files{stored: s, disconnect: done}
	if err := f.load(keys); err != nil {
		f.Close()
		return nil, fmt.Errorf("the backup %s: %w", location, err)
	}
	return f, nil
}

func (f *Files) load(identities []age.Identity) (err error) {
	if f.stored.foreign != nil {
		return f.stored.foreign
	}
	if !f.stored.encrypted() {
		f.Manifest, f.Sums, err = readManifest(f.Open)
		return err
	}
	sum, err := f.stored.summary()
	if err != nil {
		return err
	}
	f.identities = identities
	if len(identities) == 0 {
		return ErrNoIdentity
	}
	f.Manifest, f.Sums, err = readManifest(f.Open)
	if err != nil {
		return err
	}
	if want := summaryOf(f.Manifest); sum.ID != want.ID || sum.Cluster != want.Cluster || !sum.Time.Equal(want.Time) {
		return fmt.Errorf("%s and %s describe different backups", summaryName, ManifestName+encryptedSuffix)
	}
	return nil
}

// Encrypted reports whether the backup is stored encrypted.
func (f *Files) Encrypted() bool { return len(f.identities) > 0 }

// Partitions returns the number of files besides the manifest, the summary and the checksums.
func (f *Files) Partitions() int {
	if f.Encrypted() {
		return len(f.stored.files) - 4
	}
	return len(f.stored.files) - 2
}

// Size returns the stored size of a file, and whether it exists.
func (f *Files) Size(name string) (int64, bool) {
	if f.Encrypted() {
		name += encryptedSuffix
	}
	stored, has := f.stored.files[name]
	return stored.size, has
}

// Close closes the files and the connections to the store.
func (f *Files) Close() {
	f.stored.close()
	f.disconnect()
}

// Open returns the content of a file, which it decrypts if the backup is encrypted.
func (f *Files) Open(name string) (io.ReadCloser, error) {
	if !f.Encrypted() {
		return f.stored.open(name)
	}
	in, err := f.stored.open(name + encryptedSuffix)
	if err != nil {
		return nil, err
	}
	source := &watchedReader{from: in}
	plain, err := age.Decrypt(source, f.identities...)
	if err == nil {
		return struct {
			io.Reader
			io.Closer
		}{plain, in}, nil
	}
	in.Close()
	if source.err != nil {
		return nil, source.err
	}
	if _, wrong := errors.AsType[*age.NoIdentityMatchError](err); wrong && name == ManifestName {
		return nil, ErrWrongIdentity
	}
	return nil, fmt.Errorf("%s is damaged: %.200q", name+encryptedSuffix, err.Error())
}

// watchedReader keeps the error of a reader, which age would report as an invalid header.
type watchedReader struct {
	from io.Reader
	err  error
}

func (w *watchedReader) Read(p []byte) (int, error) {
	n, err := w.from.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}

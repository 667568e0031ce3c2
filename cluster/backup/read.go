package backup

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// Reader reads a backup. Any number of goroutines may use it until Close.
type Reader struct {
	location string
	manifest *messages.BackupManifest
	files    *backups.Files
}

// Open is like [OpenFrom], for a backup that is not encrypted.
func Open(path string) (*Reader, error) { return OpenFrom(context.Background(), path) }

// OpenFrom opens a backup: a directory, an archive, or s3://BUCKET/PREFIX/NAME. It checks the
// manifest, and the names and sizes of the files. Their content is checked when it is read.
//
// An encrypted backup needs one of its identities; each is the text of an identity file of age. The
// address and the credentials of a store come from the variables and files that AWS's tools use. ctx
// also limits the later reads from a store.
func OpenFrom(ctx context.Context, location string, identities ...string) (*Reader, error) {
	files, err := backups.Open(ctx, location, identities)
	if err != nil {
		return nil, err
	}
	r := &Reader{location: location, manifest: files.Manifest, files: files}
	if err := r.checkManifest(); err != nil {
		r.Close()
		return nil, fmt.Errorf("the backup %s: %w", location, err)
	}
	return r, nil
}

// Close closes the files. They were only read, so there is no error to return.
func (r *Reader) Close() { r.files.Close() }

// Location returns where the backup is.
func (r *Reader) Location() string { return r.location }

// Manifest implements Source.
func (r *Reader) Manifest() *messages.BackupManifest { return r.manifest }

// checkManifest compares the manifest with the files.
func (r *Reader) checkManifest() error {
	m := r.manifest
	if m.GetFormat() > Format {
		return fmt.Errorf("format %d is newer than this program, which reads formats up to %d; use a newer program", m.GetFormat(), Format)
	}
	n := m.GetTable().GetPartitionCount()
	if m.GetFormat() == 0 || m.GetId() == "" || n == 0 || n > backups.PartitionsMax {
		return fmt.Errorf("invalid %s: format %d, id %q, %d partitions", manifestName, m.GetFormat(), m.GetId(), n)
	}
	if len(m.GetFiles()) != int(n)+1 || r.files.Partitions() != int(n)+1 {
		return fmt.Errorf("%d partition files found, but %s lists %d for %d partitions",
			r.files.Partitions(), manifestName, len(m.GetFiles()), n+1)
	}
	for p, f := range m.GetFiles() {
		name := backups.FileName(uint64(p))
		switch size, found := r.files.Size(name); {
		case f.GetPartition() != uint64(p) || f.GetName() != name || !found:
			return fmt.Errorf("the file of partition %d is missing or has another name in %s", p, manifestName)
		case !r.files.Encrypted() && uint64(size) != f.GetBytes():
			return fmt.Errorf("%s has %d bytes, but %s lists %d", name, size, manifestName, f.GetBytes())
		case !r.files.Sums.Has(name, f.GetSha256()):
			return fmt.Errorf("%s and %s have different checksums for %s", manifestName, backups.SumsName, name)
		}
	}
	return nil
}

// read passes the file of a partition to consume, which reads all of it, and then compares the file
// with its checksum.
func (r *Reader) read(partition uint64, consume func(io.Reader, *messages.BackupFile) error) error {
	if partition >= uint64(len(r.manifest.GetFiles())) {
		return fmt.Errorf("the backup %s has no partition %d", r.location, partition)
	}
	f := r.manifest.GetFiles()[partition]
	content, err := r.files.Open(f.GetName())
	if err != nil {
		return err
	}
	defer content.Close()
	hash := sha256.New()
	if err := consume(io.TeeReader(content, hash), f); err != nil {
		return err
	}
	if !bytes.Equal(hash.Sum(nil), f.GetSha256()) {
		return fmt.Errorf("%s is damaged: its SHA-256 is %x, but %s lists %x", f.GetName(), hash.Sum(nil), manifestName, f.GetSha256())
	}
	return nil
}

// Check compares the file of a partition with its checksum, without decoding it.
func (r *Reader) Check(partition uint64) error {
	return r.read(partition, func(content io.Reader, f *messages.BackupFile) error {
		if _, err := io.Copy(io.Discard, content); err != nil {
			return fmt.Errorf("read %s: %w", f.GetName(), err)
		}
		return nil
	})
}

// Chunks implements Source.
func (r *Reader) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	return r.RawChunks(partition, func(_ []byte, c *messages.BackupChunk) error { return visit(c) })
}

// RawChunks visits the chunks of a partition in order, each encoded and decoded. After the last one,
// it compares the file with its checksum.
func (r *Reader) RawChunks(partition uint64, visit func(raw []byte, c *messages.BackupChunk) error) error {
	return r.read(partition, func(content io.Reader, f *messages.BackupFile) error {
		in := bufio.NewReaderSize(content, 64<<10)
		check := &rows.BackupCheck{}
		for !check.Done() {
			raw, c, err := ReadChunk(in)
			if err == nil {
				err = check.Add(partition, c)
			}
			if err != nil {
				return fileError(f, err)
			}
			if err := visit(raw, c); err != nil {
				return err
			}
		}
		_, err := in.ReadByte()
		if err != nil && !errors.Is(err, io.EOF) {
			return fileError(f, err)
		}
		if err == nil || check.Rows() != f.GetRows() || check.Chunks() != f.GetChunks() {
			return fmt.Errorf("%s has at least %d rows in %d chunks, but %s lists %d in %d",
				f.GetName(), check.Rows(), check.Chunks(), manifestName, f.GetRows(), f.GetChunks())
		}
		return nil
	})
}

// fileError tells damage from a failure to read.
func fileError(f *messages.BackupFile, err error) error {
	if cause := backups.ReadFailure(err); cause != nil {
		return cause
	}
	return fmt.Errorf("%s is damaged: %w", f.GetName(), err)
}

// ReadChunk reads the next chunk of a stream.
func ReadChunk(in *bufio.Reader) (raw []byte, c *messages.BackupChunk, err error) {
	size, err := binary.ReadUvarint(in)
	if err != nil {
		return nil, nil, fmt.Errorf("the last chunk is missing: %w", err)
	}
	if size > chunkBytesMax {
		return nil, nil, fmt.Errorf("a chunk has %d bytes; at most %d are allowed", size, chunkBytesMax)
	}
	// ReadAll allocates only for data that exists, whatever size says.
	raw, err = io.ReadAll(io.LimitReader(in, int64(size)))
	if err != nil || uint64(len(raw)) != size {
		return nil, nil, fmt.Errorf("incomplete chunk: %w", errors.Join(err, io.ErrUnexpectedEOF))
	}
	c = &messages.BackupChunk{}
	if err := (proto.UnmarshalOptions{RecursionLimit: 20}).Unmarshal(raw, c); err != nil {
		return nil, nil, fmt.Errorf("invalid chunk: %w", err)
	}
	return raw, c, nil
}

package backup

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// Writer writes a backup. Several goroutines may write partitions, each a different one; the
// other methods are for one goroutine. It ends with a successful Finish, or with Abort.
type Writer struct {
	draft *backups.Draft
}

// Create is like [CreateAt], without encryption.
func Create(path string) (*Writer, error) { return CreateAt(context.Background(), path) }

// CreateAt starts a backup at a location that must not exist: s3://BUCKET/PREFIX/NAME, an archive if
// the path ends with .tar, else a directory. With recipients, which are public keys of age, the backup
// is encrypted for each of them. ctx limits all requests to a store, except the requests of Abort.
func CreateAt(ctx context.Context, location string, recipients ...string) (*Writer, error) {
	draft, err := backups.Create(ctx, location, recipients)
	if err != nil {
		return nil, err
	}
	return &Writer{draft}, nil
}

// Path returns the location of the backup.
func (w *Writer) Path() string { return w.draft.Location() }

// Abort removes the files of an unfinished backup.
func (w *Writer) Abort() error { return w.draft.Abort() }

// PartitionWriter writes the file of one partition. For a store, it holds 5 MiB in memory; more
// once the file exceeds 9 GiB.
type PartitionWriter struct {
	file  *backups.File
	hash  hash.Hash
	check rows.BackupCheck
	out   *messages.BackupFile
	// failed is the error of a write.
	failed error
}

// Partition creates the file of a partition. It replaces the file of an earlier attempt.
func (w *Writer) Partition(partition uint64) (*PartitionWriter, error) {
	name := backups.FileName(partition)
	file, err := w.draft.File(name)
	if err != nil {
		return nil, fmt.Errorf("create the file of partition %d: %w", partition, err)
	}
	return &PartitionWriter{file: file, hash: sha256.New(), out: &messages.BackupFile{Partition: partition, Name: name}}, nil
}

// Add checks the next chunk and writes it.
func (p *PartitionWriter) Add(c *messages.BackupChunk) error {
	if err := p.check.Add(p.out.GetPartition(), c); err != nil {
		return fmt.Errorf("partition %d: %w", p.out.GetPartition(), err)
	}
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(c)
	if err != nil {
		return fmt.Errorf("partition %d: encode chunk %d: %w", p.out.GetPartition(), c.GetNumber(), err)
	}
	if c.GetLast() {
		p.out.Index = c.GetApplied().GetIndex()
		p.out.Term = c.GetApplied().GetTerm()
	}
	for _, part := range [][]byte{binary.AppendUvarint(nil, uint64(len(data))), data} {
		if _, err := io.MultiWriter(p.file, p.hash).Write(part); err != nil {
			p.failed = fmt.Errorf("write the file of partition %d: %w", p.out.GetPartition(), err)
			return p.failed
		}
		p.out.Bytes += uint64(len(part))
	}
	return nil
}

// Close makes the file durable and returns its description. It returns an error if the last chunk is
// missing.
func (p *PartitionWriter) Close() (*messages.BackupFile, error) {
	if p.failed == nil && !p.check.Done() {
		p.failed = fmt.Errorf("the data of partition %d ends after chunk %d", p.out.GetPartition(), p.check.Chunks())
	}
	if p.failed != nil {
		p.file.Discard()
		return nil, p.failed
	}
	if err := p.file.Commit(); err != nil {
		return nil, fmt.Errorf("write the file of partition %d: %w", p.out.GetPartition(), err)
	}
	p.out.Rows = p.check.Rows()
	p.out.Chunks = p.check.Chunks()
	p.out.Sha256 = p.hash.Sum(nil)
	return p.out, nil
}

// ReadBack opens the stored partitions before Finish, with the manifest that Finish will get. It needs
// no identity, even if the backup is encrypted.
func (w *Writer) ReadBack(m *messages.BackupManifest) (*Reader, error) {
	files, err := w.draft.Written()
	if err != nil {
		return nil, err
	}
	return &Reader{location: w.Path(), manifest: m, files: files}, nil
}

// Finish writes the manifest, which completes the backup.
func (w *Writer) Finish(m *messages.BackupManifest) error {
	m.Format = formatOf(m)
	return w.draft.Commit(m)
}

package backup

import (
	"archive/tar"
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Writer writes a backup. Several goroutines may write partitions, each a different one; the
// other methods are for one goroutine.
type Writer struct {
	path    string
	partial string // the temporary directory
	archive bool
}

// Only the owner can read the files of a backup: they have the state of every actor.
const (
	directoryMode = 0o700
	fileMode      = 0o600
)

// Create starts a backup at a path that must not exist: an archive if it ends with .tar, else
// a directory.
func Create(path string) (*Writer, error) {
	path = filepath.Clean(path)
	if _, err := os.Lstat(path); err == nil {
		return nil, fmt.Errorf("%s already exists; choose another path", path)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("check %s: %w", path, err)
	}
	if err := os.MkdirAll(filepath.Dir(path), directoryMode); err != nil {
		return nil, fmt.Errorf("create the directory for the backup: %w", err)
	}
	partial, err := os.MkdirTemp(filepath.Dir(path), filepath.Base(path)+".partial-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary directory next to %s: %w", path, err)
	}
	return &Writer{path: path, partial: partial, archive: strings.HasSuffix(path, ".tar")}, nil
}

// Path returns the path of the backup.
func (w *Writer) Path() string { return w.path }

// Abort removes the temporary files.
func (w *Writer) Abort() error { return os.RemoveAll(w.partial) }

// PartitionWriter writes the file of one partition.
type PartitionWriter struct {
	file  *os.File
	buf   *bufio.Writer
	hash  hash.Hash
	check rows.BackupCheck
	out   *messages.BackupFile
}

// Partition creates the file of a partition. It replaces that of an earlier attempt.
func (w *Writer) Partition(partition uint64) (*PartitionWriter, error) {
	name := fileName(partition)
	file, err := os.OpenFile(filepath.Join(w.partial, name), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, fileMode)
	if err != nil {
		return nil, fmt.Errorf("create the file of partition %d: %w", partition, err)
	}
	return &PartitionWriter{
		file: file, buf: bufio.NewWriterSize(file, 1<<20), hash: sha256.New(),
		out: &messages.BackupFile{Partition: partition, Name: name},
	}, nil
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
		p.out.Index, p.out.Term = c.GetApplied().GetIndex(), c.GetApplied().GetTerm()
	}
	for _, part := range [][]byte{binary.AppendUvarint(nil, uint64(len(data))), data} {
		if _, err := io.MultiWriter(p.buf, p.hash).Write(part); err != nil {
			return fmt.Errorf("write the file of partition %d: %w", p.out.GetPartition(), err)
		}
		p.out.Bytes += uint64(len(part))
	}
	return nil
}

// Close syncs the file and returns its description. It returns an error if the last chunk is
// missing.
func (p *PartitionWriter) Close() (*messages.BackupFile, error) {
	err := errors.Join(p.buf.Flush(), p.file.Sync(), p.file.Close())
	if err != nil {
		return nil, fmt.Errorf("write the file of partition %d: %w", p.out.GetPartition(), err)
	}
	if !p.check.Done() {
		return nil, fmt.Errorf("the data of partition %d ends after chunk %d", p.out.GetPartition(), p.check.Chunks())
	}
	p.out.Rows, p.out.Chunks, p.out.Sha256 = p.check.Rows(), p.check.Chunks(), p.hash.Sum(nil)
	return p.out, nil
}

// Finish writes the manifest and renames the backup to its final path.
func (w *Writer) Finish(m *messages.BackupManifest) error {
	m.Format = formatOf(m)
	text, err := protojson.MarshalOptions{Multiline: true, UseProtoNames: true}.Marshal(m)
	if err != nil {
		return fmt.Errorf("encode the manifest: %w", err)
	}
	text = append(text, '\n')
	sum := sha256.Sum256(text)
	sums := fmt.Appendf(nil, "%x  %s\n", sum, manifestName)
	for _, f := range m.GetFiles() {
		sums = fmt.Appendf(sums, "%x  %s\n", f.GetSha256(), f.GetName())
	}
	for name, content := range map[string][]byte{manifestName: text, sumsName: sums} {
		if err := writeSynced(filepath.Join(w.partial, name), content); err != nil {
			return err
		}
	}
	from := w.partial
	if w.archive {
		from = w.partial + ".tar"
		if err := w.pack(from, m); err != nil {
			return errors.Join(err, os.Remove(from))
		}
	}
	if err := syncDirectory(w.partial); err != nil {
		return err
	}
	if err := os.Rename(from, w.path); err != nil {
		return fmt.Errorf("rename the backup: %w", err)
	}
	if w.archive {
		if err := os.RemoveAll(w.partial); err != nil {
			return fmt.Errorf("remove the temporary files: %w", err)
		}
	}
	return syncDirectory(filepath.Dir(w.path))
}

func writeSynced(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fileMode)
	if err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

func syncDirectory(path string) error {
	d, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("sync the directory: %w", err)
	}
	if err := errors.Join(d.Sync(), d.Close()); err != nil {
		return fmt.Errorf("sync the directory %s: %w", path, err)
	}
	return nil
}

// pack creates an archive of the files, with the manifest first.
func (w *Writer) pack(path string, m *messages.BackupManifest) error {
	out, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fileMode)
	if err != nil {
		return fmt.Errorf("create the archive: %w", err)
	}
	buf := bufio.NewWriterSize(out, 1<<20)
	t := tar.NewWriter(buf)
	names := []string{manifestName, sumsName}
	for _, f := range m.GetFiles() {
		names = append(names, f.GetName())
	}
	for _, name := range names {
		if err := w.packFile(t, name, time.Unix(0, m.GetTime())); err != nil {
			return errors.Join(fmt.Errorf("pack %s: %w", name, err), out.Close())
		}
	}
	if err := errors.Join(t.Close(), buf.Flush(), out.Sync(), out.Close()); err != nil {
		return fmt.Errorf("write the archive: %w", err)
	}
	return nil
}

func (w *Writer) packFile(t *tar.Writer, name string, at time.Time) error {
	file, err := os.Open(filepath.Join(w.partial, name))
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	err = t.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: info.Size(), Mode: fileMode, ModTime: at.Truncate(time.Second)})
	if err != nil {
		return err
	}
	_, err = io.Copy(t, file)
	return err
}

package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Reader reads a backup. Any number of goroutines may use it until Close.
type Reader struct {
	path     string
	manifest *messages.BackupManifest
	files    map[string]*io.SectionReader
	closers  []io.Closer
}

// Open opens a backup, a directory or an archive. It checks the manifest, and the names and
// sizes of the files. Their content is checked when it is read; see Check.
func Open(path string) (*Reader, error) {
	r := &Reader{path: path, files: map[string]*io.SectionReader{}}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("open the backup: %w", err)
	}
	if info.IsDir() {
		err = r.openDirectory()
	} else {
		err = r.openArchive()
	}
	if err == nil {
		err = r.readManifest()
	}
	if err != nil {
		r.Close()
		return nil, fmt.Errorf("the backup %s: %w", path, err)
	}
	return r, nil
}

// Close closes the files. They were only read, so there is no error to return.
func (r *Reader) Close() {
	for _, c := range r.closers {
		c.Close()
	}
	r.closers = nil
}

// Manifest implements Source.
func (r *Reader) Manifest() *messages.BackupManifest { return r.manifest }

// filesMax limits the number of files in a backup: the partitions, the system partition, the
// manifest and the checksums.
const filesMax = partitionsMax + 1 + 2

// openDirectory opens the files of a directory. It follows no links.
func (r *Reader) openDirectory() error {
	root, err := os.OpenRoot(r.path)
	if err != nil {
		return err
	}
	r.closers = append(r.closers, root)
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	names, err := dir.Readdirnames(filesMax + 1)
	if err := errors.Join(ignoreEOF(err), dir.Close()); err != nil {
		return err
	}
	for _, name := range names {
		info, err := root.Lstat(name)
		if err != nil {
			return err
		}
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%q is not a regular file", name)
		}
		file, err := root.Open(name)
		if err != nil {
			return err
		}
		r.closers = append(r.closers, file)
		if err := r.add(name, io.NewSectionReader(file, 0, info.Size())); err != nil {
			return err
		}
	}
	return nil
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// openArchive finds the files in an archive, which are read in place.
func (r *Reader) openArchive() error {
	file, err := os.Open(r.path)
	if err != nil {
		return err
	}
	r.closers = append(r.closers, file)
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return errors.New("not a directory or regular file")
	}
	t := tar.NewReader(file)
	for {
		h, err := t.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("not an archive of a backup: %w", err)
		}
		if h.Typeflag != tar.TypeReg {
			return fmt.Errorf("%q is not a regular file", h.Name)
		}
		// The tar reader has read the header and nothing after it.
		at, err := file.Seek(0, io.SeekCurrent)
		if err != nil {
			return err
		}
		if h.Size < 0 || h.Size > info.Size()-at {
			return fmt.Errorf("the archive ends within %q, which has %d bytes", h.Name, h.Size)
		}
		if err := r.add(h.Name, io.NewSectionReader(file, at, h.Size)); err != nil {
			return err
		}
	}
}

// add adds a file if its name is one of a backup's.
func (r *Reader) add(name string, content *io.SectionReader) error {
	var partition uint64
	n, err := fmt.Sscanf(name, "partition-%05d.rows", &partition)
	isRows := err == nil && n == 1 && partition <= partitionsMax && fileName(partition) == name
	switch {
	case name != manifestName && name != sumsName && !isRows:
		return fmt.Errorf("%.100q is not a file of a backup", name)
	case r.files[name] != nil:
		return fmt.Errorf("duplicate file %q", name)
	}
	r.files[name] = content
	return nil
}

// readSmall reads a whole file of limited size.
func (r *Reader) readSmall(name string, most int64) ([]byte, error) {
	f := r.files[name]
	if f == nil {
		return nil, fmt.Errorf("not a complete backup: %s is missing", name)
	}
	if f.Size() > most {
		return nil, fmt.Errorf("%s has %d bytes; at most %d are allowed", name, f.Size(), most)
	}
	text := make([]byte, f.Size())
	if _, err := f.ReadAt(text, 0); ignoreEOF(err) != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return text, nil
}

func (r *Reader) readManifest() error {
	sums, err := r.readSmall(sumsName, sumsBytesMax)
	if err != nil {
		return err
	}
	text, err := r.readSmall(manifestName, manifestBytesMax)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(text)
	if want := hex.EncodeToString(sum[:]) + "  " + manifestName; !hasLine(string(sums), want) {
		return fmt.Errorf("%s does not match its checksum in %s: it is damaged or was changed", manifestName, sumsName)
	}
	r.manifest = &messages.BackupManifest{}
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true, RecursionLimit: 100}).Unmarshal(text, r.manifest); err != nil {
		return fmt.Errorf("invalid %s: %w", manifestName, err)
	}
	return r.checkManifest(string(sums))
}

func hasLine(text, line string) bool {
	for l := range strings.Lines(text) {
		if strings.TrimRight(l, "\r\n") == line {
			return true
		}
	}
	return false
}

// checkManifest compares the manifest with the files.
func (r *Reader) checkManifest(sums string) error {
	m := r.manifest
	if m.GetFormat() > Format {
		return fmt.Errorf("format %d is newer than this program, which reads formats up to %d; use a newer program", m.GetFormat(), Format)
	}
	n := m.GetTable().GetPartitionCount()
	if m.GetFormat() == 0 || m.GetId() == "" || n == 0 || n > partitionsMax {
		return fmt.Errorf("invalid %s: format %d, id %q, %d partitions", manifestName, m.GetFormat(), m.GetId(), n)
	}
	if len(m.GetFiles()) != int(n)+1 || len(r.files) != int(n)+3 {
		return fmt.Errorf("%d partition files found, but %s lists %d for %d partitions", len(r.files)-2, manifestName, len(m.GetFiles()), n+1)
	}
	for p, f := range m.GetFiles() {
		content := r.files[fileName(uint64(p))]
		switch {
		case f.GetPartition() != uint64(p) || f.GetName() != fileName(uint64(p)) || content == nil:
			return fmt.Errorf("the file of partition %d is missing or has another name in %s", p, manifestName)
		case uint64(content.Size()) != f.GetBytes():
			return fmt.Errorf("%s has %d bytes, but %s lists %d", f.GetName(), content.Size(), manifestName, f.GetBytes())
		case !hasLine(sums, hex.EncodeToString(f.GetSha256())+"  "+f.GetName()):
			return fmt.Errorf("%s and %s have different checksums for %s", manifestName, sumsName, f.GetName())
		}
	}
	return nil
}

// content returns the file of a partition.
func (r *Reader) content(partition uint64) (*io.SectionReader, *messages.BackupFile, error) {
	if partition >= uint64(len(r.manifest.GetFiles())) {
		return nil, nil, fmt.Errorf("the backup %s has no partition %d", r.path, partition)
	}
	f := r.manifest.GetFiles()[partition]
	return io.NewSectionReader(r.files[f.GetName()], 0, int64(f.GetBytes())), f, nil
}

// Check compares the file of a partition with its checksum.
func (r *Reader) Check(partition uint64) error {
	content, f, err := r.content(partition)
	if err != nil {
		return err
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, content); err != nil {
		return fmt.Errorf("read %s: %w", f.GetName(), err)
	}
	if !bytes.Equal(hash.Sum(nil), f.GetSha256()) {
		return fmt.Errorf("%s is damaged: its SHA-256 is %x, but %s lists %x", f.GetName(), hash.Sum(nil), manifestName, f.GetSha256())
	}
	return nil
}

// Chunks implements Source.
func (r *Reader) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	return r.RawChunks(partition, func(_ []byte, c *messages.BackupChunk) error { return visit(c) })
}

// RawChunks visits the chunks of a partition in order, each encoded and decoded.
func (r *Reader) RawChunks(partition uint64, visit func(raw []byte, c *messages.BackupChunk) error) error {
	content, f, err := r.content(partition)
	if err != nil {
		return err
	}
	in := bufio.NewReaderSize(content, 1<<20)
	check := &rows.BackupCheck{}
	for !check.Done() {
		raw, c, err := ReadChunk(in)
		if err == nil {
			err = check.Add(partition, c)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.GetName(), err)
		}
		if err := visit(raw, c); err != nil {
			return err
		}
	}
	if _, err := in.ReadByte(); !errors.Is(err, io.EOF) || check.Rows() != f.GetRows() || check.Chunks() != f.GetChunks() {
		return fmt.Errorf("%s has at least %d rows in %d chunks, but %s lists %d in %d", f.GetName(), check.Rows(), check.Chunks(), manifestName, f.GetRows(), f.GetChunks())
	}
	return nil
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

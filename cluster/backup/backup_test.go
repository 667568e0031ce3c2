package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

const testPartitions = 2

func marshal(t testing.TB, m proto.Message) []byte {
	t.Helper()
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// sum is the checksum of rows, as the contract has it.
func sum(rows []*messages.Row) uint64 {
	var all []byte
	for _, r := range rows {
		for _, part := range [][]byte{r.GetKey(), r.GetValue()} {
			all = append(binary.AppendUvarint(all, uint64(len(part))), part...)
		}
	}
	return xxhash.Sum64(all)
}

// chunkOf is the only chunk of a partition.
func chunkOf(partition uint64, applied *messages.AppliedRow, rows ...*messages.Row) *messages.BackupChunk {
	c := &messages.BackupChunk{
		Partition: partition, Rows: rows, Checksum: sum(rows), Last: true, Applied: applied, TotalRows: uint64(len(rows)),
	}
	both := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, 0), c.GetChecksum())
	c.TotalChecksum = xxhash.Sum64(both)
	return c
}

// keyIn finds an actor's key in a partition.
func keyIn(partition uint64) string {
	for i := 0; ; i++ {
		if key := string(rune('a' + i)); ring.Partition("counter", key, testPartitions) == partition {
			return key
		}
	}
}

func sendRow(t testing.TB, to, number uint64) *messages.Row {
	key := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte("o"), to), number)
	return &messages.Row{
		Key: key, Value: marshal(t,
			&messages.Send{Partition: to, Sequence: number, Kind: "counter", Key: keyIn(to), FromKind: "counter", FromKey: "x"}),
	}
}

func streamRow(t testing.TB, from, low uint64, answers ...uint64) *messages.Row {
	s := &messages.SessionRow{LowWater: low}
	for _, n := range answers {
		s.Answers = append(s.Answers, &messages.Answer{Sequence: n})
	}
	return &messages.Row{Key: binary.BigEndian.AppendUint64([]byte("dsend"), from), Value: marshal(t, s)}
}

func actorRow(t testing.TB, key string) *messages.Row {
	return &messages.Row{Key: append([]byte("scounter\x00"), key...), Value: marshal(t, &messages.ActorRow{State: []byte("s"), Version: 1})}
}

func sent(to, newest uint64) *messages.AppliedRow {
	return &messages.AppliedRow{Index: 20, Term: 2, LastSends: []*messages.Delivered{{Partition: to, Sequence: newest}}}
}

// sound is a small backup in which partition 1 has sent four times to partition 2.
func sound(t testing.TB) memorySource {
	return memorySource{
		0: chunkOf(0, &messages.AppliedRow{Index: 11, Term: 1}),
		1: chunkOf(1, sent(2, 4), sendRow(t, 2, 3), sendRow(t, 2, 4), actorRow(t, keyIn(1))),
		2: chunkOf(2, &messages.AppliedRow{Index: 11, Term: 1}, streamRow(t, 1, 2, 2, 4)),
	}
}

// The sends that a partition lost with its data are no damage of later backups.
func TestVerifyAcceptsEmptiedPartitions(t *testing.T) {
	for emptied, receivers := range map[uint64][]uint64{1: {2}, 2: nil} {
		s := sound(t)
		s[emptied] = chunkOf(emptied, rows.Emptied(time.Unix(1<<31, 0), receivers))
		if report, err := Verify(s); err != nil || len(report.Problems) > 0 {
			t.Errorf("with partition %d emptied: %v, %v", emptied, report.Problems, err)
		}
	}
}

// memorySource is a backup in memory.
type memorySource map[uint64]*messages.BackupChunk

func (s memorySource) Manifest() *messages.BackupManifest {
	return &messages.BackupManifest{Id: "b1", ClusterId: "c", Table: &messages.Table{PartitionCount: testPartitions}}
}

func (s memorySource) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	return visit(s[partition])
}

func write(t testing.TB, path string, s memorySource) {
	t.Helper()
	w, err := Create(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Finish(writePartitions(t, w, s)); err != nil {
		t.Fatal(err)
	}
}

func writePartitions(t testing.TB, w *Writer, s memorySource) *messages.BackupManifest {
	t.Helper()
	m := s.Manifest()
	for p := range uint64(testPartitions + 1) {
		out, err := w.Partition(p)
		if err != nil {
			t.Fatal(err)
		}
		if err := out.Add(s[p]); err != nil {
			t.Fatal(err)
		}
		f, err := out.Close()
		if err != nil {
			t.Fatal(err)
		}
		m.Files = append(m.Files, f)
	}
	return m
}

func TestFormatFollowsTheLevel(t *testing.T) {
	for level, want := range map[uint32]uint32{
		0: 1, ring.FirstLevel: 1, ring.Level2: 2, ring.Level3: 3, ring.Level4: 4, ring.Level5: 5, ring.Level6: 6, ring.Level7: 7,
	} {
		if got := formatOf(&messages.BackupManifest{Table: &messages.Table{Level: level}}); got != want {
			t.Errorf("level %d: format %d, want %d", level, got, want)
		}
	}
	finalizing := &messages.Table{Level: ring.Level2, Upgrade: &messages.Upgrade{Finalized: ring.Level3}}
	if got := formatOf(&messages.BackupManifest{Table: finalizing}); got != 3 {
		t.Errorf("while level 3 is being enabled: format %d, want 3", got)
	}
}

// readThrough opens a backup and looks at all of it.
func readThrough(path string) error {
	r, err := Open(path)
	if err != nil {
		return err
	}
	defer r.Close()
	for p := range uint64(len(r.Manifest().GetFiles())) {
		if err := r.Check(p); err != nil {
			return err
		}
	}
	report, err := Verify(r)
	if err == nil && len(report.Problems) > 0 {
		err = errors.New(strings.Join(report.Problems, "; "))
	}
	return err
}

func TestWriteAndRead(t *testing.T) {
	for _, name := range []string{"b", "b.tar"} {
		path := filepath.Join(t.TempDir(), "deep", name)
		write(t, path, sound(t))
		if err := readThrough(path); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := Create(path); err == nil || !strings.Contains(err.Error(), "already exists") {
			t.Errorf("%s over itself: %v", name, err)
		}
		left, err := filepath.Glob(path + ".partial*")
		if err != nil || len(left) > 0 {
			t.Errorf("%s leaves %v, %v", name, left, err)
		}
	}
}

// TestVerifyFindsInconsistency changes one partition, so that the sends between two partitions
// or the place of a row are wrong.
func TestVerifyFindsInconsistency(t *testing.T) {
	for _, test := range []struct {
		what, want string
		change     func(s memorySource)
	}{
		{"nothing", "", func(memorySource) {}},
		{"received and not sent", "received send 5 of partition 1, which had sent 4", func(s memorySource) {
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, 2, 2, 5))
		}},
		{"a low-water mark ahead", "received send 8 of partition 1, which had sent 4", func(s memorySource) {
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, 9))
		}},
		{"lost in between", "send 2 of partition 1 to partition 2 is lost", func(s memorySource) {
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, 2, 4))
		}},
		{"lost at the end", "send 4 of partition 1 to partition 2 is lost", func(s memorySource) {
			s[1] = chunkOf(1, sent(2, 4), sendRow(t, 2, 3))
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, 3))
		}},
		{"lost by the thousand", "is lost", func(s memorySource) { s[1] = chunkOf(1, sent(2, 1<<62)) }},
		{
			"the stream is missing", "send 1 of partition 1 to partition 2 is lost",
			func(s memorySource) { s[2] = chunkOf(2, s[2].GetApplied()) },
		},
		{"an actor of another partition", "belongs to partition 1", func(s memorySource) {
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, 2, 2, 4), actorRow(t, keyIn(1)))
		}},
		{"a row of another sort", "unknown row type", func(s memorySource) {
			s[0] = chunkOf(0, s[0].GetApplied(), &messages.Row{Key: []byte("zz")})
		}},
	} {
		s := sound(t)
		test.change(s)
		report, err := Verify(s)
		if err != nil {
			t.Errorf("%s: %v", test.what, err)
			continue
		}
		got := strings.Join(report.Problems, "\n")
		if (test.want == "") != (got == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: problems %q, want %q", test.what, got, test.want)
		}
	}
}

// TestEveryFlippedBitIsFound changes each byte of a backup, one at a time.
func TestEveryFlippedBitIsFound(t *testing.T) {
	path := filepath.Join(t.TempDir(), "b")
	write(t, path, sound(t))
	names, err := filepath.Glob(filepath.Join(path, "*"))
	if err != nil || len(names) != testPartitions+3 {
		t.Fatalf("%v, %v", names, err)
	}
	for _, name := range names {
		whole, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for i := range whole {
			changed := bytes.Clone(whole)
			changed[i] ^= 1
			if err := os.WriteFile(name, changed, 0o600); err != nil {
				t.Fatal(err)
			}
			if err := readThrough(path); err == nil {
				t.Errorf("%s: a change of byte %d goes unnoticed", filepath.Base(name), i)
			}
		}
		if err := os.WriteFile(name, whole, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := readThrough(path); err != nil {
		t.Errorf("after restoring the files: %v", err)
	}
}

// TestHostileBackups opens backups that were manipulated.
func TestHostileBackups(t *testing.T) {
	archive := func(edit func(*tar.Header)) string {
		dir := t.TempDir()
		write(t, filepath.Join(dir, "b.tar"), sound(t))
		in, err := os.Open(filepath.Join(dir, "b.tar"))
		if err != nil {
			t.Fatal(err)
		}
		defer in.Close()
		out, err := os.Create(filepath.Join(dir, "evil.tar"))
		if err != nil {
			t.Fatal(err)
		}
		from := tar.NewReader(in)
		to := tar.NewWriter(out)
		for {
			h, err := from.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			body, readErr := io.ReadAll(from)
			edit(h)
			if err := errors.Join(err, readErr, to.WriteHeader(h)); err != nil {
				t.Fatal(err)
			}
			if h.Typeflag == tar.TypeReg {
				if _, err := to.Write(body); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := errors.Join(to.Close(), out.Close()); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, "evil.tar")
	}
	directory := func(edit func(dir string)) string {
		path := filepath.Join(t.TempDir(), "b")
		write(t, path, sound(t))
		edit(path)
		return path
	}
	rows := backups.FileName(1)
	link := func(h *tar.Header) { h.Typeflag, h.Linkname, h.Size = tar.TypeSymlink, "/etc/passwd", 0 }
	for what, path := range map[string]string{
		"an absolute name": archive(func(h *tar.Header) { h.Name = "/" + h.Name }),
		"a way up":         archive(func(h *tar.Header) { h.Name = "../" + h.Name }),
		"a link":           archive(func(h *tar.Header) { link(h) }),
		"one link": archive(func(h *tar.Header) {
			map[bool]func(*tar.Header){true: link, false: func(*tar.Header) {}}[h.Name == rows](h)
		}),
		"a device":           archive(func(h *tar.Header) { h.Typeflag, h.Size = tar.TypeChar, 0 }),
		"a name twice":       archive(func(h *tar.Header) { h.Name = rows }),
		"a number too large": archive(func(h *tar.Header) { h.Name = strings.ReplaceAll(h.Name, "00001", "99999") }),
		"a link in a directory": directory(func(dir string) {
			err := errors.Join(os.Rename(filepath.Join(dir, rows), dir+".rows"), os.Symlink(dir+".rows", filepath.Join(dir, rows)))
			if err != nil {
				t.Fatal(err)
			}
		}),
		"an unknown file": directory(func(dir string) {
			if err := os.WriteFile(filepath.Join(dir, "x"), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}),
		"a missing file": directory(func(dir string) {
			if err := os.Remove(filepath.Join(dir, rows)); err != nil {
				t.Fatal(err)
			}
		}),
		"nothing": filepath.Join(t.TempDir(), "nowhere"),
	} {
		if r, err := Open(path); err == nil {
			t.Errorf("%s: Open returns no error", what)
			r.Close()
		}
	}
}

// FuzzChunk reads and verifies arbitrary bytes as a chunk.
func FuzzChunk(f *testing.F) {
	data := marshal(f, sound(f)[1])
	f.Add(append(binary.AppendUvarint(nil, uint64(len(data))), data...))
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1})
	f.Fuzz(func(t *testing.T, in []byte) {
		s := sound(t)
		raw, c, err := ReadChunk(newBuffered(in))
		if err != nil {
			return
		}
		if len(raw) > len(in) {
			t.Fatalf("%d bytes of %d", len(raw), len(in))
		}
		s[1] = c
		if _, err := Verify(s); err != nil {
			t.Fatal(err)
		}
	})
}

func newBuffered(in []byte) *bufio.Reader { return bufio.NewReader(bytes.NewReader(in)) }

// After all disks went back to different moments, the sends of earlier masters may have only one side. That must not
// fail every later backup.
func TestVerifyTellsAbandonedSendsFromProblems(t *testing.T) {
	const hour = int64(time.Hour)
	then := time.Unix(1<<31, 0).UnixNano()
	number := history.Skip(0, then) + 1
	for name, test := range map[string]struct {
		term     uint64
		eras     []*messages.LogMark
		oneSided bool
	}{
		"the sender's own send": {2, []*messages.LogMark{{Term: 2, Time: then}}, false},
		"a later master":        {3, []*messages.LogMark{{Term: 2, Time: then}, {Term: 3, Time: then + hour}}, true},
		"an idle master":        {3, []*messages.LogMark{{Term: 2, Time: then}}, true},
	} {
		for lacks, ends := range map[string][2]uint64{"sender": {number, number + 2}, "receiver": {number + 1, number}} {
			s := sound(t)
			sender := sent(2, ends[0])
			sender.Term, sender.Eras = test.term, test.eras
			s[1] = chunkOf(1, sender)
			s[2] = chunkOf(2, s[2].GetApplied(), streamRow(t, 1, ends[1]))
			report, err := Verify(level5Source{s})
			if err != nil || len(report.OneSided)+len(report.Problems) != 1 || test.oneSided != (len(report.OneSided) == 1) {
				t.Errorf("%s, which the %s lacks: one-sided %q, problems %q, %v", name, lacks, report.OneSided, report.Problems, err)
			}
		}
	}
}

type level5Source struct{ memorySource }

func (s level5Source) Manifest() *messages.BackupManifest {
	m := s.memorySource.Manifest()
	m.Table.Level = ring.Level5
	return m
}

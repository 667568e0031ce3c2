package files

import (
	"bytes"
	"errors"
	"io"
	"os"
	"runtime"
	"testing"
)

func TestTemporaryReadsAnyPart(t *testing.T) {
	dir := t.TempDir()
	f, err := NewTemporary(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	want := bytes.Repeat([]byte("a secret, "), pieceBytes)
	for rest, size := want, 0; len(rest) > 0; size = 3*size + 1 {
		n, err := f.Write(rest[:min(size, len(rest))])
		if err != nil {
			t.Fatal(err)
		}
		rest = rest[n:]
	}
	if !bytes.HasPrefix(want, []byte("a secret, ")) || f.Size() != int64(len(want)) {
		t.Fatalf("the writes changed their argument, or the size %d is wrong", f.Size())
	}
	for offset := 0; offset < len(want)-100; offset += 1001 {
		got := make([]byte, 100)
		if _, err := f.ReadAt(got, int64(offset)); err != nil || !bytes.Equal(got, want[offset:offset+100]) {
			t.Fatalf("at %d: got %q, %v", offset, got, err)
		}
	}
	end := make([]byte, 100)
	if n, err := f.ReadAt(end, f.Size()-3); string(end[:n]) != "t, " || !errors.Is(err, io.EOF) {
		t.Errorf("at the end: got %q, %v", end[:n], err)
	}
	stored := make([]byte, f.Size())
	if _, err := f.file.ReadAt(stored, 0); err != nil || bytes.Contains(stored, []byte("a secret")) {
		t.Errorf("the file has plain text, or cannot be read: %v", err)
	}
	if names, _ := os.ReadDir(dir); len(names) > 0 && runtime.GOOS != "windows" {
		t.Errorf("the directory has %v", names)
	}
}

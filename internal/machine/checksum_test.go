package machine

import (
	"fmt"
	"hash/crc32"
	"os"
	"testing"
)

func TestChecksumCoversTheRunningProgram(t *testing.T) {
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("%08x", crc32.ChecksumIEEE(program))
	if got := executableChecksum(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

package access_test

import (
	"bufio"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestAuditLogInPipeThatNobodyReads(t *testing.T) {
	name := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	log, err := access.OpenAuditLog(name, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	const entries = 20_000
	for range entries {
		log.Record(access.Entry{Action: "drain", Result: access.ResultOK})
	}
	dropped, _ := log.Dropped()
	if err := log.Reopen(); err != nil || dropped == 0 {
		t.Fatalf("got %v, and %d dropped entries", err, dropped)
	}
	pipe, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	var written, reported uint64
	for lines := bufio.NewScanner(pipe); written+reported < entries && lines.Scan(); {
		if _, text, found := strings.Cut(lines.Text(), "dropped entries: "); found {
			var count uint64
			fmt.Sscanf(text, "%d", &count)
			reported += count
		} else {
			written++
		}
	}
	if reported != dropped {
		t.Errorf("the log reports %d of %d dropped entries", reported, dropped)
	}
}

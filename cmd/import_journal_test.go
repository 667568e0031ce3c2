package cmd_test

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// oldJournal rewrites the journal of a finished import as the first version wrote it: old-journal DIR.
func oldJournal(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: old-journal DIR")
	}
	paths, _ := filepath.Glob(ts.MkAbs(filepath.Join(args[0], "*.journal")))
	if len(paths) != 1 {
		ts.Fatalf("the journals are %v", paths)
	}
	_, record, _ := strings.Cut(strings.TrimSpace(ts.ReadFile(paths[0])), " ")
	record = strings.Replace(record, `"rules":1,`, "", 1)
	ts.Check(os.WriteFile(paths[0], fmt.Appendf(nil, "%08x %s\n", crc32.ChecksumIEEE([]byte(record)), record), 0o600))
}

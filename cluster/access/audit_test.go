package access_test

import (
	"bufio"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func readAudit(t *testing.T, name string) []access.Entry {
	t.Helper()
	f, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var entries []access.Entry
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var e access.Entry
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.Fatalf("%s: %v", lines.Text(), err)
		}
		entries = append(entries, e)
	}
	return entries
}

func TestAuditLog(t *testing.T) {
	name := filepath.Join(t.TempDir(), "audit.log")
	a, err := access.OpenAuditLog(name, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	// A client cannot forge a line, and cannot make one arbitrarily long.
	forged := "eve\"}\n{\"identity\":\"admin\"}\r\u2028" + strings.Repeat("é", 300)
	a.Record(access.Entry{Identity: forged, Action: "drain", Result: access.ResultOK})
	begin := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for i := range 100 {
		a.Record(access.Entry{Time: begin.Add(time.Duration(i) * time.Millisecond), Action: "GET /", Result: access.ResultRejected})
	}
	a.Record(access.Entry{Time: begin.Add(2 * time.Second), Action: "GET /", Result: access.ResultRejected})
	entries := readAudit(t, name)
	if len(entries) != 12 || !strings.HasPrefix(entries[0].Identity, "eve\"}\n{") ||
		len(entries[0].Identity) > 300 || entries[11].Omitted != 90 {
		t.Errorf("got %d entries, the last %+v", len(entries), entries[len(entries)-1])
	}
	again, err := access.OpenAuditLog(name, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	for _, log := range []*access.AuditLog{a, again} {
		if newest := log.Newest(time.Time{}); len(newest) != 1 ||
			newest[0] != entries[0] || len(log.Newest(time.Now().Add(time.Hour))) != 0 {
			t.Errorf("newest actions: %+v, want only %+v", newest, entries[0])
		}
	}
	if err := os.Rename(name, name+".1"); err != nil {
		t.Fatal(err)
	}
	if err := a.Reopen(); err != nil {
		t.Fatal(err)
	}
	a.Record(access.Entry{Action: "undrain", Result: access.ResultOK})
	if entries := readAudit(t, name); len(entries) != 1 || entries[0].Action != "undrain" {
		t.Errorf("after a rotation: %+v", entries)
	}
}

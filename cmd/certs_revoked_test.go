package cmd_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd"
)

func TestRenewalNamesCertificatesRevokedBySerial(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := func(command string) (out, said string) {
		t.Helper()
		var stdout, stderr strings.Builder
		args := append(strings.Fields(command), "--certs-dir", dir)
		if code := cmd.Run(t.Context(), args, cmd.Streams{Out: &stdout, Err: &stderr}); code != 0 {
			t.Fatalf("%s: exit code %d:\n%s%s", command, code, &stdout, &stderr)
		}
		return stdout.String(), stderr.String()
	}
	run("certs init")
	run("certs client lost --role caller")
	run("certs client kept --role caller")
	chain, err := certs.Read(filepath.Join(dir, "clients", "lost", "client.crt"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := access.Revoke(filepath.Join(dir, "access.yaml"), fmt.Sprintf("0x%X", chain[0].SerialNumber)); err != nil {
		t.Fatal(err)
	}
	out, said := run("certs renew")
	_, copies, _ := strings.Cut(out, "Copy these directories")
	if strings.Count(said, "warning:") != 1 || !strings.Contains(said, "access revoke lost") ||
		strings.Contains(copies, "lost") || !strings.Contains(copies, "kept") {
		t.Errorf("got:\n%s%s", out, said)
	}
}

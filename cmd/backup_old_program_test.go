package cmd_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

func TestNodesRefuseAnOlderProgram(t *testing.T) {
	t.Parallel()
	s := openInvoiceShop(t)
	client := nodehttp.Client{Do: http.DefaultClient.Do, BytesMax: 1 << 10}
	for _, path := range []string{apitypes.BackupHoldPath, apitypes.RestorePath, apitypes.RecoverCopyPath} {
		_, _, err := client.Read(t.Context(), nodehttp.Request{
			Method: http.MethodPost, Address: s.addrs, Path: path, Header: map[string]string{"Content-Type": "application/proto"},
		})
		if err == nil || !strings.Contains(err.Error(), "too old") {
			t.Errorf("%s without a level: got %v, want a refusal", path, err)
		}
	}
	s.run("backup", "create", "--verify", filepath.Join(t.TempDir(), "backup"))
}

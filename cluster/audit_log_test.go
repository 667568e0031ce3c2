package cluster

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

func TestAuditLogRecordsAccessToStoredData(t *testing.T) {
	inVirtualTime(t, testAuditLogRecordsAccessToStoredData)
}

func testAuditLogRecordsAccessToStoredData(t *testing.T) {
	file := filepath.Join(t.TempDir(), auditFile)
	s := startSite(t, 1, func(c *Config) { c.AuditLog = file })
	admin := s.dial("admin")
	step := replacing(wrapperspb.String("rewritten"), 0)
	mustPut(t, admin, "diary/alice", step)
	step.Replace = false
	mustPut(t, admin, "diary/bob", step)
	if _, err := putStep(t, s.dial("backend"), messages.MethodPut, "diary/bob", "", step); actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("a backend stores a state: %v", err)
	}
	for _, request := range [][2]string{
		{"POST " + api.BackupHoldPath + "?kind=diary", `{"id":"a","partitions":[1],"hold_ms":1}`},
		{"DELETE " + diaries + "bob", ""},
	} {
		status, text := s.do("admin", httpRequest(request[0], request[1], "Content-Type", "application/json"))
		if status >= http.StatusBadRequest {
			t.Fatalf("%s: %d %s", request[0], status, text)
		}
	}
	for _, want := range []string{
		`"action":"replace actors","target":"diary/alice","result":"ok"`,
		`"action":"import actors","target":"diary/bob","result":"ok"`,
		`"action":"link call","target":"diary.(put)","result":"rejected"`,
		`"action":"export","target":"diary","result":"ok"`,
		`"action":"delete actor","target":"diary/bob","result":"ok"`,
	} {
		waitFor(t, want, func() bool {
			log, err := os.ReadFile(file)
			return err == nil && strings.Contains(string(log), want)
		})
	}
}

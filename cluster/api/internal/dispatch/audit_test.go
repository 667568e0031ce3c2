package dispatch

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestAuditCountsEveryActorOfALargeImport(t *testing.T) {
	log, err := access.OpenAuditLog("", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	a := &Auditor{Log: log}
	a.writing.Lock() // the timer must not split the line
	for i := range 5000 {
		a.add(access.Entry{Action: "import actors", Target: "user"}, "", fmt.Sprint("user/", i))
	}
	a.add(access.Entry{Action: "import actors", Target: "cart"}, "", "cart/a")
	a.writing.Unlock()
	a.Flush()
	got := log.Newest(time.Time{})
	if len(got) != 2 || !strings.HasPrefix(got[0].Target, "5000 actors: user/0, user/1, ") || got[1].Target != "cart/a" {
		t.Errorf("got %+v", got)
	}
}

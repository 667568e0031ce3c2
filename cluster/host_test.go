package cluster

import (
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

func TestEmbeddedNodeOutlastsItsStalledLogger(t *testing.T) {
	inVirtualTime(t, testEmbeddedNodeOutlastsItsStalledLogger)
}

func testEmbeddedNodeOutlastsItsStalledLogger(t *testing.T) {
	unread, log := io.Pipe()
	defer unread.Close()
	s := startSite(t, 1, func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(log, nil))
		c.Behaviors = []*actors.Behavior{actors.Define("diary",
			actors.On(diaryWrite, func(tx *actors.Tx[diaryText], m diaryText) (diaryText, error) {
				tx.Logger().Info("a long line", "text", strings.Repeat("x", 1<<20))
				return m, nil
			}))}
	})
	for range 5 {
		s.expect("admin", httpRequest("POST /v1/actors/diary/a/Write", `""`), http.StatusOK, "")
	}
	s.expect("admin", httpRequest("GET /metrics", ""), http.StatusOK, `ringmaster_log_lines_dropped_total{log="node"} 2`)
	s.expect("admin", httpRequest("GET /v1/status", ""), http.StatusOK, "n1 has dropped 2 lines of its log")
	s.must(s.Stop(within(t, patience)))
}

func TestDefaultsFitTheThreadsOfTheHost(t *testing.T) {
	for _, c := range []struct{ threads, workers, tasks, wantWorkers, wantTasks int }{
		{4096, 1024, 256, 1024, 256}, {512, 1024, 256, 256, 128}, {512, 2000, 5000, 2000, 5000},
	} {
		p := &parts{cfg: Config{Workers: c.workers, Works: c.tasks}, logger: slog.New(slog.DiscardHandler)}
		p.fitThreads(c.threads)
		if p.cfg.Workers != c.wantWorkers || p.cfg.Works != c.wantTasks {
			t.Errorf("%+v: got %d and %d", c, p.cfg.Workers, p.cfg.Works)
		}
	}
}

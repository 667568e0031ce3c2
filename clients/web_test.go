package clients_test

import (
	"bytes"
	"flag"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

var screenshots = flag.String("clients.screenshots", "", "directory for the screenshots of TestWebProject")

// The commands of docs/guides/other-languages.md lead to an end user's live page, which follows changes of the program.
func TestWebProject(t *testing.T) {
	if !*enabled {
		t.Skip("needs Node.js, Chromium and npm's registry: make web")
	}
	here, err := os.Getwd()
	check(t, err)
	ports := testnodes.New(t, nil)
	node := ports.Addrs[0]
	page := ports.SpareAddr(9)
	s := &stage{dir: t.TempDir(), env: []string{asProgram + "=1", "VITE_NODES=http://" + node, "CHROMIUM=" + chromium(t)}}
	s.run(t, os.Args[0], "new", "my-shop", "--web", "--ringmaster", filepath.Dir(here))
	s.dir = filepath.Join(s.dir, "my-shop")
	types := filepath.Join(s.dir, "web", "src", "api.ts")
	created, err := os.ReadFile(types)
	check(t, err)

	s.serve(t, os.Args[0], "dev", "--watch", "--types", "web/src/api.ts", "--access-file", "access.yaml",
		"--allow-origin", "http://"+page, "--listen", node)
	s.run(t, "npm", "--prefix", "web", "install", "--no-audit", "--no-fund")
	s.run(t, "npm", "--prefix", "web", "run", "build")
	host, port, _ := net.SplitHostPort(page)
	s.serve(t, "web/node_modules/.bin/vite", "web", "--host", host, "--port", port)
	for _, url := range []string{"http://" + page, "http://" + node + "/readyz"} {
		for ctx := limited(t); !testnodes.Answers(ctx, url); {
			check(t, sched.Sleep(ctx, 50*time.Millisecond))
		}
	}
	s.run(t, os.Args[0], "kinds", "types", "generated.ts", "--addr", node, "--token-file", "admin.token")
	if generated, err := os.ReadFile(filepath.Join(s.dir, "generated.ts")); err != nil || !bytes.Equal(generated, created) {
		t.Errorf("the template of api.ts differs from the generated file: %v\n%s", err, generated)
	}

	s.run(t, "node", filepath.Join(here, "testdata", "web.js"), "http://"+page, *screenshots)
	if changed, err := os.ReadFile(types); err != nil || !strings.Contains(string(changed), "note: string") {
		t.Errorf("api.ts lacks the new field: %v\n%s", err, changed)
	}
}

// serve runs a program until the end of the test.
func (s *stage) serve(t *testing.T, program string, args ...string) {
	c := s.command(t.Context(), program, args...)
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.Stdout = t.Output()
	c.Stderr = t.Output()
	check(t, c.Start())
	t.Cleanup(func() { c.Wait() })
}

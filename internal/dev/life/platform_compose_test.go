package life

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// composeNodes are the services that the test runs. Prometheus and Grafana would need a registry.
var composeNodes = []string{"n1", "n2", "n3"}

// A composeSite is deploy/compose/compose.yaml on a Docker engine. Callers and commands reach only the published port of n1.
type composeSite struct {
	*platform
	root string
}

func TestPlatformCompose(t *testing.T) {
	p := newPlatform(t, "docker", "docker-compose")
	if !strings.Contains(os.Getenv("DOCKER_HOST"), "/sandbox-") {
		t.Skip("not run: the test deletes volumes, so it needs the engine that platforms/compose starts")
	}
	root, err := filepath.Abs(testkit.Root)
	p.must(err)
	c := &composeSite{p, root}
	c.installPlugin()
	t.Log(p.tool("docker", "version", "--format", "Docker {{.Server.Version}}"), p.tool("docker", "compose", "version"))
	p.buildImage(p.program, "ringmaster:latest")
	c.runWithoutSettings()
	c.followGuide()
	c.story()
}

// installPlugin provides 'docker compose'.
func (c *composeSite) installPlugin() {
	plugin, err := exec.LookPath("docker-compose")
	c.must(err)
	c.must(os.MkdirAll(c.path("docker", "cli-plugins"), 0o700))
	c.must(os.Symlink(plugin, c.path("docker", "cli-plugins", "docker-compose")))
	c.variables = append(c.variables, "DOCKER_CONFIG="+c.path("docker"))
}

func (c *composeSite) composeLine(args ...string) []string {
	return append([]string{"docker", "compose", "--file", filepath.Join(c.root, "deploy", "compose", "compose.yaml")}, args...)
}

func (c *composeSite) compose(args ...string) string {
	c.t.Helper()
	return c.tool(c.composeLine(args...)...)
}

// up starts the missing nodes. With --wait, Compose waits for the image's health check.
func (c *composeSite) up() {
	c.t.Helper()
	c.compose(append([]string{"up", "--detach", "--wait"}, composeNodes...)...)
	for _, node := range composeNodes {
		c.compose("exec", "-T", node, "ringmaster", "probe", "ready", "--wait", "5m")
	}
}

func (c *composeSite) runWithoutSettings() {
	o := c.attemptTool("docker", "run", "--rm", "ringmaster")
	if o.code != cmd.ExitUsage || !strings.Contains(o.stderr, "RINGMASTER_CLUSTER_SECRET") || strings.Contains(o.stderr, " (--") {
		c.t.Errorf("the error should advise a cluster secret, and name only flags: %s", o)
	}
	if o := c.attemptTool("docker", "run", "--rm", "ringmaster", "probe", "live"); o.code == cmd.ExitOK {
		c.t.Errorf("the health check passes without a node: %s", o)
	}
}

func (c *composeSite) story() {
	c.address = "127.0.0.1:7420"
	// Variables would also reach the commands on the host.
	settings := "RINGMASTER_CLUSTER_SECRET=" + c.useSecret() + "\n"
	c.must(os.WriteFile(c.path("compose.env"), []byte(settings), 0o600))
	c.variables = append(c.variables, "COMPOSE_ENV_FILES="+c.path("compose.env"))
	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.must(os.WriteFile(c.path("nodes.log"), []byte(c.attemptTool(c.composeLine("logs")...).stdout), 0o600))
		}
	})
	c.up()
	c.checkNodes()
	c.compose("run", "--rm", "prometheus-certs")

	var backup platformBackup
	c.underLoad("a stop of each other node", true, func(*load) {
		for _, node := range composeNodes[1:] {
			c.compose("stop", node)
			c.checkExit(node, "0")
			c.up()
		}
	})
	c.underLoad("a kill of each node", false, func(l *load) {
		for _, node := range composeNodes {
			c.compose("kill", node)
			c.checkExit(node, "137")
			if node != "n1" {
				l.awaitWrites(200)
			}
			c.up()
			l.awaitWrites(200)
		}
	})
	c.underLoad("a kill of all nodes", false, func(*load) {
		c.compose("kill")
		c.up()
	})
	c.underLoad("down and up", false, func(*load) {
		c.compose("down")
		c.up()
	})
	c.underLoad("the loss of each volume", false, func(*load) {
		for _, node := range composeNodes {
			c.compose("kill", node)
			c.compose("rm", "--force", node)
			c.tool("docker", "volume", "rm", "ringmaster_"+node)
			c.up()
			c.awaitHealthy(len(composeNodes))
		}
	})
	c.underLoad("a backup from the host", true, func(*load) { backup = c.backUp(c.path("backup.tar")) })
	c.compose("down", "--volumes")
	c.must(os.WriteFile(c.path("compose.env"), []byte(settings+"RINGMASTER_AWAIT_RESTORE=true\n"), 0o600))
	c.up()
	c.restore(backup)
	c.underLoad("calls after the restore", true, func(*load) {})
	c.compose("down", "--volumes")
}

// underLoad runs a part of the story between calls, and checks the ledger. If the part is harmless, no call may fail.
func (c *composeSite) underLoad(name string, harmless bool, part func(*load)) {
	c.t.Helper()
	began := time.Now()
	l := c.startLoad(loadSettings{callers: 8, pause: 20 * time.Millisecond})
	l.awaitWrites(200)
	part(l)
	l.awaitWrites(200)
	if err := l.stop(); err != nil && harmless {
		c.t.Fatalf("calls failed during %s: %v", name, err)
	}
	c.awaitHealthy(len(composeNodes))
	c.check()
	c.t.Logf("%s: %d calls worked, %d failed, %v", name, l.acknowledged.Load(), l.failed.Load(), time.Since(began).Round(time.Second))
}

func (c *composeSite) checkExit(node, want string) {
	c.t.Helper()
	if got := strings.TrimSpace(c.tool("docker", "wait", "ringmaster-"+node+"-1")); got != want {
		c.t.Fatalf("%s exited with %s, want %s", node, got, want)
	}
}

// checkNodes checks the settings that the image and the Compose file give each node.
func (c *composeSite) checkNodes() {
	for _, node := range composeNodes {
		const format = "{{.State.Health.Status}} {{.Config.User}}"
		got := strings.TrimSpace(c.tool("docker", "inspect", "--format", format, "ringmaster-"+node+"-1"))
		if got != "healthy 65532:65532" {
			c.t.Errorf("the health and the user of %s are %s", node, got)
		}
		if log := c.compose("logs", node); !strings.Contains(log, `"budget":"1GiB"`) {
			c.t.Errorf("%s has another memory budget:\n%.2000s", node, log)
		}
	}
}

var (
	composeGuide     = regexp.MustCompile(`(?s)### Run in containers\n(.*?)\n## `)
	composeGuideStep = regexp.MustCompile("(?s)```sh\n(.*?)```")
	composeReady     = regexp.MustCompile(`(?m)^ready$`)
	composeGuideBase = regexp.MustCompile(`ARG BASE=(\S+)`)
)

// followGuide runs the manual's commands in a new project, up to a restored backup.
func (c *composeSite) followGuide() {
	page, err := os.ReadFile(filepath.Join(c.root, "docs", "operating", "deploy.md"))
	c.must(err)
	script := "cd shop\n"
	for _, step := range composeGuideStep.FindAllSubmatch(composeGuide.Find(page), -1) {
		// Each build has a change, so that the rollout replaces the containers.
		script += "echo '// A change.' >>main.go\n" + string(step[1])
	}
	c.run("new", "shop", "--ringmaster", c.root)
	dockerfile, err := os.ReadFile(c.path("shop", "Dockerfile"))
	c.must(err)
	// No registry is in reach, so an image with a /tmp and no CAs stands in for the base.
	c.must(os.WriteFile(c.path("docker", "Dockerfile"), []byte("FROM scratch\nWORKDIR /tmp\nWORKDIR /\n"), 0o600))
	c.tool("docker", "build", "--tag", string(composeGuideBase.FindSubmatch(dockerfile)[1]), c.path("docker"))

	script += "{ docker compose down -v; docker build --build-arg BASE=scratch -t shop .; docker compose up -d --wait; } >&2\n"
	o := c.attemptTool("bash", "-euxc", script+"docker compose down -v")
	c.must(o.err())
	// The tally has the value 1 for ten seconds, and has then closed once.
	lines := strings.Split(strings.TrimSpace(o.stdout), "\n")
	last := lines[len(lines)-1]
	if !strings.Contains(last, `"1"`) {
		c.t.Errorf("the restored tally is %s, want 1: %s", last, o)
	}
	if ready := len(composeReady.FindAllString(o.stdout, -1)); ready != 5 { // the rollout's loop hides a failure from the shell
		c.t.Errorf("some nodes were not ready: %s", o)
	}
	if !strings.Contains(o.stderr, "Recreated") {
		c.t.Errorf("the rollout replaced no container: %s", o)
	}
	c.t.Logf("the guide has restored the tally %s", last)
}

package cmd_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const oneAddressScript = "testdata/one_address.txtar"

// localCommands are the commands that send no request to a running cluster, or only list their subcommands.
var localCommands = []string{
	"access", "access init", "access list", "actor", "audit", "backup", "backup delete", "backup inspect", "backup keygen", "backup list",
	"backup schedule", "certs", "certs client", "certs init", "certs node", "certs show", "completion", "completion bash",
	"completion fish", "completion powershell", "completion zsh", "config", "config check", "config example", "config show", "debug",
	"dev", "explain", "generate", "help", "keyring", "lab", "new", "rebalance", "recover", "sim", "subscription", "subscription listen",
	"upgrade", "version", "workflow", "workflow replay",
}

func TestEveryCommandIsTriedThroughOneAddress(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "docs", "reference", "commands.md"))
	if err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile(oneAddressScript)
	if err != nil {
		t.Fatal(err)
	}
	var commands []string
	for _, match := range regexp.MustCompile("(?m)^\\| \\[`([a-z -]+)`\\]").FindAllSubmatch(page, -1) {
		commands = append(commands, string(match[1]))
	}
	tried := map[string]bool{}
	for _, match := range regexp.MustCompile(`(?m)^[^#\n]*?ringmaster(?:-trips)? ([a-z -]+)`).FindAllSubmatch(script, -1) {
		words := strings.Fields(string(match[1]))
		for len(words) > 0 && !slices.Contains(commands, strings.Join(words, " ")) {
			words = words[:len(words)-1]
		}
		tried[strings.Join(words, " ")] = true
	}
	for _, command := range commands {
		if !tried[command] && !slices.Contains(localCommands, command) {
			t.Errorf("run '%s' in %s, or add it to localCommands", command, oneAddressScript)
		}
	}
	for _, command := range localCommands {
		if !slices.Contains(commands, command) {
			t.Errorf("localCommands has '%s', but the program has no such command", command)
		}
	}
}

func TestCommandsThroughOneAddress(t *testing.T) {
	testkit.Slow(t)
	if runtime.GOOS != "linux" {
		t.Skip("the nodes advertise 127.0.0.2")
	}
	t.Parallel()
	for _, way := range []struct {
		name   string
		nodes  int
		secure bool
		serve  func(net.Listener, *rotation)
	}{
		{"tunnel", 1, true, passConnections},
		{"balancer of connections", 3, true, passConnections},
		{"balancer of requests", 3, false, passRequests},
	} {
		t.Run(way.name, func(t *testing.T) {
			t.Parallel()
			params := scriptParams(t, []string{oneAddressScript})
			params.Condition = func(string) (bool, error) { return way.secure, nil }
			// entrance ADDR NODE...: serves the one address.
			params.Cmds["entrance"] = func(ts *testscript.TestScript, _ bool, args []string) {
				go way.serve(listenDuring(ts, args[0]), &rotation{nodes: args[1 : 1+way.nodes]})
			}
			// silent ADDR: a port that never answers.
			params.Cmds["silent"] = func(ts *testscript.TestScript, _ bool, args []string) { listenDuring(ts, args[0]) }
			// capture NAME REGEXP: sets a variable to the first group in the last output.
			params.Cmds["capture"] = func(ts *testscript.TestScript, _ bool, args []string) {
				match := regexp.MustCompile("(?m)" + args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
				if match == nil {
					ts.Fatalf("no match for %s", strconv.Quote(args[1]))
				}
				ts.Setenv(args[0], match[1])
			}
			testscript.Run(t, params)
		})
	}
}

func listenDuring(ts *testscript.TestScript, address string) net.Listener {
	l, err := net.Listen("tcp", address)
	ts.Check(err)
	ts.Defer(func() { l.Close() })
	return l
}

// rotation connects to the nodes in turn, and skips those that are down.
type rotation struct {
	nodes []string
	turn  atomic.Int64
}

func (r *rotation) dial() (conn net.Conn, err error) {
	first := int(r.turn.Add(1))
	for i := range r.nodes {
		conn, err = net.Dial("tcp", r.nodes[(first+i)%len(r.nodes)])
		if err == nil {
			break
		}
	}
	return conn, err
}

func passConnections(l net.Listener, nodes *rotation) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer client.Close()
			node, err := nodes.dial()
			if err != nil {
				return
			}
			go func() {
				defer node.Close()
				io.Copy(node, client)
			}()
			io.Copy(client, node)
		}()
	}
}

func passRequests(l net.Listener, nodes *rotation) {
	http.Serve(l, &httputil.ReverseProxy{
		Transport: &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return nodes.dial() }, DisableKeepAlives: true,
		},
		Rewrite:  func(p *httputil.ProxyRequest) { p.Out.URL.Scheme, p.Out.URL.Host = "http", "node" },
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug),
	})
}

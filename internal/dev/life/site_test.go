package life

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

const (
	// firstNodes are more than the replicas of a group, so that groups fail separately.
	firstNodes = 4
	// founder has the key of the certificate authority. Its disk can be lost, but it never leaves.
	founder = "n1"
)

// A deployment is what a node gets at its next start.
type deployment struct {
	// program is a build of package app.
	program string
	release app.Release
	// name is that of --release; it may be empty.
	name string
	// partitions applies to a new cluster.
	partitions   int
	manualMoves  bool
	awaitRestore bool
	// stopWait makes a stop wait for other nodes.
	stopWait bool
	// logPipe gets the log instead of its file, if set.
	logPipe string
}

// A site is the machines of a secure cluster, and the files of its operator.
type site struct {
	*chaos.Processes
	dir string
	// members are the nodes that should run.
	members  []string
	deployed deployment
	// joinTokens are those of the nodes that have no certificates of their own.
	joinTokens map[string]string
	// allUseSecret: the cluster has started with a cluster secret. secretNode is a node that has one in another cluster.
	allUseSecret bool
	secretNode   string
	// firewall keeps the nodes from each other's ports for clients.
	firewall bool
	// debugPorts is the first of the ports for profiles.
	debugPorts int
}

func (s *site) path(parts ...string) string {
	return filepath.Join(append([]string{s.dir}, parts...)...)
}

func (s *site) dataOf(node string) string { return s.path("nodes", node, "data") }

func (s *site) certsOf(node string) string {
	if node == founder {
		return s.path("certs")
	}
	return s.path("certs", "nodes", node)
}

// authorityDir has the CA's key and an access file.
func (s *site) authorityDir() string {
	if s.allUseSecret {
		return filepath.Join(s.dataOf(founder), "certs")
	}
	return s.path("certs")
}

// adminDir has the administrator's certificate.
func (s *site) adminDir() string {
	if s.allUseSecret {
		return s.path("certs", "clients", "admin")
	}
	return s.path("certs")
}

// credentials is the variable by which commands act as the administrator.
func (s *site) credentials() string {
	if s.allUseSecret {
		return "RINGMASTER_CLUSTER_SECRET_FILE=" + s.path("cluster-secret")
	}
	return "RINGMASTER_CERTS_DIR=" + s.path("certs")
}

// deploy sets the script that starts nodes.
func (s *site) deploy(d deployment) error {
	s.deployed = d
	release, err := json.Marshal(d.release)
	if err != nil {
		return err
	}
	script := fmt.Sprintf("export %s='%s'\n", app.ReleaseVariable, release)
	// Older releases ignore this variable.
	script += fmt.Sprintf("export RINGMASTER_PUBLIC_CERT='%s'\n", s.path("public.pem"))
	if d.name != "" {
		script += "export RINGMASTER_RELEASE=" + d.name + "\n"
	}
	if d.stopWait {
		script += "export RINGMASTER_STOP_WAIT=10m\n"
	}
	if d.logPipe != "" {
		script += fmt.Sprintf("exec >'%s' 2>&1\n", d.logPipe)
	}
	if s.firewall {
		script += behindFirewall
	}
	script += fmt.Sprintf("exec $machine '%s' \"$@\"\n", d.program)
	return os.WriteFile(s.path("start"), []byte(script), 0o600)
}

func (s *site) open(ctx context.Context, nodes int) (err error) {
	s.Processes, err = chaos.StartProcesses(ctx, chaos.ProcessConfig{
		Program: "sh", Prefix: []string{s.path("start")}, Dir: s.path("nodes"), Nodes: nodes, FlagsOf: s.flagsOf,
	})
	s.members = s.Nodes()
	return err
}

func (s *site) flagsOf(number int) []string {
	node := "n" + strconv.Itoa(number)
	flags := []string{
		"--partitions", strconv.Itoa(s.deployed.partitions), "--memory", "256MiB", "--event-retention", "5m", "--join-stable", "1s",
		"--disk-check-interval", "1m", "--debug-listen", s.debugAddressOf(node),
	}
	if s.deployed.manualMoves {
		flags = append(flags, "--rebalance", "manual")
	}
	if s.deployed.awaitRestore {
		flags = append(flags, "--await-restore")
	}
	if token, found := s.joinTokens[node]; found {
		return append(flags, "--join-token", token)
	}
	if s.allUseSecret || node == s.secretNode {
		return append(flags, "--cluster-secret-file", s.path("cluster-secret"))
	}
	return append(flags, "--certs-dir", s.certsOf(node))
}

func (s *site) addressOf(node string) string { return s.Addresses()[slices.Index(s.Nodes(), node)] }

func (s *site) debugAddressOf(node string) string {
	number, _ := strconv.Atoi(strings.TrimPrefix(node, "n"))
	return "127.0.0.1:" + strconv.Itoa(s.debugPorts+number)
}

func (s *site) addressesOf(nodes []string) (addresses []string) {
	for _, node := range nodes {
		addresses = append(addresses, s.addressOf(node))
	}
	return addresses
}

// without returns the members except some.
func (s *site) without(nodes ...string) []string {
	return slices.DeleteFunc(slices.Clone(s.members), func(n string) bool { return slices.Contains(nodes, n) })
}

// adminTLS reads the administrator's certificate, which actions replace.
func (s *site) adminTLS() *tls.Config {
	config, err := certs.Load(s.adminDir(), "client")
	if err != nil {
		return &tls.Config{MinVersion: tls.VersionTLS13} // a renewal is under way, so this connection fails
	}
	return config
}

var errUnauthenticated = errors.New("the node refuses the credentials")

// request sends a request to a node as the administrator, and returns the body of a successful response.
func (s *site) request(ctx context.Context, method, address, path string, header http.Header, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	maps.Copy(request.Header, header)
	request.Header.Set("Content-Type", "application/json")
	transport := &http.Transport{TLSClientConfig: s.adminTLS(), DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport, Timeout: attemptTimeout}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode == http.StatusUnauthorized {
		return text, fmt.Errorf("%s %s: %w", method, path, errUnauthenticated)
	}
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, response.Status, strings.TrimSpace(string(text)))
	}
	return text, err
}

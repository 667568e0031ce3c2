package life

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	kubeRepository = flag.String("life.kube.repository", "localhost/ringmaster-life", "repository of the images that the test builds")
	kubeLoad       = flag.String("life.kube.load", "docker push",
		"command that brings the image in its last argument to the cluster, such as 'kind load docker-image'")
	kubeHost = flag.String("life.kube.host", "", "host at which node ports answer; default: the address of the cluster's first machine")
	kubePort = flag.Int("life.kube.port", 0, "node port of the Service; default: Kubernetes chooses")
)

const kubeChart = "deploy/helm/ringmaster"

// A kube is a namespace in a Kubernetes cluster, with one Helm release at a time.
type kube struct {
	*platform
	namespace string
	// name is that of the release, helm the program that manages it, and chart the current chart.
	name, helm, chart string
	nodes             int
}

// newKube creates a namespace, which the end of the test deletes.
func newKube(p *platform) *kube {
	// Without this, kubectl would take the user's default cluster.
	if os.Getenv("KUBECONFIG") == "" {
		p.t.Skip("not run: KUBECONFIG names no cluster")
	}
	for _, file := range filepath.SplitList(os.Getenv("KUBECONFIG")) {
		if !filepath.IsAbs(file) {
			p.t.Fatalf("KUBECONFIG has the relative path %q, but the test runs in another directory", file)
		}
	}
	chart, err := filepath.Abs(filepath.Join(testkit.Root, kubeChart))
	p.must(err)
	k := &kube{platform: p, namespace: fmt.Sprintf("ringmaster-life-%08x", rand.Uint32()), chart: chart}
	p.t.Logf("namespace %s\n%s", k.namespace, k.kubectl("version"))
	k.kubectl("create", "namespace", k.namespace)
	p.t.Cleanup(func() {
		if p.t.Failed() {
			k.saveLogs()
		}
		if err := k.attemptKubectl("delete", "namespace", k.namespace).err(); err != nil {
			p.t.Error(err)
		}
	})
	k.kubectl("label", "namespace", k.namespace, "pod-security.kubernetes.io/enforce=restricted")
	return k
}

func (k *kube) kubectl(args ...string) string {
	k.t.Helper()
	o := k.attemptKubectl(args...)
	k.must(o.err())
	return o.stdout
}

func (k *kube) attemptKubectl(args ...string) outcome {
	return k.attemptTool(append([]string{"kubectl", "--namespace", k.namespace}, args...)...)
}

func (k *kube) saveLogs() {
	text := k.attemptKubectl("describe", "pods").stdout +
		k.attemptKubectl("logs", "--selector", "app.kubernetes.io/name=ringmaster", "--prefix", "--tail", "-1").stdout
	if err := os.WriteFile(k.path("pods.log"), []byte(text), 0o600); err != nil {
		k.t.Error(err)
	}
}

func (k *kube) pod(i int) string { return fmt.Sprint(k.name, "-", i) }

// publish builds an image and brings it to the cluster. Its tag has only digits, which Helm reads as a number.
func (k *kube) publish(program string) (tag string) {
	tag = fmt.Sprint(1e9 + rand.Int64N(1e9))
	image := *kubeRepository + ":" + tag
	k.buildImage(program, image)
	k.t.Cleanup(func() { k.attemptTool("docker", "image", "rm", image) })
	k.tool(append(strings.Fields(*kubeLoad), image)...)
	return tag
}

// install creates a release, and waits until its Service answers.
func (k *kube) install(name, chart string, nodes int, values ...string) {
	k.t.Helper()
	k.name, k.nodes = name, nodes
	k.t.Logf("installing %s with Helm %s", name, k.tool(k.helm, "version", "--template", "{{.Version}}"))
	// Five pods with the chart's requests don't fit on a small machine.
	values = append(values, "image.repository="+*kubeRepository, "resources.requests.cpu=50m", "resources.requests.memory=128Mi")
	k.tool(k.helm, "install", name, chart, "--namespace", k.namespace, "--set", strings.Join(values, ","))
	if chart != k.chart { // a released chart has no values for the Service
		k.kubectl("patch", "service", name, "--patch",
			fmt.Sprintf(`{"spec": {"type": "NodePort", "ports": [{"port": 7420, "nodePort": %d}]}}`, *kubePort))
	}
	host := *kubeHost
	if host == "" {
		host = strings.Fields(k.kubectl("get", "nodes", "-o", `jsonpath={.items[*].status.addresses[?(@.type=="InternalIP")].address}`))[0]
	}
	k.address = net.JoinHostPort(host, k.kubectl("get", "service", name, "-o", "jsonpath={.spec.ports[0].nodePort}"))
	k.awaitRollout()
}

// installCurrent installs the current chart.
func (k *kube) installCurrent(name string, nodes int, values ...string) {
	k.t.Helper()
	values = append(values, fmt.Sprintf("replicas=%d,service.type=NodePort,service.nodePort=%d", nodes, *kubePort))
	k.install(name, k.chart, nodes, values...)
}

func (k *kube) upgrade(values string) {
	k.t.Helper()
	k.tool(k.helm, "upgrade", k.name, k.chart, "--namespace", k.namespace, "--reuse-values", "--set", values)
}

func (k *kube) scale(nodes int) {
	k.t.Helper()
	k.nodes = nodes
	k.upgrade(fmt.Sprint("replicas=", nodes))
}

// uninstall deletes the release and its data.
func (k *kube) uninstall() {
	k.t.Helper()
	k.tool(k.helm, "uninstall", k.name, "--namespace", k.namespace)
	k.kubectl("delete", "pvc", "--all") // it waits for the pods
}

// awaitRollout waits until exactly the release's pods run, all are current and ready, and the cluster is healthy.
func (k *kube) awaitRollout() {
	k.t.Helper()
	k.await("the rollout", func() error {
		got := k.kubectl("get", "statefulset", k.name, "-o",
			"jsonpath={.metadata.generation} {.status.observedGeneration} "+
				"{.status.replicas} {.status.updatedReplicas} {.status.readyReplicas}")
		generation, _, _ := strings.Cut(got, " ")
		if want := fmt.Sprint(generation, " ", generation, " ", k.nodes, k.nodes, k.nodes); got != want || len(k.serving()) != k.nodes {
			return fmt.Errorf("generations and pods are %q, want %q; the Service has %q", got, want, k.serving())
		}
		return nil
	})
	k.throughTunnel(func() { k.awaitHealthy(k.nodes) })
}

// serving returns the pods to which the Service sends calls.
func (k *kube) serving() []string {
	k.t.Helper()
	return slices.Sorted(strings.FieldsSeq(k.kubectl("get", "endpointslices", "--selector", "kubernetes.io/service-name="+k.name,
		"-o", "go-template={{range .items}}{{range .endpoints}}{{if .conditions.ready}}{{.targetRef.name}} {{end}}{{end}}{{end}}")))
}

// throughTunnel gives the operator's commands only a forwarded port. Callers keep using the Service.
func (k *kube) throughTunnel(commands func()) {
	k.t.Helper()
	ctx, cancel := context.WithCancel(k.ctx)
	tunnel := exec.CommandContext(ctx, "kubectl", "--namespace", k.namespace, "port-forward", "pod/"+k.pod(0), ":7420")
	out, err := tunnel.StdoutPipe()
	k.must(err)
	tunnel.Stderr = k.t.Output()
	k.must(tunnel.Start())
	service := k.address
	defer func() {
		k.address = service
		cancel()
		_ = tunnel.Wait() // it was killed
	}()
	lines := bufio.NewScanner(out)
	lines.Scan()
	k.address = regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(lines.Text())
	if k.address == "" {
		k.t.Fatalf("kubectl port-forward printed %q", lines.Text())
	}
	go func() {
		for lines.Scan() { // it reports each connection, and would block on a full pipe
		}
	}()
	commands()
}

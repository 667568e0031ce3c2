package life

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/dev/released"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// TestPlatformKubernetes follows docs/operating/kubernetes.md, while callers outside the cluster write through the Service.
// The script platforms/kubernetes starts a cluster for it. To use kind on Linux instead:
//
//	KUBECONFIG=$PWD/kind.conf kind create cluster
//	KUBECONFIG=$PWD/kind.conf internal/dev/life/platforms/kubernetes -life.kube.load 'kind load docker-image'
//
// If a program helm3 exists, it manages the first release, and helm the others.
func TestPlatformKubernetes(t *testing.T) {
	k := newKube(newPlatform(t, "kubectl", "helm", "docker"))
	k.useSecret()
	k.kubectl("create", "secret", "generic", "ringmaster-certs", "--from-file=cluster-secret="+k.secretFile)
	image := "image.tag=" + k.publish(k.program)

	k.helm = "helm"
	if _, err := exec.LookPath("helm3"); err == nil {
		k.helm = "helm3"
	}
	k.upgradeReleased(image)
	var backup platformBackup
	k.step("back up", kubeNoFailure, func() {
		k.throughTunnel(func() { backup = k.backUp("backup.tar") })
	})
	k.uninstall()

	k.helm = "helm"
	k.installCurrent("shop", 3, image, "env.RINGMASTER_AWAIT_RESTORE=true")
	k.throughTunnel(func() { k.restore(backup) })
	k.checkScrape()
	k.replacePods()
	k.growAndShrink()
	k.uninstall()

	k.ledger = &ledger{}
	k.startSmall(image)
	k.uninstall() // a namespace with pods takes minutes to delete
}

// A kubePromise says which calls must not fail during a step.
type kubePromise int

const (
	kubeMayFail kubePromise = iota
	kubeNoFailureOnNewConnections
	kubeNoFailure
)

// step runs an action under load, waits for the cluster to recover, and compares it with the ledger.
func (k *kube) step(name string, promise kubePromise, action func()) {
	k.t.Helper()
	began := time.Now()
	// Faster callers would reuse a port that the kernel's connection tracking may still map to a deleted pod.
	fresh := k.startLoad(loadSettings{callers: 2, pause: 200 * time.Millisecond, reconnect: true})
	kept := k.startLoad(loadSettings{callers: 6, pause: 50 * time.Millisecond})
	fresh.awaitWrites(20)
	action()
	k.awaitRollout()
	fresh.awaitWrites(20)
	freshErr := fresh.stop()
	keptErr := kept.stop()
	k.t.Logf("%s: %d calls acknowledged, %d failed, %v", name, fresh.acknowledged.Load()+kept.acknowledged.Load(),
		fresh.failed.Load()+kept.failed.Load(), time.Since(began).Round(time.Second))
	if freshErr != nil && promise >= kubeNoFailureOnNewConnections {
		k.t.Errorf("%s: calls on new connections failed: %v", name, freshErr)
	}
	if keptErr != nil && promise == kubeNoFailure {
		k.t.Errorf("%s: calls on kept-alive connections failed: %v", name, keptErr)
	}
	k.throughTunnel(k.check)
}

// upgradeReleased installs the newest release with its own chart, and upgrades both.
func (k *kube) upgradeReleased(image string) {
	chart := filepath.Join(testkit.OpenRelease(k.t, released.Newest()).Dir(), kubeChart)
	values := []string{"image.tag=" + k.publish(k.buildReleased()), "env.ACCOUNT=123456789012"}
	want := "ACCOUNT=123456789012"
	// The released chart sets an overridden variable twice, which only Helm 3 applies.
	if strings.HasPrefix(k.tool(k.helm, "version", "--short"), "v3") {
		values = append(values, "env.RINGMASTER_TASK_HANDOVER=1m")
		want += " RINGMASTER_TASK_HANDOVER=1m"
	}
	k.install("ringmaster", chart, 3, values...)
	// A released node closes kept-alive connections without notice.
	k.step("upgrade from the newest release", kubeNoFailureOnNewConnections, func() { k.upgrade(image) })
	got := strings.Fields(k.kubectl("get", "pod", k.pod(0), "-o", "jsonpath={range .spec.containers[0].env[*]}{.name}={.value} {end}"))
	for variable := range strings.FieldsSeq(want) {
		if !slices.Contains(got, variable) {
			k.t.Errorf("after the upgrade, the pods lack %s: %q", variable, got)
		}
	}
}

func (k *kube) replacePods() {
	k.step("delete a pod", kubeNoFailure, func() { k.kubectl("delete", "pod", k.pod(1)) })
	k.step("delete two of three pods", kubeNoFailure, func() { k.kubectl("delete", "pod", k.pod(0), k.pod(2)) })
	k.step("roll out", kubeNoFailure, func() { k.kubectl("rollout", "restart", "statefulset/"+k.name) })
	k.step("lose a volume", kubeNoFailure, func() {
		claim := "data-" + k.pod(0)
		before := k.kubectl("get", "pvc", claim, "-o", "jsonpath={.metadata.uid}")
		k.kubectl("delete", "pvc", claim, "--wait=false")
		k.kubectl("delete", "pod", k.pod(0))
		k.await("a new volume", func() error {
			o := k.attemptKubectl("get", "pvc", claim, "-o", "jsonpath={.metadata.uid}")
			if o.stdout == before {
				return errors.New("the old claim still exists")
			}
			return o.err()
		})
	})
	k.step("delete all pods", kubeMayFail, func() { k.kubectl("delete", "pod", "--all") })
}

func (k *kube) growAndShrink() {
	k.step("grow to five", kubeNoFailure, func() { k.scale(5) })
	k.step("delete two of five pods", kubeNoFailure, func() { k.kubectl("delete", "pod", k.pod(3), k.pod(4)) })
	k.step("lose two of five pods", kubeMayFail, k.loseTwoOfFive)
	k.step("shrink to three", kubeNoFailure, func() {
		k.throughTunnel(func() {
			k.run("node", "decommission", k.pod(4), "--wait")
			k.run("node", "decommission", k.pod(3), "--wait")
		})
		k.scale(3)
		k.kubectl("delete", "pvc", "data-"+k.pod(3), "data-"+k.pod(4))
	})
}

// loseTwoOfFive checks that the Service keeps serving the partitions that have a majority.
func (k *kube) loseTwoOfFive() {
	// Without the StatefulSet, the pods stay away. The short grace period kills the nodes.
	k.kubectl("delete", "statefulset", k.name, "--cascade=orphan")
	k.kubectl("delete", "pod", k.pod(3), k.pod(4), "--grace-period=1")
	remaining := []string{k.pod(0), k.pod(1), k.pod(2)}
	k.await("a pod with a partition that has no majority", func() error {
		for _, pod := range remaining {
			if strings.Contains(k.attemptKubectl("exec", pod, "--", "ringmaster", "probe", "ready").stderr, "not ready") {
				return nil
			}
		}
		return errors.New("all pods pass /readyz")
	})
	// Each failure takes a call's timeout, so the probes run many times meanwhile.
	l := k.startLoad(loadSettings{callers: 4, reconnect: true})
	k.await("calls to the lost partitions", func() error {
		if failed := l.failed.Load(); failed < 16 {
			return fmt.Errorf("only %d have failed", failed)
		}
		return nil
	})
	if got := k.serving(); !slices.Equal(got, remaining) {
		k.t.Fatalf("the Service has %q, want %q", got, remaining)
	}
	l.awaitWrites(10)
	_ = l.stop() // these failures are expected
	k.scale(5)   // Helm recreates the StatefulSet
}

// checkScrape reads the metrics with the files and the server name that the chart's PodMonitor gives Prometheus.
func (k *kube) checkScrape() {
	k.run("certs", "client", "prometheus", "--role", "viewer")
	config, err := certs.Load(k.path("certs", "clients", "prometheus"), "client")
	k.must(err)
	monitor := k.tool(k.helm, "template", k.name, k.chart, "--namespace", k.namespace, "--show-only", "templates/monitor.yaml",
		"--set", "podMonitor.enabled=true,podMonitor.secret=prometheus")
	_, rest, _ := strings.Cut(monitor, "serverName: ")
	config.ServerName, _, _ = strings.Cut(rest, "\n")
	request, err := http.NewRequestWithContext(k.ctx, http.MethodGet, "https://"+k.address+"/metrics", http.NoBody)
	k.must(err)
	response, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
	k.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || !strings.Contains(string(text), "ringmaster_partitions") {
		k.t.Errorf("a scrape got %s, %v: %.300s", response.Status, err, text)
	}
}

// startSmall grows a cluster from one node, with zones and the longest name that a StatefulSet can have.
func (k *kube) startSmall(image string) {
	k.installCurrent(strings.Repeat("long", 13), 1, image, "zones={east,west}")
	k.step("grow from one to two", kubeMayFail, func() { k.scale(2) })
	k.step("grow from two to three", kubeMayFail, func() { k.scale(3) })
	k.throughTunnel(func() {
		if members := k.run("members", "-o", "json"); !strings.Contains(members, `"east"`) || !strings.Contains(members, `"west"`) {
			k.t.Errorf("the nodes lack their zones: %s", members)
		}
	})
}

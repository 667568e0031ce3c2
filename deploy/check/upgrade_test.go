package check

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
)

// releasedCharts returns the chart of each release that has one, by version.
func releasedCharts(t *testing.T) map[string]*chart.Chart {
	t.Helper()
	table, err := os.ReadFile("../../internal/dev/released/releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	charts := map[string]*chart.Chart{}
	// The first release has no chart.
	for _, line := range strings.Split(strings.TrimSpace(string(table)), "\n")[1:] {
		version, commit, _ := strings.Cut(line, " ")
		archive, err := exec.CommandContext(t.Context(),
			"git", "-C", "../..", "archive", "--format=tgz", "--prefix=chart/", commit+":deploy/helm/ringmaster").Output()
		if err != nil {
			t.Skipf("the clone lacks the release %s: %v", version, err)
		}
		charts[version], err = loader.LoadArchive(bytes.NewReader(archive))
		if err != nil {
			t.Fatal(err)
		}
	}
	return charts
}

func TestReleasesUpgradeUnchanged(t *testing.T) {
	for version, old := range releasedCharts(t) {
		for _, values := range []string{
			`{}`,
			`{ replicas: "5", expect: 4, tls: { enabled: false }, storage: { size: 10737418240, className: fast } }`,
			`{ image: { tag: 1.5 }, env: { RATIO: 0.25, WORKERS: 8, DEBUG: true }, resources: null, nodeSelector: { disk: ssd } }`,
			`{ image: { tag: 42, pullPolicy: Always } }`,
			`{ tls: { gossipSecret: gossip, certManager: { enabled: true, issuerRef: { name: ca } } } }`,
		} {
			installed, err := release{chart: old}.render(t, parse(t, values))
			if err != nil {
				t.Fatal(err)
			}
			// With --reuse-values, Helm replaces the new chart's defaults with the old ones.
			reusing := load(t)
			reusing.Values = old.Values
			for how, next := range map[string]*chart.Chart{"new defaults": load(t), "old defaults": reusing} {
				t.Run(version+"/"+how, func(t *testing.T) {
					upgraded, err := release{chart: next, installed: installed}.render(t, parse(t, values))
					if err != nil {
						t.Fatalf("%s: %v", values, err)
					}
					compareReleases(t, installed, upgraded)
				})
			}
		}
	}
}

// compareReleases checks the fields that Kubernetes can't change, and those that values set.
func compareReleases(t *testing.T, installed, upgraded string) {
	t.Helper()
	decode(t, upgraded)
	fields := func(text string) map[string]any {
		set := statefulSet(t, text)
		pod := set.Spec.Template.Spec
		c := pod.Containers[0]
		all := map[string]any{
			"name": set.Name, "selector": set.Spec.Selector, "claims": set.Spec.VolumeClaimTemplates, "service name": set.Spec.ServiceName,
			"policy": set.Spec.PodManagementPolicy, "replicas": set.Spec.Replicas, "service": find[core.Service](t, text, "Service").Spec,
			"container": c.Name, "labels": set.Spec.Template.Labels, "machines": pod.NodeSelector, "spread": pod.TopologySpreadConstraints,
			"user": pod.SecurityContext, "image": c.Image, "pull policy": c.ImagePullPolicy, "resources": c.Resources,
		}
		for _, v := range c.Env {
			all[v.Name] = v
		}
		return all
	}
	after := fields(upgraded)
	for name, before := range fields(installed) {
		if !equality.Semantic.DeepEqual(before, after[name]) {
			t.Errorf("%s changes from %v to %v", name, before, after[name])
		}
	}
}

// Helm stores the values of a release as JSON, so a number from --set returns as a float.
func TestUpgradeAcceptsOnlyTheInstalledNumbers(t *testing.T) {
	upgrade := release{installed: render(t, parse(t, `{ image: { tag: "20270104" }, env: { RATIO: "0.5" } }`))}
	text, err := upgrade.render(t, parse(t, `{ image: { tag: 20270104 }, env: { RATIO: 0.5 } }`))
	if err != nil || text != upgrade.installed {
		t.Errorf("the release has changed: %v\n%s", err, text)
	}
	for _, values := range []string{`image: { tag: 1.10 }`, `env: { RATIO: 1.10 }`} {
		_, err := upgrade.render(t, parse(t, values))
		if err == nil {
			t.Errorf("%s is accepted", values)
		}
	}
}

// Helm's patch would delete both entries of a variable that a released chart lists twice.
func TestUpgradeReplacesContainerWithRepeatedVariable(t *testing.T) {
	override := parse(t, `env: { RINGMASTER_ZONE: east }`)
	name := func(installed string, values map[string]any) string {
		text, err := release{installed: installed}.render(t, values)
		if err != nil {
			t.Fatal(err)
		}
		return statefulSet(t, text).Spec.Template.Spec.Containers[0].Name
	}
	for version, old := range releasedCharts(t) {
		twice, err := release{chart: old}.render(t, override)
		once, onceErr := release{chart: old}.render(t, nil)
		if err != nil || onceErr != nil {
			t.Fatal(err, onceErr)
		}
		if name(twice, override) == "ringmaster" || name(twice, nil) == "ringmaster" || name(once, override) == "ringmaster" {
			t.Errorf("an upgrade from %s patches the container", version)
		}
	}
	if got := name(render(t, override), override); got != "ringmaster" {
		t.Errorf("an upgrade from the current chart renames the container to %s", got)
	}
}

func TestOnlyLatestIsAlwaysPulled(t *testing.T) {
	for values, want := range map[string]core.PullPolicy{
		`{}`: core.PullAlways, `image: { tag: v1 }`: core.PullIfNotPresent, `image: { pullPolicy: Never }`: core.PullNever,
	} {
		if got := statefulSet(t, render(t, parse(t, values))).Spec.Template.Spec.Containers[0].ImagePullPolicy; got != want {
			t.Errorf("%s: got %s, want %s", values, got, want)
		}
	}
}

// Some versions of Kubernetes accept a Service whose name starts with a digit. Another name would start an empty cluster.
func TestInstalledReleaseKeepsItsName(t *testing.T) {
	installed := "---\n{ apiVersion: v1, kind: Service, metadata: { name: 1shop-nodes } }\n"
	text, err := release{name: "1shop", installed: installed}.render(t, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := statefulSet(t, text).Name; got != "1shop" {
		t.Errorf("the StatefulSet is now %s", got)
	}
}

// Package check tests the Helm chart and the manifests in a module of its own, because Helm
// and Kubernetes have many dependencies. Run it with 'make deploy'.
package check

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/v2/lint"
	"helm.sh/helm/v4/pkg/chart/v2/lint/support"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

const (
	chartDir  = "../helm/ringmaster"
	manifests = "../kubernetes/ringmaster.yaml"
	head      = "# Made from the Helm chart with its default values: make deploy\n"
)

var update = flag.Bool("update", false, "write the manifests")

// certificate and podMonitor are the types of cert-manager and the Prometheus Operator, as far as the chart uses them.
type certificate struct {
	meta.TypeMeta
	Metadata meta.ObjectMeta
	Spec     struct {
		SecretName                    string
		IssuerRef, PrivateKey         map[string]string
		Usages, DNSNames, IPAddresses []string
	}
}

type podMonitor struct {
	meta.TypeMeta
	Metadata meta.ObjectMeta
	Spec     struct {
		Selector            meta.LabelSelector
		PodMetricsEndpoints []struct {
			Port, Path, Scheme, Interval, ScrapeTimeout string
			Relabelings, MetricRelabelings              []map[string]any
			TLSConfig                                   struct {
				ServerName string
				CA, Cert   struct{ Secret core.SecretKeySelector }
				KeySecret  core.SecretKeySelector
			}
		}
	}
}

// decode checks each object against its Kubernetes type. Unknown fields are errors.
func decode(t *testing.T, text string) (kinds []string) {
	t.Helper()
	types := map[string]func() any{
		"Service":             func() any { return &core.Service{} },
		"StatefulSet":         func() any { return &apps.StatefulSet{} },
		"PodDisruptionBudget": func() any { return &policy.PodDisruptionBudget{} },
		"ConfigMap":           func() any { return &core.ConfigMap{} },
		"Certificate":         func() any { return &certificate{} },
		"PodMonitor":          func() any { return &podMonitor{} },
	}
	for document := range strings.SplitSeq(text, "---\n") {
		var object struct{ Kind string }
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatalf("%v in\n%s", err, document)
		}
		if object.Kind == "" {
			continue
		}
		create := types[object.Kind]
		if create == nil {
			t.Fatalf("unknown kind %q", object.Kind)
		}
		unmarshal(t, document, create())
		kinds = append(kinds, object.Kind)
	}
	return kinds
}

func TestManifestsMatchChart(t *testing.T) {
	want := head + render(t, nil)
	if *update {
		if err := os.WriteFile(manifests, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(manifests)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s differs from the chart; update it with 'make deploy'", manifests)
	}
	if kinds := decode(t, want); !slices.Equal(kinds, []string{"PodDisruptionBudget", "Service", "Service", "StatefulSet"}) {
		t.Errorf("objects: %v", kinds)
	}
}

func TestChartValues(t *testing.T) {
	for name, values := range map[string]map[string]any{
		"without TLS": {"tls": map[string]any{"enabled": false}},
		"cert-manager": {"replicas": 5, "tls": map[string]any{
			"gossipSecret": "gossip", "certManager": map[string]any{"enabled": true, "issuerRef": map[string]any{"name": "ca"}},
		}},
		"placement": {
			"storage": map[string]any{"className": "fast"}, "env": map[string]any{"RINGMASTER_MOVES_MAX": 8},
			"nodeSelector": map[string]any{"disk": "ssd"}, "tolerations": []any{map[string]any{"key": "db", "operator": "Exists"}},
		},
	} {
		t.Run(name, func(t *testing.T) { decode(t, render(t, values)) })
	}
}

// Kubernetes must not kill a node that waits for the others.
func TestGracePeriodCoversStopWait(t *testing.T) {
	for wait, values := range map[int]map[string]any{600: nil, 0: {"stopWaitSeconds": 0}, 3600: {"stopWaitSeconds": 3600}} {
		text := render(t, values)
		for _, want := range []string{
			fmt.Sprintf(`RINGMASTER_STOP_WAIT, value: "%ds"`, wait), fmt.Sprintf("terminationGracePeriodSeconds: %d\n", wait+360),
		} {
			if !strings.Contains(text, want) {
				t.Errorf("%v: the manifests lack %q", values, want)
			}
		}
	}
}

// Kubernetes must not kill a node that waits for its tasks.
func TestGracePeriodCoversTaskHandover(t *testing.T) {
	for wait, values := range map[int]map[string]any{300: nil, 0: {"taskHandoverSeconds": 0}, 3600: {"taskHandoverSeconds": 3600}} {
		text := render(t, values)
		for _, want := range []string{
			fmt.Sprintf(`RINGMASTER_TASK_HANDOVER, value: "%ds"`, wait),
			fmt.Sprintf("terminationGracePeriodSeconds: %d\n", max(wait, 30)+660), // the drain runs meanwhile
		} {
			if !strings.Contains(text, want) {
				t.Errorf("%v: the manifests lack %q", values, want)
			}
		}
	}
}

func TestGracePeriodCoversEverySpelling(t *testing.T) {
	for text, seconds := range map[string]int64{
		"90m": 5400, "1h 30m": 5400, " 1 h\u00a030 m ": 5400, "1d": 86400, "1.5d 12h": 172800, `"2h"`: 7200, "+.5h": 1800, "1.h": 3600,
		"900000ms": 900, "900000000µs": 900, "900000000001ns": 901, "010m1s": 601, "400d": 34560000, "0": 0, "0.0": 0,
	} {
		for name, want := range map[string]int64{
			"RINGMASTER_STOP_WAIT": seconds + 30, "RINGMASTER_TASK_HANDOVER": max(seconds, 30),
			"RINGMASTER_DRAIN_TIMEOUT": max(seconds, 30),
		} {
			values := map[string]any{"stopWaitSeconds": 0, "taskHandoverSeconds": 0, "env": map[string]any{name: text}}
			if got := *statefulSet(t, render(t, values)).Spec.Template.Spec.TerminationGracePeriodSeconds; got != want+60 {
				t.Errorf("%s=%s: the grace period is %d s, want %d", name, text, got, want+60)
			}
		}
	}
}

func TestGracePeriodNeedsReadableDurations(t *testing.T) {
	const reference = "{ configMapKeyRef: { name: shop, key: wait } }"
	for _, value := range []string{"600", "soon", "-1h", "$(WAIT)", reference} {
		_, err := release{}.render(t, parse(t, "env: { RINGMASTER_STOP_WAIT: "+value+" }"))
		if err == nil || !strings.Contains(err.Error(), "write a duration") {
			t.Errorf("%s: got %v", value, err)
		}
	}
	values := parse(t, "env: { RINGMASTER_STOP_WAIT: "+reference+" }")
	plain := render(t, nil)
	if _, err := (release{installed: plain}).render(t, values); err == nil {
		t.Error("an upgrade adds a reference")
	}
	installed := strings.Replace(plain, `RINGMASTER_STOP_WAIT, value: "600s"`, "RINGMASTER_STOP_WAIT, valueFrom: "+reference, 1)
	if _, err := (release{installed: installed}).render(t, values); err != nil {
		t.Errorf("an upgrade can't keep its reference: %v", err)
	}
}

func TestLint(t *testing.T) {
	for _, m := range lint.RunAll(chartDir, nil, "default").Messages {
		if m.Severity >= support.WarningSev {
			t.Error(m)
		}
	}
}

package check

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	apps "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
	"sigs.k8s.io/yaml"
)

// release is an installation or an upgrade. The zero value installs the current chart as ringmaster.
type release struct {
	chart           *chart.Chart
	name, namespace string
	// installed has the manifests that an upgrade finds in the cluster.
	installed string
}

// render returns the chart's output, in the order of the files' names.
func (r release) render(t *testing.T, values map[string]any) (string, error) {
	t.Helper()
	if r.chart == nil {
		r.chart = load(t)
	}
	options := common.ReleaseOptions{
		Name: cmp.Or(r.name, "ringmaster"), Namespace: cmp.Or(r.namespace, "default"),
		IsInstall: r.installed == "", IsUpgrade: r.installed != "",
	}
	all, err := util.ToRenderValues(r.chart, values, options, nil)
	if err != nil {
		return "", err
	}
	var objects []runtime.Object
	for _, document := range documents(r.installed) {
		object := &unstructured.Unstructured{}
		unmarshal(t, document, object)
		object.SetNamespace(options.Namespace)
		objects = append(objects, object)
	}
	rendered, err := engine.RenderWithClientProvider(r.chart, all, cluster{fake.NewSimpleDynamicClient(runtime.NewScheme(), objects...)})
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(rendered)) {
		text := strings.TrimSpace(rendered[name])
		if strings.HasSuffix(name, ".yaml") && text != "" {
			out.WriteString("---\n" + text + "\n")
		}
	}
	return out.String(), err
}

// cluster answers the templates' lookups.
type cluster struct{ dynamic.Interface }

func (c cluster) GetClientFor(apiVersion, kind string) (dynamic.NamespaceableResourceInterface, bool, error) {
	version, err := schema.ParseGroupVersion(apiVersion)
	return c.Resource(version.WithResource(strings.ToLower(kind) + "s")), true, err
}

func render(t *testing.T, values map[string]any) string {
	t.Helper()
	text, err := release{}.render(t, values)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func load(t *testing.T) *chart.Chart {
	t.Helper()
	c, err := loader.Load(chartDir)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// parse reads a values file as Helm does.
func parse(t *testing.T, text string) map[string]any {
	t.Helper()
	values, err := common.ReadValues([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return values
}

func documents(text string) []string { return strings.Split(text, "---\n")[1:] }

// unmarshal is as strict as Kubernetes. yaml.UnmarshalStrict would accept a number for a string.
func unmarshal(t *testing.T, document string, into any) {
	t.Helper()
	data, err := yaml.YAMLToJSONStrict([]byte(document))
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.DisallowUnknownFields()
		err = decoder.Decode(into)
	}
	if err != nil {
		t.Fatalf("%v in\n%s", err, document)
	}
}

// find returns the first object of a kind.
func find[T any](t *testing.T, text, kind string) (object T) {
	t.Helper()
	for _, document := range documents(text) {
		if strings.Contains(document, "\nkind: "+kind+"\n") {
			unmarshal(t, document, &object)
			return object
		}
	}
	t.Fatalf("no %s in\n%s", kind, text)
	return object
}

func statefulSet(t *testing.T, text string) apps.StatefulSet {
	t.Helper()
	return find[apps.StatefulSet](t, text, "StatefulSet")
}

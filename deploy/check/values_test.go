package check

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
)

// A template's conversion to a number turns other text into 0, which would end the wait.
func TestWaitsMustBeSeconds(t *testing.T) {
	for _, wait := range []any{"10m", "600s", "0600", -1, 0.5} {
		for _, name := range []string{"stopWaitSeconds", "taskHandoverSeconds"} {
			_, err := release{}.render(t, map[string]any{name: wait})
			if err == nil || !strings.Contains(err.Error(), "a number of seconds") {
				t.Errorf("%s %v: got %v", name, wait, err)
			}
		}
	}
}

func TestSecretsAndVolumesReachThePod(t *testing.T) {
	values, err := common.ReadValues([]byte(`
env: { API_KEY: { secretKeyRef: { name: shop, key: api-key } } }
envFrom: [{ secretRef: { name: s3 } }]
serviceAccountName: writer
automountServiceAccountToken: true
imagePullSecrets: [{ name: registry }]
podAnnotations: { team: shop }
extraVolumes: [{ name: backups, persistentVolumeClaim: { claimName: shared } }]
extraVolumeMounts: [{ name: backups, mountPath: /backups }]
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, tls := range []bool{true, false} {
		values["tls"] = map[string]any{"enabled": tls}
		set := statefulSet(t, render(t, values))
		pod := set.Spec.Template.Spec
		c := pod.Containers[0]
		for want, got := range map[string]string{
			"api-key": c.Env[len(c.Env)-1].ValueFrom.SecretKeyRef.Key, "s3": c.EnvFrom[0].SecretRef.Name,
			"writer": pod.ServiceAccountName, "registry": pod.ImagePullSecrets[0].Name, "shop": set.Spec.Template.Annotations["team"],
			"/tmp": c.VolumeMounts[1].MountPath, "/backups": c.VolumeMounts[2].MountPath,
			"tmp": pod.Volumes[0].Name, "shared": pod.Volumes[1].PersistentVolumeClaim.ClaimName,
		} {
			if got != want {
				t.Errorf("TLS %t: got %q, want %q", tls, got, want)
			}
		}
		if !*pod.AutomountServiceAccountToken {
			t.Errorf("TLS %t: the pod has no token", tls)
		}
	}
}

// The pods get nothing that depends on their number, so adding some restarts none.
func TestGrowingChangesOnlyTheReplicas(t *testing.T) {
	three := render(t, map[string]any{"replicas": 3})
	five := render(t, map[string]any{"replicas": 5})
	if strings.Replace(five, "replicas: 5", "replicas: 3", 1) != three {
		t.Errorf("five replicas differ in more than their number:\n%s", five)
	}
	seven, err := release{installed: three}.render(t, map[string]any{"replicas": 7})
	if err != nil || strings.Replace(seven, "replicas: 7", "replicas: 3", 1) != three {
		t.Errorf("an upgrade to seven replicas changes more than their number: %v\n%s", err, seven)
	}
	seven = render(t, map[string]any{"replicas": 7})
	if again, err := (release{installed: seven}).render(t, map[string]any{"replicas": 7}); err != nil || again != seven {
		t.Errorf("an upgrade changes a release of seven replicas: %v\n%s", err, again)
	}
	// An installation with certificates has no such key, and must keep starting.
	if want := "name: ringmaster-certs, key: cluster-secret, optional: true"; !strings.Contains(three, want) {
		t.Errorf("the manifests lack %q", want)
	}
}

func TestNumbersStayAsWritten(t *testing.T) {
	for values, want := range map[string]string{
		`image: { tag: "1.10" }`:                        `"ringmaster:1.10"`,
		`env: { ACCOUNT: 123456789012 }`:                `value: "123456789012"`,
		`env: { OFFSET: -20270104 }`:                    `value: "-20270104"`,
		`env: { RETRIES: 0 }`:                           `"RETRIES", value: "0"`,
		`env: { DEBUG: false }`:                         `"DEBUG", value: "false"`,
		`env: { MODE: "0755" }`:                         `value: "0755"`,
		`env: { "123": a }`:                             `name: "123"`,
		`env: { RINGMASTER_TRACE_SAMPLE: 0.00001 }`:     `value: "0.00001"`,
		`stopWaitSeconds: 1000000`:                      `value: "1000000s"`,
		`taskHandoverSeconds: 2592000`:                  "terminationGracePeriodSeconds: 2592660\n",
		`storage: { size: 10737418240 }`:                "storage: 10737418240\n",
		`storage: { className: "1e3" }`:                 `storageClassName: "1e3"`,
		`tls: { secret: "123", gossipSecret: "no" }`:    `name: "123"`,
		`podLabels: { build: "20270104" }`:              `build: "20270104"`,
		`resources: { limits: { memory: 2147483648 } }`: "memory: 2147483648\n",
	} {
		text := render(t, parse(t, values))
		decode(t, text)
		if !strings.Contains(text, want) {
			t.Errorf("%s: the manifests lack %s", values, want)
		}
	}
	// --set passes whole numbers exactly.
	if text := render(t, map[string]any{"image": map[string]any{"tag": int64(20270104)}}); !strings.Contains(text, `:20270104"`) {
		t.Errorf("the tag has changed:\n%s", text)
	}
}

func TestMistakesAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		`replica: 5`:                                     "replica",
		`replicas: 2.5`:                                  "a number of nodes",
		`tls: { enable: false }`:                         "enable",
		`tls: { enabled: "false" }`:                      "boolean",
		`tls: { secret: "" }`:                            "tls.secret",
		`tls: { certManager: { enabled: true } }`:        "issuerRef.name",
		`image: { tag: 1.10 }`:                           "put it in quotes",
		`image: { tag: 2.0 }`:                            "put it in quotes",
		`image: { tag: 0123456 }`:                        "put it in quotes",
		`image: { tag: 1234e56 }`:                        "put it in quotes",
		`image: { repository: "a/b:1.2" }`:               "image.tag",
		`service: { loadBalancerSourceRanges: [a] }`:     "loadBalancerSourceRanges",
		`image: { tag: yes }`:                            "tag",
		`env: { VERSION: 1.10 }`:                         "put it in quotes",
		`env: { ACCOUNT: 12345678901234567890 }`:         "put it in quotes",
		`env: { HOSTS: [a, b] }`:                         "HOSTS",
		`env: { KEY: { value: a } }`:                     "value",
		`env: { ON: a }`:                                 "true",
		`env: [{ name: A, value: b }]`:                   "env",
		`podAnnotations: { port: 7420 }`:                 "string",
		`nodeSelector: { ssd: true }`:                    "string",
		`commonLabels: { app.kubernetes.io/name: shop }`: "can't change",
		`storage: { size: 10GB }`:                        "size",
		`resources: { limit: { memory: 1Gi } }`:          "limit",
		`service: { type: Public }`:                      "type",
		`podMonitor: { enabled: true }`:                  "podMonitor.secret",
	} {
		_, err := release{}.render(t, parse(t, values))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", values, err, want)
		}
	}
}

func TestVolumeNamesMustDiffer(t *testing.T) {
	for values, refused := range map[string]bool{
		`extraVolumes: [{ name: data }]`:                                      true,
		`extraVolumes: [{ name: tmp }]`:                                       true,
		`extraVolumes: [{ name: certs }]`:                                     true,
		`extraVolumes: [{ name: a }, { name: a }]`:                            true,
		`{ extraVolumes: [{ name: public-cert }], tls: { publicSecret: a } }`: true,
		`{ extraVolumes: [{ name: pod-files }], zones: [a] }`:                 true,
		// An installation may have a name that the chart needs only with other values.
		`extraVolumes: [{ name: public-cert }, { name: pod-files }]`:   false,
		`{ extraVolumes: [{ name: certs }], tls: { enabled: false } }`: false,
	} {
		_, err := release{}.render(t, parse(t, values))
		if (err != nil) != refused || (refused && !strings.Contains(err.Error(), "already has a volume")) {
			t.Errorf("%s: got %v", values, err)
		}
	}
}

func TestEnvOverridesOwnVariables(t *testing.T) {
	own := statefulSet(t, render(t, nil)).Spec.Template.Spec.Containers[0].Env
	for _, v := range own {
		pod := statefulSet(t, render(t, map[string]any{"env": map[string]any{v.Name: "2h"}})).Spec.Template.Spec
		env := pod.Containers[0].Env
		want := core.EnvVar{Name: v.Name, Value: "2h"}
		switch v.Name {
		case "RINGMASTER_CERT_HOSTS":
			want.Value = v.Value + ",2h"
		case "RINGMASTER_STOP_WAIT", "RINGMASTER_TASK_HANDOVER":
			if got := *pod.TerminationGracePeriodSeconds; got <= 7200 {
				t.Errorf("with %s=2h, Kubernetes kills the node after %d s", v.Name, got)
			}
		}
		// The chart's other variables refer to the first two.
		if len(env) != len(own) || !slices.Contains(env, want) || env[0].Name != "POD_NAME" || env[1].Name != "POD_NAMESPACE" {
			t.Errorf("with %s: %v", v.Name, env)
		}
	}
}

func TestClustersExpectMostOfTheirNodes(t *testing.T) {
	for replicas, want := range map[int]string{0: "3", 1: "1", 2: "2", 5: "3", 6: "4", 7: "4"} {
		if text := render(t, map[string]any{"replicas": replicas}); !strings.Contains(text, `RINGMASTER_EXPECT, value: "`+want+`"`) {
			t.Errorf("%d replicas don't expect %s nodes", replicas, want)
		}
	}
}

// A second pod that expects one node could form a cluster of its own.
func TestSinglePodAdmitsNoOther(t *testing.T) {
	text := render(t, map[string]any{"replicas": 1})
	files := find[core.ConfigMap](t, text, "ConfigMap").Data
	if !maps.Equal(files, map[string]string{"ringmaster-0.yaml": "{}"}) || !strings.Contains(text, "/pods/$(POD_NAME).yaml") {
		t.Errorf("another pod could start:\n%s", text)
	}
}

func TestEveryReleaseNameGivesValidObjects(t *testing.T) {
	long := strings.Repeat("a", 52)
	seen := map[string]bool{}
	for _, name := range []string{"2027", "1e3", "true", "no", "null", "shop.eu", "shop-eu", long, long + "b", long + "c", "1" + long} {
		text, err := release{name: name, namespace: "007"}.render(t, parse(t, allValues))
		if err != nil {
			t.Fatal(err)
		}
		decode(t, text)
		set := statefulSet(t, text)
		// Kubernetes labels each pod with the set's name and a hash.
		problems := append(validation.IsDNS1035Label(set.Spec.ServiceName), content.IsLabelValue(set.Name+"-0123456789")...)
		if len(problems) > 0 || seen[set.Name] || set.Namespace != "007" || set.Labels["app.kubernetes.io/instance"] != name {
			t.Errorf("release %s: %v in %v", name, problems, set.ObjectMeta)
		}
		seen[set.Name] = true
	}
}

const allValues = `
commonLabels: { team: shop, tier: any }
commonAnnotations: { owner: sre }
podLabels: { tier: data, topology.kubernetes.io/zone: a }
priorityClassName: high
affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] } }
topologySpreadConstraints: [{ topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule }]
podSecurityContext: { runAsNonRoot: true }
securityContext: { privileged: false }
initContainers: [{ name: proxy, image: proxy, restartPolicy: Always }]
zones: [east, "1"]
clusterDomain: corp.example
service:
  type: LoadBalancer
  port: 443
  nodePort: 30443
  labels: { public: "true" }
  annotations: { internal: "false" }
  externalTrafficPolicy: Local
  loadBalancerClass: metal
  loadBalancerSourceRanges: [10.0.0.0/8]
podMonitor: { enabled: true, secret: viewer, labels: { release: prometheus }, interval: 10s, relabelings: [{ action: labelmap }] }
tls:
  extraHosts: [shop.example, 192.0.2.1]
  gossipSecret: gossip
  publicSecret: public
  certManager: { enabled: true, issuerRef: { name: ca } }
`

func TestSettingsReachTheirObjects(t *testing.T) {
	text := render(t, parse(t, allValues))
	decode(t, text)
	set := statefulSet(t, text)
	service := find[core.Service](t, text, "Service")
	cert := find[certificate](t, text, "Certificate")
	monitor := find[podMonitor](t, text, "PodMonitor")
	pod, scrape := set.Spec.Template, monitor.Spec.PodMetricsEndpoints[0]
	selector := statefulSet(t, render(t, nil)).Spec.Selector.MatchLabels
	for what, ok := range map[string]bool{
		"selectors":     maps.Equal(set.Spec.Selector.MatchLabels, selector) && maps.Equal(service.Spec.Selector, selector),
		"common labels": set.Labels["team"] == "shop" && service.Labels["team"] == "shop" && pod.Labels["team"] == "shop",
		"own labels":    pod.Labels["tier"] == "data" && set.Labels["tier"] == "any" && service.Labels["public"] == "true",
		"annotations":   pod.Annotations["owner"] == "sre" && service.Annotations["internal"] == "false",
		"claims":        len(set.Spec.VolumeClaimTemplates[0].Labels)+len(set.Spec.VolumeClaimTemplates[0].Annotations) == 0,
		"placement":     pod.Spec.PriorityClassName == "high" && pod.Spec.Affinity.NodeAffinity != nil,
		"spread":        maps.Equal(pod.Spec.TopologySpreadConstraints[0].LabelSelector.MatchLabels, selector),
		"security":      pod.Spec.SecurityContext.RunAsUser == nil && pod.Spec.Containers[0].SecurityContext.Privileged != nil,
		"public cert":   strings.Contains(text, "secretName: public,") && strings.Contains(text, "/public-cert/tls.key"),
		"sidecar":       pod.Spec.InitContainers[0].Name == "proxy",
		"service":       service.Spec.Type == "LoadBalancer" && service.Spec.Ports[0].Port == 443,
		"node port":     service.Spec.Ports[0].NodePort == 30443,
		"own names":     strings.Contains(text, `.svc.corp.example,shop.example,192.0.2.1"`),
		"shared names":  slices.Contains(cert.Spec.DNSNames, "ringmaster.default.svc.corp.example"),
		"addresses":     slices.Equal(cert.Spec.IPAddresses, []string{"127.0.0.1", "192.0.2.1"}),
		"monitor":       scrape.Scheme == "https" && scrape.TLSConfig.KeySecret.Name == "viewer",
		"its labels":    monitor.Metadata.Labels["release"] == "prometheus",
		"server name":   slices.Contains(cert.Spec.DNSNames, scrape.TLSConfig.ServerName),
		"zones": maps.Equal(find[core.ConfigMap](t, text, "ConfigMap").Data, map[string]string{
			"ringmaster-0.yaml": `{"zone":"east"}`, "ringmaster-1.yaml": `{"zone":"1"}`, "ringmaster-2.yaml": "{}",
		}),
	} {
		if !ok {
			t.Errorf("wrong %s", what)
		}
	}
	if t.Failed() {
		t.Log(text)
	}
}

func TestWorksAsSubchart(t *testing.T) {
	parent := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "shop", Version: "1.0.0"}}
	parent.AddDependency(load(t))
	text, err := release{chart: parent}.render(t, parse(t, `{ global: { region: eu }, ringmaster: { enabled: true, replicas: 5 } }`))
	if err != nil {
		t.Fatal(err)
	}
	if got := *statefulSet(t, text).Spec.Replicas; got != 5 {
		t.Errorf("%d replicas", got)
	}
}

// withAliases returns a parent chart that uses the chart under each of the names.
func withAliases(t *testing.T, aliases ...string) *chart.Chart {
	parent := &chart.Chart{Metadata: &chart.Metadata{APIVersion: "v2", Name: "shop", Version: "1.0.0"}}
	for _, alias := range aliases {
		c := load(t)
		c.Metadata.Name = alias
		parent.AddDependency(c)
	}
	return parent
}

func TestTwiceInOneParent(t *testing.T) {
	const issued = "tls: { gossipSecret: gossip, certManager: { enabled: true, issuerRef: { name: ca } } }"
	for values, want := range map[string]string{
		`{}`:                                 "set fullnameOverride",
		`chat: { fullnameOverride: prod }`:   "set fullnameOverride",
		`chat: { fullnameOverride: Chat.1 }`: "fullnameOverride",
		"{ orders: { " + issued + " }, chat: { fullnameOverride: chat, " + issued + " } }": "set tls.secret",
	} {
		_, err := release{chart: withAliases(t, "orders", "chat"), name: "prod"}.render(t, parse(t, values))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", values, err, want)
		}
	}

	// A release with one alias adds a second one.
	installed, err := release{chart: withAliases(t, "orders"), name: "prod"}.render(t, nil)
	if err != nil || statefulSet(t, installed).Name != "prod" {
		t.Fatalf("the alias has changed the name: %v\n%s", err, installed)
	}
	upgrade := release{chart: withAliases(t, "orders", "chat"), name: "prod", installed: installed}
	text, err := upgrade.render(t, parse(t, `chat: { fullnameOverride: chat }`))
	added, kept := strings.CutSuffix(text, installed)
	if err != nil || !kept || strings.Contains(added, "prod") {
		t.Fatalf("the objects don't have names of their own: %v\n%s", err, text)
	}
	sets := []apps.StatefulSet{statefulSet(t, installed), statefulSet(t, added)}
	for i, set := range sets {
		if labels.SelectorFromSet(set.Spec.Selector.MatchLabels).Matches(labels.Set(sets[1-i].Spec.Template.Labels)) {
			t.Errorf("%s selects the other cluster's pods", set.Name)
		}
	}
}

func TestUpgradeDoesNotRenameTheCluster(t *testing.T) {
	renamed := parse(t, `fullnameOverride: shop`)
	if _, err := (release{installed: render(t, nil)}).render(t, renamed); err == nil || !strings.Contains(err.Error(), "an empty one") {
		t.Errorf("got %v, want a refusal", err)
	}
	if _, err := (release{installed: render(t, renamed)}).render(t, renamed); err != nil {
		t.Error(err)
	}
}

# Number of nodes. Before you reduce it, decommission the pods with the highest numbers.
replicas: 3
# Number of nodes that form a new cluster. The chart raises it to more than half of the first
# replicas. With fewer replicas, all of them form it. It has no effect later.
expect: 3
# How long a deleted pod waits for other nodes that are down, if partitions would lose their
# majority without it. Then it stops anyway.
stopWaitSeconds: 600
# How long a deleted pod waits for its running tasks. Make it longer than your longest task:
# one that is interrupted runs again on another node.
taskHandoverSeconds: 300
# The name of the objects, for a parent chart that uses this chart twice. Empty: the release's name.
# Set it only for a new cluster: another name means other volumes.
fullnameOverride: ""

image:
  # The image of your own program with its behaviors.
  repository: ringmaster
  # Give each build its own tag, in quotes: YAML reads 1.10 as 1.1.
  tag: latest
  # Empty: Always for the tag latest, otherwise IfNotPresent.
  pullPolicy: ""

tls:
  # Without TLS, everyone who reaches a pod can read and change everything.
  enabled: true
  # A secret whose key cluster-secret has the output of 'ringmaster certs secret'. For an existing
  # CA, it has tls.crt, tls.key and ca.crt instead, and may have gossip.key and access.yaml. That
  # certificate must be valid for the names of all pods.
  secret: ringmaster-certs
  # Another secret with gossip.key, and access.yaml for roles, if something else manages the
  # certificate secret.
  gossipSecret: ""
  # A secret of type kubernetes.io/tls with a certificate that browsers trust. Nodes show it to clients that ask for its names.
  publicSecret: ""
  # Further names and IP addresses for the nodes' certificates, such as a load balancer's.
  extraHosts: []
  # Let cert-manager create the certificate secret; needs gossipSecret.
  certManager:
    enabled: false
    issuerRef: { kind: Issuer, name: "" }

# The Service for clients.
service:
  # ClusterIP, NodePort or LoadBalancer.
  type: ClusterIP
  port: 7420
  labels: {}
  annotations: {}
  # For NodePort and LoadBalancer. 0 and empty: Kubernetes chooses.
  nodePort: 0
  externalTrafficPolicy: ""
  # For LoadBalancer.
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# The DNS domain of the Kubernetes cluster, for the Service's full name in certificates.
clusterDomain: cluster.local

# Lets the Prometheus Operator scrape all nodes as one job.
podMonitor:
  enabled: false
  # With TLS, a secret with the files of 'ringmaster certs client prometheus --role viewer'.
  secret: ""
  # The labels by which your Prometheus selects monitors.
  labels: {}
  # Empty: the settings of Prometheus.
  interval: ""
  scrapeTimeout: ""
  relabelings: []
  metricRelabelings: []

# The volume of each node. Kubernetes rejects later changes; the manual shows how to grow volumes.
storage:
  size: 10Gi
  # Empty: the default class of the cluster.
  className: ""

# A node takes four fifths of the memory limit as its budget. Without a limit, set RINGMASTER_MEMORY in env.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 2Gi }

# Further settings of nodes, as environment variables, for example RINGMASTER_REPLACE_AFTER: 10m.
# A map is the variable's valueFrom, for example API_KEY: { secretKeyRef: { name: shop, key: api-key } }.
# These replace the chart's own variables, except that RINGMASTER_CERT_HOSTS adds to its names.
# Put text in quotes if YAML would read it as something else, such as "1.0", "0755" or "no".
env: {}
# Secrets and config maps whose keys all become variables, for example [{ secretRef: { name: shop } }].
envFrom: []

# An existing service account, such as one that may write backups. Empty: the namespace's default.
serviceAccountName: ""
# Only tasks that call the Kubernetes API need the token.
automountServiceAccountToken: false
imagePullSecrets: []

# For all objects and pods.
commonLabels: {}
commonAnnotations: {}
podLabels: {}
podAnnotations: {}

# These replace the defaults, which run as user 65532 and meet the Pod Security Standard "restricted".
# On OpenShift, which assigns the user, set podSecurityContext to { runAsNonRoot: true }.
podSecurityContext: {}
securityContext: {}

# With restartPolicy: Always, these are sidecars, which stop after the node.
initContainers: []

# Further volumes and their mounts, as in a pod. The names data, tmp, certs, public-cert and pod-files are taken.
extraVolumes: []
extraVolumeMounts: []

nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# Empty: spread the pods across zones and machines where possible. A constraint without a
# labelSelector selects the release's pods.
topologySpreadConstraints: []
# The zone of each pod, starting with pod 0. From Kubernetes 1.35 on, nodes learn it from their machines instead.
zones: []

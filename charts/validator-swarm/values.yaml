# Made by `npm run generate` from tools/manifests/chart.ts.
# Image of the operator, and of swarms whose spec names none.
image:
  # Includes the registry.
  repository: validator-swarm
  # Empty: the chart's own version.
  tag: ""
  # `sha256:…`: pins exactly this image, whatever the tag says.
  digest: ""
  pullPolicy: IfNotPresent
# Image of new exports and netting agents whose spec names none. Existing ones keep theirs.
extensionsImage:
  # Empty: that of `image`, followed by `-extensions`.
  repository: ""
  # Empty: that of `image`.
  tag: ""
  # `sha256:…`: pins exactly this image, whatever the tag says.
  digest: ""
# Pull secrets of the operator's pods; each swarm's spec has its own.
imagePullSecrets: []
crds:
  # Installs and upgrades the definitions (CRDs) with this release. They stay when it is uninstalled. Only one release of a cluster can own them.
  enabled: true
# Namespaces of the swarms: the operator gets permissions only there. Empty: the whole cluster. Each namespace must exist.
namespaces: []
# Number of operators: one leads, the others wait to take over.
replicas: 2
# Name of the Lease that the leader holds. Empty: `<release>-operator`, so that releases never share one.
leaseName: ""
logLevel: info
# Secret with `ca.crt`, `tls.crt` and `tls.key` from an authority of your own. Empty: the operator issues all certificates.
certificateSecret: ""
# Additional variables of the operator's container, such as `HTTPS_PROXY`, in the format of a pod's spec.
extraEnv: []
podLabels: {}
podAnnotations: {}
serviceAccount:
  annotations: {}
resources:
  requests:
    cpu: 250m
    memory: 192Mi
  limits:
    memory: 768Mi
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
# Closes all ports of the operator except the one for probes and metrics.
networkPolicy:
  enabled: true
# Restricts the repositories of swarms' images. An image runs with the swarm's keys, so people who may edit a swarm must not choose any image. Swarms that already have another image keep it.
imagePolicy:
  enabled: true
  # For example `registry.bank.example/validator-swarm`. Empty: only the repositories of `image` and `extensionsImage`.
  repositories: []
# Restricts what else people who may edit a swarm, an export or a netting agent can choose; `*` allows everything. Swarms keep what they already have.
editorPolicy:
  # `HOST:PORT` of Kafka brokers and Fabric peers, which receive all bookings, and origins of receivers of traces that need a Secret.
  endpoints: []
  # Buckets for checkpoints, archives and restores: `NAME` at AWS, otherwise `ENDPOINT/NAME`. The archive of a residency zone may use only those that begin with its name, such as `EU:NAME`.
  buckets: []
  # Each bank's webhooks, screening service and revocation lists, such as `QSWADEFFXXX:https://hooks.bank.example`. Where banks share a host, give whole URLs: an entry with a path allows only itself.
  bankEndpoints: []
  # Origins that `spec.monitoring` may name: Prometheus, and receivers of traces.
  monitoringEndpoints:
    - http://prometheus.monitoring.svc:9090
    - http://otel-collector.monitoring.svc:4318
  # Origins of the proxy, the token service and KMS in `spec.outgoing`. A proxy can read what a swarm sends to banks and buckets, and the other two get its identities.
  outgoingEndpoints: []
  # ClusterIssuers of cert-manager for `tls.issuerRef`. Any holder of a certificate in a bank's name from one of them can act for that bank, so name only issuers that limit the names.
  clusterIssuers: []
  # Audiences for `outgoing.workloadIdentity`. Never list one that the API server accepts: pods would get tokens for it.
  audiences:
    - sts.amazonaws.com
  # Annotations for `inheritedMetadata` and every `podTemplate`, or their prefixes up to the slash. With others, Istio mounts any Secret.
  podAnnotations:
    - prometheus.io
    - cluster-autoscaler.kubernetes.io
    - karpenter.sh
    - sidecar.istio.io/inject
    - linkerd.io/inject
monitoring:
  # Installs scrape jobs and alerts for Prometheus, and dashboards for Grafana. Needs the Prometheus Operator's definitions. Enable it in one release per cluster.
  enabled: false
  # Address of the runbooks, to which alerts and dashboards link: by default a dashboard, by its path in Grafana. For links in mails prepend Grafana's address, or use a page of your own.
  runbooks: /d/swarm-runbooks
  # Labels by which your Prometheus selects the scrape jobs and alerts: kube-prometheus-stack looks for the name of its own release.
  labels:
    release: kube-prometheus-stack

# Chaos Mesh's controller and daemon for a disposable cluster: the controller may do anything, and the daemon trusts any
# caller. chaos-mesh.ts adds the namespace, the definitions, the webhooks and their certificate.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: chaos-mesh }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: default, namespace: chaos-mesh }]
---
apiVersion: v1
kind: Service
metadata: { name: chaos-controller-manager }
spec:
  selector: { app: chaos-controller-manager }
  ports: [{ port: 443, targetPort: 9443 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: chaos-controller-manager }
spec:
  selector: { matchLabels: { app: chaos-controller-manager } }
  template:
    metadata: { labels: { app: chaos-controller-manager } }
    spec:
      containers:
        - name: controller
          image: localhost/chaos-mesh:e2e
          command: [/usr/local/bin/chaos-controller-manager]
          env:
            - { name: NAMESPACE, value: chaos-mesh }
            - { name: WEBHOOK_PORT, value: "9443" }
            - { name: CHAOS_DAEMON_SERVICE_PORT, value: "31767" }
            - { name: ENABLE_LEADER_ELECTION, value: "false" }
            - { name: SECURITY_MODE, value: "false" }
            - { name: CHAOSD_SECURITY_MODE, value: "false" }
            - { name: POD_FAILURE_PAUSE_IMAGE, value: "pause:e2e" }
          readinessProbe: { tcpSocket: { port: 9443 }, periodSeconds: 2 }
          volumeMounts: [{ name: certificate, mountPath: /etc/webhook/certs }]
      volumes: [{ name: certificate, secret: { secretName: webhook } }]
---
# The controller finds a node's daemon among the endpoints of this name.
apiVersion: v1
kind: Service
metadata: { name: chaos-daemon }
spec:
  clusterIP: None
  selector: { app: chaos-daemon }
  ports: [{ name: grpc, port: 31767 }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: chaos-daemon }
spec:
  selector: { matchLabels: { app: chaos-daemon } }
  template:
    metadata: { labels: { app: chaos-daemon } }
    spec:
      hostPID: true
      containers:
        - name: daemon
          image: localhost/chaos-daemon:e2e
          command: [/usr/local/bin/chaos-daemon]
          args: [--runtime=containerd, --runtime-socket-path=/host-run/containerd.sock, --grpc-port=31767]
          securityContext: { privileged: true }
          readinessProbe: { tcpSocket: { port: 31767 }, periodSeconds: 2 }
          volumeMounts:
            - { name: runtime, mountPath: /host-run }
            - { name: sys, mountPath: /host-sys }
      volumes:
        - { name: runtime, hostPath: { path: /run/containerd } }
        - { name: sys, hostPath: { path: /sys } }

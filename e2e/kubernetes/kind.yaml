# A cluster with the nodes that the Kubernetes suite needs: `kind create cluster --config e2e/kubernetes/kind.yaml`, then
# add routes to its pods as .github/actions/prepare-suite does, and run the suite as .github/workflows/suites.yaml does.
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
nodes:
  - role: control-plane
  - role: worker
    labels: { topology.kubernetes.io/region: eu-west-1, bank.example/pool: settlement }
  - role: worker
    labels: { topology.kubernetes.io/region: eu-north-1, bank.example/pool: settlement }
  - role: worker
    labels: { topology.kubernetes.io/region: us-east-1, bank.example/pool: settlement }
  - role: worker
    labels: { topology.kubernetes.io/region: ap-south-1, bank.example/pool: settlement }
  - role: worker
    labels: { topology.kubernetes.io/region: eu-central-1, bank.example/pool: settlement }
  - role: worker
    labels: { topology.kubernetes.io/region: eu-south-1, bank.example/pool: settlement }
  # The last node is in the first one's region, so that one of them can be drained.
  - role: worker
    labels: { topology.kubernetes.io/region: eu-west-1, bank.example/pool: settlement }

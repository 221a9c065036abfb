# Made by `npm run generate` from tools/manifests/chart.ts.
apiVersion: v2
name: validator-swarm
version: 0.1.0
appVersion: 0.1.0
description: A Kubernetes operator and Byzantine-fault-tolerant validators that
  settle ISO 20022 payments with provable finality
type: application
kubeVersion: ">=1.30.0-0"

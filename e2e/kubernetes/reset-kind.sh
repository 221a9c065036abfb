#!/usr/bin/env bash
# For E2E_RESET_COMMAND: replaces kind's default cluster by an empty one, and writes E2E_KUBECONFIG. Needs root and jq.
set -euo pipefail

kind delete cluster --kubeconfig "$E2E_KUBECONFIG"
kind create cluster --config "$(dirname "$0")/kind.yaml" --kubeconfig "$E2E_KUBECONFIG" --wait 5m
# The suite dials pods.
kubectl --kubeconfig "$E2E_KUBECONFIG" get nodes --output json |
  jq --raw-output '.items[] | "route replace \(.spec.podCIDR) via \(.status.addresses[0].address)"' |
  ip -batch -

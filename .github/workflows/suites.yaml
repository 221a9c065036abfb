name: Suites

on:
  push:
    branches: [main]
  workflow_call:
    inputs:
      long:
        description: Use the nightly sizes
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: [unit, integration, models, payments, clients, faults, sites, retention, extensions, kubernetes, docs]
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.long && 360 || 120 }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version-file: netting/prover/go.mod
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Cache third-party programs
        uses: actions/cache@v4
        with:
          path: ~/.cache/validator-swarm/programs
          key: programs-${{ matrix.suite }}-${{ inputs.long }}-${{ hashFiles('testkit/programs.ts', 'testkit/programs/**') }}
      - name: Install SoftHSM2 and OpenSC
        run: sudo apt-get update && sudo apt-get install --yes softhsm2 opensc
      # The suite's own cluster needs cgroup v1, which hosted runners lack.
      - name: Create a cluster with kind
        if: matrix.suite == 'kubernetes'
        run: |
          sudo sysctl fs.inotify.max_user_instances=1024 fs.inotify.max_user_watches=1048576
          kind create cluster --config e2e/kubernetes/kind.yaml --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait 5m
          # The suite dials pods.
          kubectl --kubeconfig "$RUNNER_TEMP/kubeconfig" get nodes --output json |
            jq --raw-output '.items[] | "route add \(.spec.podCIDR) via \(.status.addresses[0].address)"' |
            sudo ip -batch -
      - name: Run the suite as root, because it starts containers itself
        if: matrix.suite == 'kubernetes'
        run: |
          npm ci
          trap 'sudo chown --recursive "$USER" . ~/.cache /tmp/swarm-* || true' EXIT
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" "E2E_KUBECONFIG=$RUNNER_TEMP/kubeconfig" \
            npm run verify -- kubernetes ${{ inputs.long && '--long' || '' }}
      - if: matrix.suite != 'kubernetes'
        run: npm run verify -- ${{ matrix.suite }} ${{ inputs.long && '--long' || '' }}
      - name: Upload logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.suite }}
          path: |
            .cache/verify
            e2e/output
            /tmp/swarm-*/**/logs/*.log
          include-hidden-files: true

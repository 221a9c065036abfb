name: Bounds

on:
  workflow_dispatch:
  workflow_call:
    inputs:
      long:
        description: Use the nightly sizes
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  bounds:
    strategy:
      fail-fast: false
      matrix:
        # The beginnings of the bounds' names.
        suite: [components, integration, payments, faults, sites, retention, extensions, kubernetes, docs]
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.long && 360 || 180 }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare-suite
        with:
          suite: ${{ matrix.suite }}
          long: ${{ inputs.long || false }}
      - name: Measure as root, because the suite starts containers itself
        if: matrix.suite == 'kubernetes'
        run: |
          npm ci
          trap 'sudo chown --recursive "$USER" . ~/.cache /tmp/swarm-* || true' EXIT
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" "E2E_KUBECONFIG=$RUNNER_TEMP/kubeconfig" \
            npm run bench -- --bounds kubernetes ${{ inputs.long && '--long' || '' }}
      - if: matrix.suite != 'kubernetes'
        run: npm run bench -- --bounds ${{ matrix.suite }} ${{ inputs.long && '--long' || '' }}
      - name: Upload logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: bounds-${{ matrix.suite }}
          path: |
            .cache/verify/runs
            e2e/output
            /tmp/swarm-*/**/logs/*.log
          include-hidden-files: true

  cost:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm run bench -- --figure cost

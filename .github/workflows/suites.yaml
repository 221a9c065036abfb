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
    timeout-minutes: ${{ inputs.long && 360 || 180 }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare-suite
        with:
          suite: ${{ matrix.suite }}
          long: ${{ inputs.long || false }}
      - name: Run the suite as root, because it starts containers itself
        if: matrix.suite == 'kubernetes'
        run: |
          npm ci
          trap 'sudo chown --recursive "$USER" . ~/.cache /tmp/swarm-* || true' EXIT
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" "E2E_KUBECONFIG=$RUNNER_TEMP/kubeconfig" \
            npm run verify -- kubernetes --again ${{ inputs.long && '--long' || '' }}
      - if: matrix.suite != 'kubernetes'
        run: npm run verify -- ${{ matrix.suite }} --again ${{ inputs.long && '--long' || '' }}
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

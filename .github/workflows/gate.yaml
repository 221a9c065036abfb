name: Gate

on: pull_request

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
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
      - name: Install SoftHSM2 and OpenSC
        run: sudo apt-get update && sudo apt-get install --yes softhsm2 opensc
      - run: .ci/run
      - name: Upload logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            .cache/verify
            e2e/output
            /tmp/swarm-*/**/logs/*.log
          include-hidden-files: true

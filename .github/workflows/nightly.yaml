name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/suites.yaml
    with:
      long: true

  bounds:
    uses: ./.github/workflows/bounds.yaml
    with:
      long: true

  # Not in the gate, so that a new advisory fails no unrelated change. A skipped check fails this job.
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version-file: netting/prover/go.mod
          cache: false
      - run: node tools/audit/main.ts

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: node tools/install.js
      - run: npx vitest run --coverage
      - name: Upload the report
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: coverage
          path: .cache/coverage
          include-hidden-files: true

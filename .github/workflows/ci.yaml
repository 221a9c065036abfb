name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - name: Install SoftHSM2 and OpenSC
        run: sudo apt-get update && sudo apt-get install --yes softhsm2 opensc
      - run: .ci/run
      - run: npm run coverage
      - name: Upload the coverage report
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: coverage
          path: .cache/coverage
          include-hidden-files: true
      - name: Upload logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: |
            .cache/verify
            e2e/output
          include-hidden-files: true

name: Platforms

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

jobs:
  # Each runner builds for both architectures, as docs/operations/install.md does, and starts the programs of its own.
  images:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Build as the README does, with Docker's default builder
        run: docker buildx build --platform linux/amd64 .
      - uses: docker/setup-buildx-action@v3
      - name: Build both images
        run: |
          for target in validator-swarm validator-swarm-extensions; do
            docker buildx build --platform linux/amd64,linux/arm64 --target "$target" .
            docker buildx build --load --tag "$target" --target "$target" .
          done
      - name: Start their programs
        run: |
          for program in operator validator gateway checkpoint archiver; do
            docker run --rm --read-only validator-swarm "/app/$program.mjs" --help
          done
          for program in exporter chaincode netting; do
            docker run --rm --read-only validator-swarm-extensions "/app/$program.mjs" --help
          done

  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npx swarm --version
      - name: Start the devnet, and settle the sample payments
        run: npm start -- --once
      - name: Upload logs
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-macos
          path: .swarm/**/*.log
          include-hidden-files: true

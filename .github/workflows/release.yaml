name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  verify:
    uses: ./.github/workflows/suites.yaml

  bounds:
    uses: ./.github/workflows/bounds.yaml

  platforms:
    uses: ./.github/workflows/platforms.yaml

  # Uses no cache, which other workflows could have written.
  release:
    needs: [verify, bounds, platforms]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: netting/prover/go.mod
          cache: false
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      # Install scripts run before the key exists on this machine.
      - run: node tools/install.js && sudo apt-get update && sudo apt-get install --yes minisign
      - name: Write the signing key, which has no password
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: umask 077 && printenv RELEASE_KEY > "$RUNNER_TEMP/release.key"
      - run: npm run release -- --key "$RUNNER_TEMP/release.key"
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/release/* --verify-tag --notes-file CHANGELOG.md

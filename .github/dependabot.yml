version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # The packages of each group share types or versions, and must be updated together.
    groups:
      libp2p:
        patterns: ["*libp2p*", "@multiformats/*"]
      opentelemetry:
        patterns: ["@opentelemetry/*"]
      aws:
        patterns: ["@aws-sdk/*"]
      protobuf:
        patterns: ["@bufbuild/*", "@connectrpc/*"]
      vitest:
        patterns: ["vitest", "@vitest/*"]
  - package-ecosystem: gomod
    directories: [/netting/prover, /testkit/verifier, /tools/audit]
    schedule:
      interval: weekly
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/prepare-suite]
    schedule:
      interval: monthly

/** Specs that are valid by themselves, but not as a change of the previous version. */
import type { InvalidSpec } from "./invalid-spec-types.ts";

/** The operator sets the chain id when the chain has started. */
const started = { "status.chainId": "ab".repeat(32) };

export const invalidChanges: readonly InvalidSpec[] = [
  {
    name: "another fault model",
    before: started,
    set: { "spec.faultModel": "Crash" },
    field: "spec.faultModel",
    message: "This cannot change: the quorum of every signed block depends on it. Set it back, or start a new swarm.",
  },
  {
    name: "a removed archive",
    before: started,
    set: { "spec.archive": undefined },
    field: "spec.archive",
    message: "This cannot be removed: validators keep their blocks until they are archived. Name another destination.",
  },
  {
    name: "a shorter retention",
    before: { ...started, "spec.genesis.controls": { retentionDays: 3_653 } },
    set: { "spec.genesis.controls": { retentionDays: 1 } },
    field: "spec.genesis",
    message:
      "This cannot change: the chain has started from it. Set it back and change institutions, accounts or governance keys by a governance transaction.",
  },
  {
    name: "a zone without its archiver",
    before: { "spec.regions.0.zones": ["CH"], "spec.archive.zones": [{ name: "CH", destination: { pvc: {} } }] },
    set: { "spec.regions.0.zones": ["CH"] },
    field: "spec.archive.zones",
    message:
      "A zone cannot be removed while a region is in it: validators would delete its payments unarchived. Name another destination.",
  },
  {
    name: "an audit trail that is turned off",
    before: started,
    set: { "spec.audit": { gigabytes: 0 } },
    field: "spec.audit.gigabytes",
    message: "The audit trail cannot be turned off. Keep at least 1 GB of it.",
  },
  {
    name: "another opening balance",
    before: started,
    set: { "spec.genesis.accounts.0.balance": "1.00" },
    field: "spec.genesis",
    message:
      "This cannot change: the chain has started from it. Set it back and change institutions, accounts or governance keys by a governance transaction.",
  },
  {
    name: "a restore into a chain that has started",
    before: started,
    set: { "spec.restoreFrom": { checkpoint: "yesterday" } },
    field: "spec.restoreFrom",
    message: "This cannot be added or removed: the chain has started. Set it back, or start a new swarm with it.",
  },
  {
    name: "a swarm that becomes a shard",
    before: { "spec.gateway": { replicas: 0 } },
    set: { "spec.gateway": { replicas: 0 }, "spec.links": [{ name: "p1", hub: { swarm: "hub" } }], "spec.genesis": {} },
    field: "spec.links",
    message: "A chain is a shard of one name from its start, or never. Set it back, or start a new swarm.",
  },
  {
    name: "another port between members",
    before: { "spec.exposure.port": 7_100 },
    set: { "spec.exposure.port": 7_200 },
    field: "spec.exposure.port",
    message:
      "This cannot change: members connect to each other on this port, and could not while it changes. Set it back, or start a new swarm.",
  },
  {
    name: "another Secret with the wrapping key",
    before: started,
    set: { "spec.storage.wrappingKeySecretName": "mine" },
    field: "spec.storage.wrappingKeySecretName",
    message:
      "This cannot change: the volumes need the key in this Secret. Set it back, and rotate the key inside the Secret.",
  },
  {
    name: "rules taken back",
    before: { "spec.protocolVersion": 2 },
    set: { "spec.protocolVersion": 1 },
    field: "spec.protocolVersion",
    message: "The protocol version can only grow. Set it to the old value or a higher one.",
  },
];

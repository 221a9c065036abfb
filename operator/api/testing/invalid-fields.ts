/** Specs in which a single field is invalid. */
import type { InvalidSpec } from "./invalid-spec-types.ts";

/** A valid `spec.site`. */
export const site = { chainName: "pay", owner: "ab".repeat(32) };
const reachable = { "spec.exposure.type": "LoadBalancer" };
const unknownField = "Unknown field. Remove it or correct its spelling.";
const unknownCurrency = "Must be a currency of ISO 4217 such as EUR.";
const noSeatInZone = (zone: string, bic: string) =>
  `No seat may hold private data of ${zone}, the residency zone of ${bic}. Add the zone to a region, or correct it.`;
const invalidSchedule =
  "Must be a schedule of five fields in UTC: minute, hour, day of month, month, day of week, such as 0 */6 * * *.";
const secretEnv = [{ name: "A", valueFrom: { secretKeyRef: { name: "production-operator", key: "key" } } }];
const noCoverage = { "spec.consensus.coverage": undefined };

export const invalidFields: readonly InvalidSpec[] = [
  {
    name: "no number of seats",
    set: { "spec.replicas": undefined },
    field: "spec.replicas",
    message: "Missing. Add a number.",
    server: "Required value",
  },
  {
    name: "a number in words",
    set: { "spec.replicas": "four" },
    field: "spec.replicas",
    message: "Must be a number.",
    server: "must be of type integer",
  },
  {
    name: "no seats",
    set: { "spec.replicas": 0 },
    field: "spec.replicas",
    message: "Too small: at least 1.",
    server: "should be greater than or equal to 1",
  },
  {
    name: "too many seats",
    set: { "spec.replicas": 257 },
    field: "spec.replicas",
    message: "Too large: at most 256.",
    server: "should be less than or equal to 256",
  },
  {
    name: "half a seat",
    set: { "spec.replicas": 4.5 },
    field: "spec.replicas",
    message: "Must be a whole number.",
    server: "must be of type integer",
  },
  {
    name: "an unknown fault model",
    set: { "spec.faultModel": "Paxos" },
    field: "spec.faultModel",
    message: "Must be Byzantine or Crash.",
    server: 'Unsupported value: "Paxos"',
  },
  {
    name: "an unknown field",
    set: { "spec.colour": "blue" },
    field: "spec.colour",
    message: unknownField,
    server: 'unknown field "spec.colour"',
  },
  {
    name: "no region",
    set: { "spec.regions": [], ...noCoverage },
    field: "spec.regions",
    message: "Too small: at least 1 entry.",
    server: "should have at least 1 items",
  },
  {
    name: "a region twice",
    set: { "spec.regions.1.name": "eu-west", ...noCoverage },
    field: "spec.regions",
    message: '"eu-west" is listed twice. Remove one of the two.',
    server: "Duplicate value",
  },
  {
    name: "a region in capitals",
    set: { "spec.regions.0.name": "EU-West", ...noCoverage },
    field: "spec.regions.0.name",
    message: "Must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.",
  },
  {
    name: "a region without power",
    set: { "spec.regions.0.weight": 0 },
    field: "spec.regions.0.weight",
    message: "Too small: at least 1.",
    server: "should be greater than or equal to 1",
  },
  {
    name: "a residency zone in lower case",
    set: { "spec.regions.0.zones": ["eu"] },
    field: "spec.regions.0.zones.0",
    message: "Must be upper-case, such as EU.",
  },
  {
    name: "private data that no seat may hold",
    set: { "spec.genesis.institutions.0.zone": "CH" },
    field: "spec.genesis.institutions",
    message: noSeatInZone("CH", "QSWADEFFXXX"),
  },
  {
    name: "a later bank's misspelled residency zone",
    set: { "spec.gateway.institutions": [{ bic: "KLNBDE33XXX", zone: "EUU" }] },
    field: "spec.gateway.institutions",
    message: noSeatInZone("EUU", "KLNBDE33XXX"),
  },
  {
    name: "no BIC",
    set: { "spec.genesis.institutions": [{ bic: "BANK" }], "spec.genesis.accounts": [] },
    field: "spec.genesis.institutions.0.bic",
    message: "Must be a BIC of 11 characters, such as QSWADEFFXXX.",
  },
  {
    name: "an amount as a number",
    set: { "spec.genesis.accounts.0.balance": 1.5 },
    field: "spec.genesis.accounts.0.balance",
    message: "Must be text. Put it in quotes.",
    server: "must be of type string",
  },
  {
    name: "an amount of five decimals",
    set: { "spec.genesis.accounts.0.balance": "1.23456" },
    field: "spec.genesis.accounts.0.balance",
    message: 'Must be a quoted amount in the currency\'s major unit, such as "25000000.00".',
  },
  {
    name: "a currency in lower case",
    set: { "spec.genesis.accounts.0.currency": "eur" },
    field: "spec.genesis.accounts.0.currency",
    message: unknownCurrency,
  },
  {
    name: "a currency of four letters",
    set: { "spec.genesis.accounts.0.currency": "EURO" },
    field: "spec.genesis.accounts.0.currency",
    message: unknownCurrency,
    server: "Too long: may not be more than 3 bytes",
  },
  {
    name: "an account twice",
    set: { "spec.genesis.accounts.1.currency": "EUR" },
    field: "spec.genesis.accounts",
    message: '"QSWADEFFXXX EUR" is listed twice. Remove one of the two.',
    layer: "planner",
  },
  {
    name: "an unknown timeout policy",
    set: { "spec.consensus.timeoutPolicy": "never" },
    field: "spec.consensus.timeoutPolicy",
    message: "Must be ema or jacobson or learned.",
    server: 'Unsupported value: "never"',
  },
  {
    name: "a checkpoint in every block",
    set: { "spec.consensus.checkpointInterval": 1 },
    field: "spec.consensus.checkpointInterval",
    message: "Too small: at least 2.",
    server: "should be greater than or equal to 2",
  },
  {
    name: "a privileged port",
    set: { "spec.gateway.port": 80 },
    field: "spec.gateway.port",
    message: "Too small: at least 1024.",
    server: "should be greater than or equal to 1024",
  },
  {
    name: "an image with a space",
    set: { "spec.image": "validator latest" },
    field: "spec.image",
    message:
      "Must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits.",
  },
  {
    name: "a size in words",
    set: { "spec.storage.size": "20 GB" },
    field: "spec.storage.size",
    message: "Must be a quantity of at least 1Gi, such as 20Gi.",
  },
  {
    name: "a request in words",
    set: { "spec.podTemplate.resources.requests.cpu": "lots" },
    field: "spec.podTemplate.resources.requests.cpu",
    message: "Must be a quantity such as 500m, 2 or 4Gi.",
  },
  {
    name: "a schedule in words",
    set: { "spec.checkpoints": { schedule: "hourly", destination: { pvc: {} } } },
    field: "spec.checkpoints.schedule",
    message: invalidSchedule,
  },
  {
    name: "a schedule at no hour",
    set: { "spec.checkpoints": { schedule: "0 24 * * *", destination: { pvc: {} } } },
    field: "spec.checkpoints.schedule",
    message: invalidSchedule,
  },
  {
    name: "a schedule from late to early",
    set: { "spec.checkpoints": { schedule: "0 22-3 * * *", destination: { pvc: {} } } },
    field: "spec.checkpoints.schedule",
    message: invalidSchedule,
  },
  {
    name: "a volume of size zero",
    set: { "spec.storage.size": "0" },
    field: "spec.storage.size",
    message: "Must be a quantity of at least 1Gi, such as 20Gi.",
  },
  {
    name: "a negative request",
    set: { "spec.podTemplate.resources.requests.memory": -1 },
    field: "spec.podTemplate.resources.requests.memory",
    message: "Must be a quantity such as 500m, 2 or 4Gi.",
  },
  {
    name: "a label's value with a space",
    set: { "spec.podTemplate.labels": { team: "a b" } },
    field: "spec.podTemplate.labels.team",
    message: "Must be the value of a label: at most 63 letters, digits, dots, dashes and underscores.",
  },
  {
    name: "a key that is too short",
    set: { "spec.site": { ...site, owner: "a1" }, ...reachable },
    field: "spec.site.owner",
    message: "Must be an ed25519 public key, 64 lower-case hexadecimal digits.",
  },
  {
    name: "an unknown rollout strategy",
    set: { "spec.rollout.strategy": "Recreate" },
    field: "spec.rollout.strategy",
    message: "Must be BlueGreen or Rolling.",
    server: 'Unsupported value: "Recreate"',
  },
  {
    name: "validators as root",
    set: { "spec.security.runAsUser": 0 },
    field: "spec.security.runAsUser",
    message: "Too small: at least 1.",
    server: "should be greater than or equal to 1",
  },
  {
    name: "a malformed auditor key",
    set: { "spec.audit": { auditorKey: "ab".repeat(32) } },
    field: "spec.audit.auditorKey",
    message: "Must be a public HPKE key in base64: swarm audit keys makes one, trail.pub.",
  },
  {
    name: "a variable that tunes nothing",
    set: { "spec.podTemplate.env": [{ name: "HTTPS_PROXY", value: "http://mine.example" }] },
    field: "spec.podTemplate.env.0.name",
    message:
      "Must be TZ or UV_THREADPOOL_SIZE or MALLOC_ARENA_MAX or MALLOC_MMAP_THRESHOLD_ or MALLOC_TRIM_THRESHOLD_.",
    server: 'Unsupported value: "HTTPS_PROXY"',
  },
  {
    name: "a variable from a Secret",
    set: { "spec.podTemplate.env": [{ ...secretEnv[0], name: "TZ", value: "UTC" }] },
    field: "spec.podTemplate.env.0.valueFrom",
    message: unknownField,
    server: 'unknown field "spec.podTemplate.env[0].valueFrom"',
  },
  {
    name: "a sidecar's variable from a Secret",
    set: { "spec.podTemplate.sidecars": [{ name: "agent", image: "agent:1", env: secretEnv }] },
    field: "spec.podTemplate.sidecars.0.env.0.valueFrom.secretKeyRef",
    message: unknownField,
    server: 'unknown field "spec.podTemplate.sidecars[0].env[0].valueFrom.secretKeyRef"',
  },
  ...Object.entries({
    secret: { secretName: "production-institutions" },
    hostPath: { path: "/" },
    projected: { sources: [] },
    persistentVolumeClaim: { claimName: "production-eu-west-0-g1" },
    csi: { driver: "secrets-store.csi.k8s.io" },
  }).map(
    ([type, source]): InvalidSpec => ({
      name: `a volume of the type ${type}`,
      set: { "spec.podTemplate.volumes": [{ name: "mine", [type]: source }] },
      field: `spec.podTemplate.volumes.0.${type}`,
      message: unknownField,
      server: `unknown field "spec.podTemplate.volumes[0].${type}"`,
    }),
  ),
  {
    name: "a variable that no shell could set",
    set: { "spec.podTemplate.sidecars": [{ name: "agent", image: "agent:1", env: [{ name: "1ST", value: "x" }] }] },
    field: "spec.podTemplate.sidecars.0.env.0.name",
    message: "Must be the name of an environment variable: letters, digits and underscores.",
  },
];

/** Specs in which two fields contradict each other. */

import { site } from "./invalid-fields.ts";
import type { InvalidSpec } from "./invalid-spec-types.ts";

const reachable = { "spec.exposure.type": "LoadBalancer" };
const shard = {
  "spec.links": [{ name: "p1", hub: { swarm: "hub" } }],
  "spec.genesis": {},
  "spec.gateway": { replicas: 0 },
};
const invalidAmountMessage =
  "The amount has more decimals than its currency (ISO 4217), or is above 9000000000000000 of the currency's smallest unit. Round or lower it.";
const rich = { currency: "EUR", balance: "50000000000000" };
/** More accounts and institutions than an API server compares. */
const manyBanks = Array.from({ length: 500 }, (_, i) => {
  const [first, second] = [Math.floor(i / 26), i % 26].map((letter) => String.fromCharCode(65 + letter));
  return { bic: `${first}${second}BKDEFFXXX` };
});
const manyAccounts = ["EUR", "USD", "GBP"].flatMap((currency) =>
  manyBanks.map(({ bic: institution }) => ({ institution, currency })),
);
const fiveRegions = [1, 2, 3, 4, 5].map((i) => ({
  name: `other-${i}`,
  zones: Array.from({ length: 8 }, (_, zone) => `Z${i}${zone}`),
}));
const nested = (levels: number): object => (levels === 0 ? {} : { a: nested(levels - 1) });

const needsLoadBalancer = "Only a load balancer has this. Set type to LoadBalancer, or remove it.";
const invalidServices = ["spec.exposure", "spec.gateway.service"].flatMap((path): InvalidSpec[] => [
  {
    name: `source ranges without a load balancer in ${path}`,
    set: { [path]: { type: "NodePort", loadBalancerSourceRanges: ["192.0.2.0/24"] } },
    field: `${path}.loadBalancerSourceRanges`,
    message: needsLoadBalancer,
  },
  {
    name: `a class without a load balancer in ${path}`,
    set: { [path]: { loadBalancerClass: "example.org/internal" } },
    field: `${path}.loadBalancerClass`,
    message: needsLoadBalancer,
  },
  {
    name: `a traffic policy without outside traffic in ${path}`,
    set: { [path]: { externalTrafficPolicy: "Local" } },
    field: `${path}.externalTrafficPolicy`,
    message: "A ClusterIP Service gets no traffic from outside. Set type to LoadBalancer or NodePort, or remove it.",
  },
]);
const invalidRanges = [
  "192.0.2.1",
  "192.0.2.1/8",
  "192.0.2.0/33",
  "192.0.02.0/24",
  "2001:db8::1/32",
  "::ffff:c000:200/120",
].map(
  (range): InvalidSpec => ({
    name: `the source range ${range}`,
    set: { "spec.exposure": { type: "LoadBalancer", loadBalancerSourceRanges: [range] } },
    field: "spec.exposure.loadBalancerSourceRanges.0",
    message: "Must be the first address of a network with its prefix length, such as 192.0.2.0/24 or 2001:db8::/32.",
  }),
);

export const invalidRules: readonly InvalidSpec[] = [
  ...invalidServices,
  ...invalidRanges,
  {
    name: "no institution",
    set: { "spec.genesis": {} },
    field: "spec.genesis.institutions",
    message: "A chain needs an institution. Add one, or make the swarm a shard with spec.links.",
  },
  {
    name: "a shard named hub",
    set: { ...shard, "spec.links": [{ name: "hub", hub: { swarm: "hub" } }] },
    field: "spec.links",
    message: "The name hub stands for the hub itself. Choose another.",
  },
  {
    name: "a shard with a bank",
    set: { ...shard, "spec.genesis": { institutions: [{ bic: "QSWADEFFXXX" }] } },
    field: "spec.genesis",
    message: "A shard copies institutions, accounts, delegate and governance keys from its hub. Remove them here.",
  },
  {
    name: "a shard with a gateway",
    set: { ...shard, "spec.gateway": { replicas: 1 } },
    field: "spec.gateway",
    message: "The hub's gateways serve a shard. Set gateway to { replicas: 0 }.",
  },
  {
    name: "a shard that is a site",
    set: { ...shard, "spec.site": site, ...reachable },
    field: "spec.site",
    message: "A shard runs in its hub's cluster alone. Remove site or links.",
  },
  {
    name: "a name that leaves no room for seats",
    set: { "metadata.name": "a".repeat(41) },
    field: "",
    message:
      "metadata.name must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters.",
  },
  {
    name: "names too long together",
    set: {
      "metadata.name": "a".repeat(40),
      "spec.regions.0.name": "europe-west",
      "spec.consensus.coverage": undefined,
    },
    field: "spec.regions",
    message: `The names ${"a".repeat(40)} and europe-west have more than 50 characters together. Shorten one of them.`,
  },
  {
    name: "two primaries",
    set: { "spec.regions.0.role": "Primary", "spec.regions.1.role": "Primary" },
    field: "spec.regions",
    message: "Two regions have the same role. Give each role to one region at most.",
  },
  {
    name: "a secondary without a primary",
    set: { "spec.regions.0.role": "Secondary" },
    field: "spec.regions",
    message: "A Secondary takes over from a Primary. Give another region that role.",
  },
  {
    name: "a site that names itself primary",
    set: { "spec.site": site, ...reachable, "spec.regions.0.role": "Primary" },
    field: "spec.regions",
    message: "One of several sites cannot name the Primary. Remove the role, and propose set-members with roles.",
  },
  {
    name: "fewer seats than regions",
    set: { "spec.replicas": 3 },
    field: "spec.replicas",
    message: "3 seats cannot fill 4 regions. Set replicas to at least 4, or remove regions.",
  },
  {
    name: "a weight that cannot be split",
    set: { "spec.replicas": 5, "spec.regions.0.weight": 1, "spec.placement.surviveRegionLoss": false },
    field: "spec.regions",
    message: "Weight 1 cannot be split among the 2 seats of eu-west. Set it to at least 2.",
  },
  {
    name: "a region that must not be lost",
    set: { "spec.regions.0.weight": 36 },
    field: "spec.placement.surviveRegionLoss",
    message:
      "eu-west holds 36 voting power, more than the 23 that the swarm can lose without stopping. Use at least 4 regions of equal weight, lower its weight, or set surviveRegionLoss to false.",
  },
  {
    name: "an unknown required region",
    set: { "spec.consensus.coverage.requiredRegions": { moon: 1 } },
    field: "spec.consensus.coverage.requiredRegions",
    message: 'No region is named moon. Use one of ["eu-west", "us-east", "ap-south", "eu-north"].',
  },
  {
    name: "more required of a region than it holds",
    set: { "spec.consensus.coverage.requiredRegions": { "eu-west": 13 } },
    field: "spec.consensus.coverage.requiredRegions",
    message: "eu-west holds 12 power, less than the 13 that are required. Lower the requirement.",
  },
  {
    name: "a site that others cannot dial",
    set: { "spec.site": site },
    field: "spec.exposure.type",
    message:
      "Other sites need an address for every seat. Set it to LoadBalancer, or list every seat in exposure.announce.",
  },
  {
    name: "a promotion in steps above F",
    set: { "spec.rollout.promotion.stepPower": 16 },
    field: "spec.rollout.promotion.stepPower",
    message:
      "A step of 16 voting power is more than the 15 that the swarm can lose without stopping. Lower it, or remove it.",
  },
  {
    name: "too many canaries",
    set: { "spec.canary": { seats: 2 } },
    field: "spec.canary.seats",
    message:
      "2 canary seats hold at least 24 voting power, more than the 15 that the swarm can lose without stopping. Use fewer, or add seats.",
  },
  {
    name: "maxSeats below minSeats",
    set: { "spec.autoscaling": { minSeats: 8, maxSeats: 6 } },
    field: "spec.autoscaling.maxSeats",
    message: "6 is below minSeats = 8. Raise it.",
  },
  {
    name: "an autoscaler that would empty regions",
    set: { "spec.autoscaling": { minSeats: 2, maxSeats: 8 } },
    field: "spec.autoscaling.minSeats",
    message: "2 seats cannot fill 4 regions. Set it to at least 4.",
  },
  {
    name: "seats outside the autoscaler's bounds",
    set: { "spec.autoscaling": { minSeats: 5, maxSeats: 8 } },
    field: "spec.replicas",
    message: "4 is outside autoscaling.minSeats = 5 and maxSeats = 8. Change one of them.",
  },
  {
    name: "an autoscaler beyond a region's weight",
    set: {
      "spec.regions.0.weight": 2,
      "spec.placement.surviveRegionLoss": false,
      "spec.autoscaling": { minSeats: 4, maxSeats: 9 },
    },
    field: "spec.autoscaling.maxSeats",
    message:
      "9 seats put 3 in eu-west, and its weight of 2 cannot be split among them. Raise the weight, or lower maxSeats.",
  },
  {
    name: "a canary minTimeout above maxTimeout",
    set: { "spec.canary": { seats: 1, overrides: { minTimeout: 10_001 } } },
    field: "spec.canary.overrides.minTimeout",
    message: "10001 ms is above consensus.advanced.maxTimeout = 10000 ms. Lower it.",
  },
  {
    name: "HTTP on the port of gRPC",
    set: { "spec.gateway.port": 8_444 },
    field: "spec.gateway",
    message:
      "Gateways need different ports for HTTP (default 8443), gRPC (default 8444) and metrics (7102). Change gateway.port or gateway.grpcPort.",
  },
  {
    name: "a group of gateways with a reserved name",
    set: { "spec.gateway.groups": [{ name: "default" }] },
    field: "spec.gateway.groups",
    message: "The names default and green stand for other gateways of the swarm. Choose another.",
  },
  {
    name: "more gateways in groups than validators take",
    set: {
      "spec.gateway.groups": [
        ...Array.from({ length: 20 }, (_, at) => ({ name: `g${at}`, replicas: 50 })),
        { name: "a" },
      ],
    },
    field: "spec.gateway.groups",
    message: "Validators have room for 1000 gateways in all groups together. Lower their replicas.",
  },
  {
    name: "a group of gateways at a shard",
    set: {
      "spec.links": [{ name: "p1", hub: { swarm: "hub" } }],
      "spec.genesis": {},
      "spec.gateway": { replicas: 0, groups: [{ name: "west" }] },
    },
    field: "spec.gateway.groups",
    message: "The hub's gateways serve a shard. Move the groups to the hub.",
  },
  {
    name: "a bank in a group that does not exist",
    set: { "spec.gateway.institutions": [{ bic: "QSWADEFFXXX", group: "west" }] },
    field: "spec.gateway.institutions",
    message: "QSWADEFFXXX names the group west, which gateway.groups lacks. Add the group, or correct its name.",
  },
  {
    name: "members on the port of requests",
    set: { "spec.exposure.port": 7_101 },
    field: "spec.exposure.port",
    message: "Validators use the ports 7101 and 7102 for requests and metrics. Use another port.",
  },
  {
    name: "a toleration of every key with a value",
    set: { "spec.regions.0.tolerations": [{ operator: "Exists", value: "x" }] },
    field: "spec.regions",
    message: "A toleration with Exists takes no value, and one with Equal needs a key. Remove the value or add a key.",
  },
  {
    name: "tolerationSeconds without NoExecute",
    set: { "spec.regions.0.tolerations": [{ key: "a", effect: "NoSchedule", tolerationSeconds: 5 }] },
    field: "spec.regions",
    message: "tolerationSeconds needs the effect NoExecute. Set this effect, or remove tolerationSeconds.",
  },
  {
    name: "a gateway's sidecar with webhooks",
    set: {
      "spec.gateway.podTemplate.sidecars": [{ name: "agent", image: "agent:1" }],
      "spec.gateway.institutions": [{ bic: "QSWADEFFXXX", webhook: { url: "https://bank.example" } }],
    },
    field: "spec.gateway.podTemplate.sidecars",
    message: "Sidecars would get the token of the webhooks' account. Remove the sidecars or the webhooks.",
  },
  {
    name: "a gateway's sidecar that could answer as the screening service",
    set: {
      "spec.gateway.podTemplate.sidecars": [{ name: "agent", image: "agent:1" }],
      "spec.gateway.institutions": [{ bic: "QSWADEFFXXX", screening: { url: "http://127.0.0.1:8600/" } }],
    },
    field: "spec.gateway.podTemplate.sidecars",
    message:
      "A sidecar could answer in place of a screening service with plain HTTP. Use https, or remove the sidecars.",
  },
  {
    name: "more signatures than keys",
    set: { "spec.genesis.governance.threshold": 2 },
    field: "spec.genesis.governance.threshold",
    message: "The threshold of 2 is higher than the number of keys (0). Lower it or add keys.",
  },
  {
    name: "maxTimeout below minTimeout",
    set: { "spec.consensus.minTimeout": 2_000, "spec.consensus.advanced.maxTimeout": 1_000 },
    field: "spec.consensus.advanced.maxTimeout",
    message: "1000 ms is below minTimeout = 2000 ms. Raise it.",
  },
  {
    name: "checkpoints without a trigger",
    set: { "spec.checkpoints": { destination: { pvc: {} } } },
    field: "spec.checkpoints",
    message: "Nothing starts a checkpoint. Set schedule, everyBlocks or both.",
  },
  {
    name: "checkpoints more often than the chain certifies them",
    set: { "spec.checkpoints": { everyBlocks: 100, destination: { pvc: {} } } },
    field: "spec.checkpoints.everyBlocks",
    message:
      "The chain certifies a checkpoint every 200 blocks. Set it to at least that, or lower consensus.checkpointInterval.",
  },
  {
    name: "certificates from two places",
    set: { "spec.tls": { issuerRef: { name: "bank-ca" }, selfManaged: {} } },
    field: "spec.tls",
    message: "issuerRef and selfManaged exclude each other. Remove one of them.",
  },
  {
    name: "an account of an unknown institution",
    set: { "spec.genesis.accounts.0.institution": "NOSUDEFFXXX" },
    field: "spec.genesis.accounts",
    message: "No institution has the BIC NOSUDEFFXXX. Add it under spec.genesis.institutions, or correct it.",
  },
  {
    name: "an account without an owner among those of 500 institutions",
    set: {
      "spec.genesis.institutions": manyBanks,
      "spec.genesis.accounts": [...manyAccounts, { institution: "ZZZZDEFFXXX", currency: "EUR" }],
    },
    layer: "planner",
    field: "spec.genesis.accounts.1500.institution",
    message: "No institution has the BIC ZZZZDEFFXXX. Add it under spec.genesis.institutions, or correct it.",
  },
  {
    name: "half a yen",
    set: { "spec.genesis.accounts.0.currency": "JPY", "spec.genesis.accounts.0.balance": "10.50" },
    field: "spec.genesis.accounts.0.balance",
    message: invalidAmountMessage,
  },
  {
    name: "a limit in thousandths of a cent",
    set: { "spec.genesis.accounts.0.perDayLimit": "10.001" },
    field: "spec.genesis.accounts.0.perDayLimit",
    message: invalidAmountMessage,
  },
  {
    name: "more money on an account than a chain can count",
    set: { "spec.genesis.accounts.0.balance": "95000000000000" },
    field: "spec.genesis.accounts.0.balance",
    message: invalidAmountMessage,
  },
  {
    name: "more money in a currency than a chain can count",
    set: {
      "spec.genesis.accounts": [
        { ...rich, institution: "QSWADEFFXXX" },
        { ...rich, institution: "QSWBUS33XXX" },
      ],
    },
    layer: "planner",
    field: "spec.genesis.accounts",
    message:
      "The balances in EUR add up to more than a chain can count: 9007199254740991 of the smallest unit. Lower them.",
  },
  {
    name: "more residency zones than a chain has",
    set: {
      "spec.regions": [{ name: "eu", zones: ["EU"] }, ...fiveRegions],
      "spec.replicas": 6,
      "spec.site": site,
      ...reachable,
    },
    layer: "planner",
    field: "spec.regions",
    message: "Regions name 41 residency zones, but a chain can have at most 32. Remove some.",
  },
  {
    name: "a label no pod could have",
    set: { "spec.podTemplate.labels": { "a b": "x" } },
    layer: "planner",
    field: "spec.podTemplate.labels.a b",
    message: "The key must be the key of a label, such as topology.kubernetes.io/zone.",
  },
  {
    name: "an affinity nested too deeply",
    set: { "spec.regions.0.affinity": nested(40) },
    layer: "planner",
    field: "spec.regions.0.affinity",
    message: "Must be nested at most 32 levels deep.",
  },
  {
    name: "an address announced for no seat",
    set: { "spec.exposure.announce": [{ seat: "quickstart-moon-0", host: "seat.example.org" }] },
    layer: "planner",
    field: "spec.exposure.announce.0.seat",
    message: "No seat can be named quickstart-moon-0. Seats are quickstart-<region>-<n>, such as quickstart-eu-west-0.",
  },
];

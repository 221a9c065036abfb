/** Gateways are replaced when their configuration changes in a field that they do not reload, and only then. */
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { readQuickstartDocument, storedSwarm } from "../api/testing/quickstart.ts";
import { checkValidatorSwarm, type ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { type GatewayInput, gatewayObjects } from "./gateway.ts";
import type { Platform } from "./platform-interface.ts";

const webhook = { url: "https://bank.example/", maxOpenRequests: 2 };
const admitted = Array.from({ length: 97 }, (_, at) => ({ bic: `QSWADEFF${100 + at}`, webhook }));
const checked = checkValidatorSwarm(withEdits(readQuickstartDocument(), { "spec.gateway": { netting: {} } }));
if (checked.kind !== "ok") throw new Error(JSON.stringify(checked.problems));
const spec = withEdits(checked.swarm.spec, { "gateway.institutions": admitted }) as ValidatorSwarmSpec;

const [serving, green, writer] = ["q-gateway", "q-gateway-green", "q-writer"];
const seat = (name: string, generation = 1, power = 1) => ({ name: `${name}-g${generation}`, seat: name, power });
const shards = (length: number) => Array.from({ length }, (_, at) => ({ name: `p${at + 1}`, validators: [] }));

interface Change {
  readonly spec?: Parameters<typeof withEdits>[1];
  readonly input?: Partial<GatewayInput>;
  readonly platform?: Partial<Platform>;
}

/** Returns the pod templates by the name of their workload. */
function templatesAfter(change: Change) {
  const changed = withEdits(spec, change.spec ?? {}) as ValidatorSwarmSpec;
  const release = { revision: "r", spec: changed };
  const input = { swarm: storedSwarm("q", "bank"), spec: changed, validators: [seat("a"), seat("b")] };
  const platform = { ...clusterPlatform("validator:0", "operators"), ...change.platform };
  const objects = gatewayObjects({ ...input, serving: release, green: release, ...change.input }, platform);
  const templates = objects.map(({ object }) => [object.metadata.name, Object(object["spec"]).template] as const);
  return new Map(templates.filter(([, template]) => template));
}

const before = templatesAfter({});
const restartedBy = (change: Change) =>
  [...templatesAfter(change)].flatMap(([name, template]) =>
    isDeepStrictEqual(template, before.get(name)) ? [] : name,
  );

test.each<[string, Change]>([
  ["another seat", { input: { validators: [seat("a"), seat("b"), seat("c")] } }],
  ["a replaced seat", { input: { validators: [seat("a", 2), seat("b")] } }],
  ["other voting powers", { input: { validators: [seat("a", 1, 3), seat("b")] } }],
  ["both fleets of a rollout", { input: { validators: [seat("a"), seat("a", 2), seat("b"), seat("b", 2)] } }],
  ["the end of the green gateway", { input: { green: undefined } }],
  ["more gateways", { spec: { "gateway.replicas": 9 } }],
  ["another issuer of certificates", { spec: { tls: { issuerRef: { name: "bank" } } } }],
  ["the log level", { spec: { "monitoring.logLevel": "debug" } }],
  ["the order of banks", { spec: { "gateway.institutions": admitted.toReversed() } }],
  ["the banks' addresses", { platform: { bankEndpoints: ["*"] } }],
])("no gateway restarts for %s", (_, change) => {
  expect(restartedBy(change)).toEqual([]);
});

test.each<[string, Change, readonly string[]]>([
  ["a scheme's release", { spec: { "gateway.schemeReleases": { payments: [] } } }, [serving, green, writer]],
  ["a setting that is not in the spec", { platform: { trustsCallers: true } }, [serving, green, writer]],
  ["a webhook's address", { spec: { "gateway.institutions.0.webhook.url": "https://new.example/" } }, [serving]],
  ["a first shard, which a release must reach", { input: { shards: shards(1) } }, [green]],
  ["shards that leave no room for a webhook", { input: { shards: shards(10) } }, [serving, green]],
])("%s restarts the gateways that read it", (_, change, restarted) => {
  expect(restartedBy(change)).toEqual(restarted);
});

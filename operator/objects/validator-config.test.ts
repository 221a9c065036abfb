import { expect, test } from "vitest";
import { parseConfig } from "../../lib/service/config.ts";
import { validatorProgram } from "../../validator/config.ts";
import { gateway } from "../api/spec/exposure-gateway-monitoring.ts";
import { readQuickstart, storedSwarm } from "../api/testing/quickstart.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import type { Platform } from "./platform-interface.ts";
import { configObject } from "./validator-config.ts";

const { spec } = readQuickstart();
const identity = { name: "quickstart-eu-west-0-g1", seat: "quickstart-eu-west-0", generation: 1 };
const swarm = storedSwarm("quickstart", "bank");
const platform: Platform = {
  image: "",
  extensionsImage: "extensions",
  bindAddress: "127.0.0.1",
  portsOf: () => ({ p2p: 1, rpc: 2, metrics: 3 }),
  peerAddress: () => "/ip4/127.0.0.1/tcp/1",
  metricsPort: () => 0,
  archiverAddress: () => ({ port: 0, healthPort: 0, url: "" }),
  rpcUrl: () => "",
  writerAddress: () => ({ port: 7, url: "" }),
  gatewayPorts: () => ({ clients: 4, grpc: 6, metrics: 5 }),
  tlsSecret: () => undefined,
  trustsCallers: true,
};

function configOf(asked: Partial<typeof spec>, on = platform, others = [identity]) {
  const input = { swarm, spec: { ...spec, ...asked }, identity, region: "eu-west", genesis: undefined, others };
  return parseConfig(validatorProgram, JSON.parse(textAt(configObject(input, on)["data"], "config.json")));
}

test("a validator accepts its configuration", () => {
  expect(configOf({ protocolVersion: 1 })).not.toHaveProperty("rehearseProtocol");
  expect(configOf({ protocolVersion: 2 }).rehearseProtocol).toBe(2);
});

test("a new identity can dial the holder of its own seat", () => {
  const holder = { ...identity, name: "quickstart-eu-west-0-g0", generation: 0 };
  expect(configOf({}, platform, [holder, identity]).peers.map(({ seat }) => seat)).toEqual([holder.seat, holder.name]);
});

test("as many gateways as a spec can ask for may watch a validator, though all have one certificate", () => {
  const maxGateways = 50;
  expect(gateway.safeParse({ replicas: maxGateways + 1 }).success).toBe(false);
  // For a new institution, each follows the chain a second time.
  expect(configOf({}).rpc.limits.watchers / 4).toBeGreaterThanOrEqual(2 * maxGateways);
});

test("audit trails use the swarm's auditor key, or the devnet's if it names none", () => {
  const [own, devnetKey] = [1, 2].map((fill) => Buffer.alloc(1_216, fill).toString("base64"));
  const devnet = { ...platform, auditorKey: devnetKey };
  expect(configOf({}).audit.auditorKey).toBeUndefined();
  expect(configOf({}, devnet).audit.auditorKey).toBe(devnetKey);
  const audit = { gigabytes: 3 };
  expect(configOf({ audit }, devnet).audit).toEqual({ auditorKey: devnetKey, bytes: 3e9 });
  expect(configOf({ audit: { ...audit, auditorKey: own } }, devnet).audit.auditorKey).toBe(own);
});

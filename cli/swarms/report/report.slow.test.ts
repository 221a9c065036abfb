/** The command as a process, on a swarm that has a secret or personal data wherever one could be. */
import { readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { entriesSync } from "tar";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parse } from "yaml";
import type { JsonObject } from "../../../devnet/api-server/json.ts";
import { explanationData } from "../../../operator/api/plan-explanation-config-map.ts";
import { swarmLabels } from "../../../operator/objects/names.ts";
import { outputSchemas } from "../../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  failure,
  mapResource,
  parseDocumentedOutput,
  podResource,
  swarmResource,
} from "../../testing/api-server-fixture.ts";
import { condition, healthyStatus, putQuickstart } from "../../testing/swarm-status-fixture.ts";

const gateway = "quickstart-gateway-7f9c-x2x";
const iban = "DE89370400440532013000";
/** Besides the word `canary`, which all planted secrets contain. The second IBAN is the quickstart's. */
const personal = [iban, "DE53999", "3704", "Erika", "Mustermann", "alice", "203.0.113", "2001:db8", "4711.42", "rent"];
const quoted = `Erika Mustermann (${iban}, DE89 3704 0044 0532 0130 00) from 203.0.113.7 and 2001:db8::7 paid 4711.42 at https://u:canary@bank.example/canary with Bearer canary, alice@bank.example`;

const logs: Readonly<Record<string, readonly (object | string)[]>> = {
  [gateway]: [
    { level: "warn", time: 1, event: "webhook delivery failed", institution: "QSWADEFFXXX", status: 503 },
    { event: "request failed", err: { message: `ECONNREFUSED rent ${quoted}` }, remoteAddress: "203.0.113.7" },
    { event: `rent ${quoted}`, err: { message: `rent ${quoted}` } },
    { event: "new", debtor: "Erika", name: "Erika Mustermann", amount: 4711.42, reason: `rent ${quoted}`, [iban]: 1 },
    { event: "fatal", stack: `Error: rent ${quoted}\n    at run (file:///home/alice/gateway.mjs:12:3)` },
    `<Nm>Erika Mustermann</Nm> rent ${quoted}`,
  ],
  operator: [
    { event: "started", version: "0.1.0" },
    { event: "action", swarm: "default/quickstart", why: "Creating Service quickstart.", problem: quoted },
    { event: "action", swarm: "canary/neighbour", why: "the neighbour is down" },
  ],
};

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
  plant();
  serveLogs((name, response) => {
    if (name.includes("us-east")) return void response.writeHead(403).end(`User "alice" cannot`);
    const lines = (logs[name] ?? []).map((line) => (typeof line === "string" ? line : JSON.stringify(line)));
    response.writeHead(200).end(lines.map((line) => `${line}\n`).join(""));
  });
});
afterEach(() => cluster[Symbol.asyncDispose]());

function serveLogs(respond: (pod: string, response: ServerResponse) => void): void {
  cluster.server.serveBelow(({ name }, below) => (below === "log" ? (response) => respond(name, response) : undefined));
}

function plant(): void {
  const refused = condition("Stalled", "True", "PodRefused", `Pod ${gateway} was refused by alice: ${quoted}`);
  putQuickstart(cluster, healthyStatus({ conditions: [refused], addedLater: "canary" }));
  const annotations = {
    "kubectl.kubernetes.io/last-applied-configuration": '{"token":"canary"}',
    "validatorswarm.io/ordered-by": "spec 1 alice",
    "example.org/name": "Erika",
  };
  const env = [{ name: "PASSWORD", value: "canary" }];
  const spec: JsonObject = {
    podTemplate: { env, labels: { name: "alice" }, sidecars: [{ name: "agent", args: ["--token=canary"] }] },
    exposure: { loadBalancerSourceRanges: ["203.0.113.0/24"] },
    genesis: { institutions: [{ access: { principals: [{ subjects: ["CN=Erika Mustermann"] }] } }] },
    gateway: { institutions: [{ webhook: { url: "https://alice:canary@bank.example/canary?key=canary" } }] },
  };
  cluster.put(swarmResource, "quickstart", { metadata: { annotations }, spec });
  const lastState = { terminated: { exitCode: 1, message: `rent ${quoted}` } };
  cluster.put(podResource, gateway, {
    spec: { containers: [{ name: "gateway", env }] },
    status: { containerStatuses: [{ name: "gateway", restartCount: 1, lastState }] },
  });
  const metadata = { labels: swarmLabels("quickstart", "validator") };
  cluster.put("/v1/secrets", "quickstart-governance", { metadata, data: { key: btoa("canary") } });
  cluster.put(mapResource, "quickstart-genesis", { metadata, data: { "genesis.json": iban, name: "canary" } });
  const power = { total: 4, available: 4, fault: 1, budgetLeft: 1 };
  const waits = [{ topic: "Drain", reason: "LockAcquired", message: "A restart is under way." }];
  const plan = { generation: 1, epoch: 3, power, underWay: "", next: [], waits };
  cluster.put(mapResource, "quickstart-explain", { metadata, data: explanationData(plan) });
  const events = "events.k8s.io/v1/events";
  cluster.put(events, "own", { regarding: { name: "quickstart-eu-west-0-g7" }, reason: "Evicted", note: quoted });
  cluster.put(events, "other", { regarding: { name: "quickstart-two" }, note: "the neighbour is down" });
  const operator = {
    metadata: { labels: { "app.kubernetes.io/name": "validator-swarm-operator" } },
    spec: { containers: [{ name: "operator", image: "validator-swarm:0.1.0", env }] },
  };
  cluster.put(podResource, "operator", operator, "validator-swarm-system");
}

const at = (file: string) => join(cluster.home.path, file);

/** Returns the texts by their paths below the bundle's folder. */
function unpack(file: string): Readonly<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const entry of entriesSync(gunzipSync(readFileSync(at(file)))))
    if (entry.type === "File") files[entry.path.replace(/^[^/]+\//, "")] = Buffer.from(entry.bytes()).toString();
  return files;
}

test("the bundle says what is wrong, lists what it lacks, and has no secret and no personal data", async () => {
  const { code, out, err } = await cluster.run(["report", "quickstart", "--output", "json"]);
  expect(code, err).toBe(0);
  const { file, gaps } = parseDocumentedOutput(outputSchemas.report, out);
  expect(gaps).toEqual([{ what: "logs/quickstart-us-east-0-g1.jsonl", why: "you lack the right to read it" }]);
  expect(statSync(at(file)).mode & 0o077).toBe(0);
  const files = unpack(file);
  for (const [path, text] of Object.entries(files))
    for (const planted of ["canary", btoa("canary"), "neighbour", ...personal])
      expect(text, path).not.toMatch(new RegExp(`\\b${planted}`));
  expect(JSON.stringify(cluster.server.requests)).not.toContain("secrets");

  expect(parse(files["summary.yaml"]!)).toMatchObject({ gaps, operatorImages: ["validator-swarm:0.1.0"] });
  expect(parse(files["swarm.yaml"]!)).toMatchObject({
    spec: { replicas: 4, gateway: { institutions: [{ webhook: { url: "https://bank.example/(omitted)" } }] } },
    status: { conditions: [{ reason: "PodRefused", message: expect.stringContaining(`Pod ${gateway} was refused`) }] },
  });
  expect(files["plan.yaml"]).toContain("A restart is under way.");
  expect(files["events.yaml"]).toContain("reason: Evicted");
  expect(files["objects/pods.yaml"]).toContain("exitCode: 1");
  expect(files["operator/operator.jsonl"]).toContain("Creating Service quickstart.");
  for (const kept of [JSON.stringify(logs[gateway]![0]), "ECONNREFUSED", "gateway.mjs:12:3"])
    expect(files[`logs/${gateway}.previous.jsonl`]).toContain(kept);
});

test("a kind that may not be listed is named on the terminal", async () => {
  cluster.server.inject("list", { kind: "status", status: 403, reason: "Forbidden" });
  const { code, out } = await cluster.run(["report", "quickstart", "--operator-namespace", "elsewhere"]);
  expect(code).toBe(0);
  expect(out).toContain("It lacks:\n  pods in namespace default: you lack the right to read it\n  the operator: ");
});

test("no file is overwritten, not even through a link", async () => {
  writeFileSync(at("taken"), "mine");
  symlinkSync(at("absent"), at("link"));
  const report = (file: string) => cluster.run(["report", "quickstart", "--tail", "0", "--file", file]);
  expect(await report("taken")).toMatchObject(failure(2, "taken exists already"));
  expect(await report("link")).toMatchObject(failure(2, "link cannot be written"));
  expect(readFileSync(at("taken"), "utf8")).toBe("mine");
});

test("a log that never ends is cut, and crowds out no other", async () => {
  const line = `${JSON.stringify({ event: "a ".repeat(1_000) })}\n`;
  for (let i = 0; i < 200; i++)
    cluster.put(podResource, `quickstart-${i}`, { metadata: { labels: swarmLabels("quickstart", "gateway") } });
  serveLogs((name, response) => {
    response.writeHead(200);
    if (name !== "quickstart-0") return void response.end(line);
    const write = () => void response.write(line.repeat(100), (error) => error || write());
    write();
  });
  const { out } = await cluster.run(["report", "quickstart", "--output", "json"]);
  const { file, gaps } = parseDocumentedOutput(outputSchemas.report, out);
  expect(gaps).toEqual([{ what: "logs/quickstart-0.jsonl", why: "its newest lines do not fit; lower --tail" }]);
  const files = unpack(file);
  expect(files["logs/quickstart-0.jsonl"]!.length).toBeLessThan((64 * 2 ** 20) / 200);
  expect(files["logs/quickstart-199.jsonl"]).toBe(line);
});

import { createServer } from "node:http";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  failure,
  parseDocumentedOutput,
  podResource,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import {
  condition,
  healthyStatus,
  markAsDevnet,
  pod,
  putQuickstart,
  regions,
  seat,
  setPodPorts,
} from "../testing/swarm-status-fixture.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
});
afterEach(() => cluster[Symbol.asyncDispose]());

/** Validators report these heights, by identity; others do not answer. */
function serveMetrics(heights: Readonly<Record<string, number>>, extra = ""): void {
  cluster.server.serveBelow((path, below) => {
    const height = heights[path.name.replace(/:7102$/, "")];
    if (below !== "proxy/metrics" || height === undefined) return undefined;
    return (response) => {
      const states = `consensus_height{state="final",seat="x"} ${height}\nconsensus_height{state="settled",seat="x"} 1\n`;
      response.writeHead(200, { "content-type": "text/plain" }).end(`# HELP x y\n${states}${extra}`);
    };
  });
}

test("a swarm as a tree by region", async () => {
  putQuickstart(
    cluster,
    healthyStatus({
      conditions: [
        condition("Ready", "False", "SeatsMissing", "Not voting yet: quickstart-ap-south-0."),
        condition("Reconciling", "True", "IdentityLost", "Its volume is gone."),
        condition("ValidatorsRunning", "False", "SeatsDown", "quickstart-us-east-0 is down, with 1 voting power."),
      ],
      power: { total: 4, available: 3, fault: 1, faultBudgetLeft: 0 },
      disruptionLock: {
        id: "rotate quickstart-us-east-0",
        purpose: "membership",
        seats: ["quickstart-us-east-0"],
        identities: [],
        power: 0,
        acquiredAt: "2030-01-01T00:00:00Z",
      },
      seats: [
        seat("eu-west"),
        seat("us-east", { voting: "no", replacedAt: "2030-01-01T00:05:00Z" }),
        seat("ap-south", {
          role: "learner",
          voting: "no",
          power: 0,
          identity: "quickstart-ap-south-0-g2",
          generation: 2,
        }),
        seat("eu-north", { voting: "unknown" }),
      ],
    }),
  );
  cluster.put(podResource, "quickstart-ap-south-0-g2", {
    ...pod("quickstart-ap-south-0", 2),
    status: {
      phase: "Pending",
      containerStatuses: [
        {
          name: "validator",
          restartCount: 3,
          state: { waiting: { reason: "CrashLoopBackOff", message: "back-off 10s" } },
        },
      ],
    },
  });
  cluster.put(podResource, "quickstart-eu-north-0-g1", {
    status: { conditions: [{ type: "Ready", status: "False", message: "containers with unready status" }] },
  });
  serveMetrics(
    { "quickstart-eu-west-0-g1": 120, "quickstart-eu-north-0-g1": 97 },
    'coverage_degraded{region="us-east",seat="x"} 1\n',
  );
  const { code, out, err } = await cluster.run(["status", "quickstart"]);
  expect([code, err]).toEqual([1, ""]);
  expect(out).toBe(`quickstart  namespace default  chain abababababababab…  epoch 3
seats   4 of 4 filled; tolerates 0 of 2 validators failing
power   3 of 4 voting power is online; payments need 3, so no more may be lost
note    this cluster has so much voting power that losing it stops payments; whoever has its operator's key can replace its validators
        fine for a trial; for production, see docs/operations/stolen-keys.md#require-approval-of-new-keys
busy    changing quickstart-us-east-0 since 2030-01-01T00:00:00Z; other disruptions wait
├─ eu-west  voting power 1; each payment is stored here before it settles
│  └─ quickstart-eu-west-0   power 1  voting         block 120            pod quickstart-eu-west-0-g1 Running on node-1
├─ us-east  voting power 1; degraded: payments settle without this region for now
│  └─ quickstart-us-east-0   power 1  down           block ?              pod quickstart-us-east-0-g1 Running on node-1                        will be replaced at 2030-01-01T00:05:00Z unless it comes back
├─ ap-south  voting power 0; each payment is stored here before it settles
│  └─ quickstart-ap-south-0  power 0  joining        block ?              pod quickstart-ap-south-0-g2 CrashLoopBackOff on node-1  3 restarts  pod CrashLoopBackOff: back-off 10s
└─ eu-north  voting power 1; each payment is stored here before it settles
   └─ quickstart-eu-north-0  power 1  vote not seen  block 97, 23 behind  pod quickstart-eu-north-0-g1 Running on node-1                       pod not ready: containers with unready status
gateway quickstart-gateway-7f9c-x2x  Running
condition          status  reason
Ready              False   SeatsMissing: Not voting yet: quickstart-ap-south-0.
Reconciling        True    IdentityLost: Its volume is gone.
ValidatorsRunning  False   SeatsDown: quickstart-us-east-0 is down, with 1 voting power.
`);
});

test("the same as JSON, with exit code 0 when healthy", async () => {
  putQuickstart(cluster);
  serveMetrics(Object.fromEntries(regions.map((region, i) => [`quickstart-${region}-0-g1`, 40 + i])));
  const { code, out } = await cluster.run(["status", "quickstart", "--output", "json"]);
  expect(code).toBe(0);
  const [swarm] = parseDocumentedOutput(outputSchemas.status, out).swarms;
  expect(swarm).toMatchObject({
    name: "quickstart",
    observed: true,
    ready: true,
    epoch: 3,
    replicas: { wanted: 4, inForce: 4 },
    power: { total: 4, available: 4, fault: 1, faultBudgetLeft: 1 },
    disruptionLock: null,
  });
  expect(swarm?.regions.map(({ name, seats }) => [name, seats[0]?.height, seats[0]?.lag, seats[0]?.health])).toEqual([
    ["eu-west", 40, 3, "healthy"],
    ["us-east", 41, 2, "healthy"],
    ["ap-south", 42, 1, "healthy"],
    ["eu-north", 43, 0, "healthy"],
  ]);
  expect(swarm?.gateways.map(({ name }) => name)).toEqual(["quickstart-gateway-7f9c-x2x"]);
});

test("all swarms of a namespace, a line each", async () => {
  putQuickstart(cluster);
  cluster.put(swarmResource, "abroad", { spec: {} }, "other");
  cluster.put(swarmResource, "new", { spec: { replicas: 7, regions: [] } });
  const { code, out } = await cluster.run(["status"]);
  expect(code).toBe(1);
  expect(out).toBe(`name        ready  seats  voting power  needed  tolerates  epoch  progress
new         no       0/7             -       -          -      0
quickstart  yes      4/4           4/4       3     1 of 4      3  The swarm matches the spec.
`);
  const none = await cluster.run(["status", "-n", "empty"]);
  expect([none.code, none.out]).toEqual([0, expect.stringMatching(/^No swarms in namespace empty of http:/)]);
});

test("a status that is older than the spec is not called ready", async () => {
  putQuickstart(cluster);
  cluster.put(swarmResource, "quickstart", { spec: { paused: true } });
  const { code, out } = await cluster.run(["status", "quickstart"]);
  expect(code).toBe(1);
  expect(out).toContain("The operator has not seen the newest spec yet.\n");
});

test("hostile statuses and pods are shown as far as they can be read", async () => {
  putQuickstart(cluster, {
    observedGeneration: "one",
    conditions: [{ type: 7 }],
    power: { total: -1 },
    seats: [{ name: "x" }, seat("eu-west")],
    disruptionLock: "mine",
    epoch: 3,
  });
  cluster.put(podResource, "odd", { ...pod("odd", 1), status: "none", spec: [] });
  const { code, out } = await cluster.run(["status", "quickstart", "--output", "json"]);
  expect(code).toBe(1);
  const [swarm] = parseDocumentedOutput(outputSchemas.status, out).swarms;
  expect(swarm?.regions.flatMap(({ seats }) => seats.map(({ name }) => name))).toEqual(["quickstart-eu-west-0"]);
  expect(swarm).toMatchObject({
    observed: false,
    ready: false,
    epoch: 3,
    power: null,
    disruptionLock: null,
    conditions: [],
  });
});

test("control characters from objects never reach the terminal", async () => {
  const evil = "\u001b]0;title\u0007\u001b[2J\u001b[8mhidden\u009b2J\r";
  putQuickstart(cluster, healthyStatus({ conditions: [condition("Ready", "True", "Fine", `So ${evil}it is.`)] }));
  const { out } = await cluster.run(["status", "quickstart"]);
  expect(out).toContain("Fine: So ]0;title[2J[8mhidden2Jit is.\n");
  expect(out.replaceAll("\n", "")).not.toMatch(/\p{Cc}/u);
  const json = await cluster.run(["status", "quickstart", "--output", "json"]);
  expect(json.out.trimEnd()).not.toMatch(/\p{Cc}/u);
  expect(parseDocumentedOutput(outputSchemas.status, json.out).swarms[0]?.conditions[0]?.message).toBe(
    `So ${evil}it is.`,
  );
});

test("a validator that never ends its answer does not hold up the rest", async () => {
  putQuickstart(cluster);
  cluster.server.serveBelow((path) =>
    path.resource === podResource && path.name.includes(":")
      ? (response) => void response.writeHead(200).write("consensus_height{state=")
      : undefined,
  );
  const { code, out } = await cluster.run(["status", "quickstart"]);
  expect(code).toBe(0);
  expect(out).toContain("voting  block ?");
});

test("devnet validators are scraped directly", async () => {
  putQuickstart(cluster);
  const validator = createServer((request, response) => {
    response.writeHead(request.url === "/metrics" ? 200 : 404).end('consensus_height{state="final"} 77\n');
  });
  const port = await listenLocally(validator);
  markAsDevnet(cluster);
  setPodPorts(cluster, "quickstart-eu-west-0-g1", { metrics: port });
  // An object may claim any address: the program only asks this machine.
  setPodPorts(cluster, "quickstart-us-east-0-g1", { metrics: port }, "127.0.0.2");
  const { code, out } = await cluster.run(["status", "quickstart"]);
  validator.closeAllConnections();
  validator.close();
  expect(code).toBe(0);
  expect(out).toMatch(/quickstart-eu-west-0 +power 1 +voting +block 77 /);
  expect(out).toMatch(/quickstart-us-east-0 +power 1 +voting +block \?/);
});

describe("API server errors", () => {
  test("no such swarm", async () => {
    expect(await cluster.run(["status", "none"])).toMatchObject(
      failure(3, /^There is no swarm none in namespace default of http:/),
    );
  });

  test.each<[number, string, number, string]>([
    [401, "Unauthorized", 4, "does not accept your credentials"],
    [403, "Forbidden", 4, "the server says 403"],
    [404, "NotFound", 3, "Are the definitions in crds/ installed there?"],
    [429, "TooManyRequests", 6, "says 429"],
    [503, "ServiceUnavailable", 6, "says 503"],
  ])("status %i", async (status, reason, code, message) => {
    putQuickstart(cluster);
    // The program requests swarms and pods at the same time.
    cluster.server.inject("list", { kind: "status", status, reason });
    cluster.server.inject("list", { kind: "status", status, reason });
    const ended = await cluster.run(["status"]);
    expect(ended).toMatchObject({ code, out: "", err: expect.stringContaining(message) });
  });

  test("pods may not be listed: the swarm is shown without them", async () => {
    putQuickstart(cluster);
    cluster.server.inject("list", { kind: "status", status: 403, reason: "Forbidden" });
    const { code, out, err } = await cluster.run(["status", "quickstart"]);
    expect(code).toBe(0);
    expect(out).toMatch(/quickstart-eu-west-0 +power 1/);
    expect(err).toContain("Pods are not shown: ");
  });

  test("no answer", async () => {
    cluster.server.inject("list", { kind: "reset" });
    cluster.server.inject("list", { kind: "reset" });
    expect(await cluster.run(["status"])).toMatchObject(failure(6, "does not answer"));
  });
});

test("--watch shows it again whenever it changes, until the swarm is gone", async () => {
  putQuickstart(cluster);
  const watching = cluster.start(["status", "quickstart", "--watch", "--output", "json"]);
  const epochs: number[] = [];
  for await (const line of watching.lines) {
    const epoch = parseDocumentedOutput(outputSchemas.status, line).swarms[0]?.epoch ?? 0;
    if (epochs.at(-1) !== epoch) epochs.push(epoch);
    if (epoch === 3) cluster.put(swarmResource, "quickstart", { status: { epoch: 4 } });
    // The watch breaks here and has to continue.
    if (epoch === 4) {
      cluster.server.dropWatches();
      cluster.put(swarmResource, "quickstart", { status: { epoch: 5 } });
    }
    if (epoch === 5)
      cluster.server.objects.remove({ resource: swarmResource, namespace: "default", name: "quickstart" });
  }
  const { code, err } = await watching.ended;
  expect(epochs).toEqual([3, 4, 5]);
  expect([code, err]).toEqual([3, expect.stringContaining("Swarm quickstart was deleted.")]);
});

test("a canary shows where it is and what is measured so far", async () => {
  const analysis = [
    { metric: "ViewTimeouts", verdict: "Worse", message: "ViewTimeouts: 9.00 % against 0.00 % of views." },
    { metric: "FinalityLatency", verdict: "Unclear", message: "FinalityLatency: too few." },
  ];
  const canary = { stage: "Watching", seats: ["quickstart-eu-west-0"], until: "2030-01-01T00:02:00Z", analysis };
  putQuickstart(cluster, healthyStatus({ canary: { ...canary, message: "", waitingFor: "the verdict" } }));
  const { out } = await cluster.run(["status", "quickstart"]);
  expect(out).toContain("canary  Watching on quickstart-eu-west-0 until 2030-01-01T00:02:00Z\n");
  expect(out).toContain(
    "        Worse  ViewTimeouts: 9.00 % against 0.00 % of views.\n        Unclear  FinalityLatency:",
  );
  putQuickstart(
    cluster,
    healthyStatus({
      canary: { ...canary, stage: "Waiting", seats: [], analysis: [], message: "", waitingFor: "All seats first." },
    }),
  );
  expect((await cluster.run(["status", "quickstart"])).out).toContain("canary  Waiting: All seats first.\n");
});

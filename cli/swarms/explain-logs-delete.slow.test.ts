/** `explain`, `logs` and `delete`. */
import type { ServerResponse } from "node:http";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { statusError } from "../../devnet/api-server/responses.ts";
import { explanationData } from "../../operator/api/plan-explanation-config-map.ts";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  failure,
  mapResource,
  parseDocumentedLines,
  parseDocumentedOutput,
  podResource,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { condition, healthyStatus, pod, putQuickstart, quickstart } from "../testing/swarm-status-fixture.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
});
afterEach(() => cluster[Symbol.asyncDispose]());

const explain = () => cluster.run(["explain", "quickstart"]);

describe("explain", () => {
  const explanation = {
    generation: 1,
    epoch: 3,
    power: { total: 4, available: 3, fault: 1, budgetLeft: 0 },
    underWay: "restart quickstart-us-east-0",
    next: [{ what: "delete pod quickstart-us-east-0-g1", reason: "Outdated", message: "It runs another revision." }],
    waits: [
      { topic: "Drain", reason: "LockAcquired", message: "A restart is under way." },
      { topic: "Drain", reason: "LockAcquired", message: "A restart is under way." },
    ],
  };

  test("shows what comes next, why, and what blocks the rest", async () => {
    putQuickstart(cluster);
    cluster.put(mapResource, "quickstart-explain", { data: explanationData(explanation) });
    const { code, out } = await explain();
    expect(code).toBe(0);
    expect(out).toBe(`quickstart  namespace default
Epoch 3: 3 of 4 voting power is online; payments need 3, so no more may be lost.
Under way: restart quickstart-us-east-0. Other disruptions wait for it.
Next:
  delete pod quickstart-us-east-0-g1
    Outdated: It runs another revision.
Waits:
  Drain, LockAcquired
    A restart is under way.
`);
    cluster.put(swarmResource, "quickstart", { spec: { paused: true } });
    expect((await explain()).out).toContain("This is about an older spec");
    const json = await cluster.run(["explain", "quickstart", "--output", "json"]);
    expect(parseDocumentedOutput(outputSchemas.explain, json.out)).toMatchObject({ observed: false, ...explanation });
  });

  test("says why nothing is done", async () => {
    const idle = { ...explanation, underWay: "", next: [], waits: [] };
    const paused = "The operator changes nothing, because spec.paused is true.";
    const conditions = [
      condition("Ready", "False", "SeatsMissing", "Not voting yet: quickstart-eu-west-0."),
      condition("Reconciling", "False", "Paused", paused),
    ];
    putQuickstart(cluster, healthyStatus({ conditions }));
    cluster.put(mapResource, "quickstart-explain", { data: explanationData(idle) });
    const { out } = await explain();
    expect(out).toContain("Not ready. SeatsMissing: Not voting yet: quickstart-eu-west-0.");
    expect(out).toContain(`Next: nothing. Paused: ${paused}`);
  });

  test("says when there is nothing to show", async () => {
    expect(await explain()).toMatchObject(failure(3, "There is no swarm quickstart"));
    putQuickstart(cluster);
    expect(await explain()).toMatchObject(failure(3, "The operator has not planned for quickstart yet."));
    const missing = condition("Ready", "False", "KeyMissing", "Secret a does not exist: create it.");
    cluster.put(swarmResource, "quickstart", { status: healthyStatus({ conditions: [missing] }) });
    expect(await explain()).toMatchObject(failure(3, "KeyMissing: Secret a does not exist: create it."));
    cluster.put(mapResource, "quickstart-explain", { data: { "plan.json": '{"epoch":-1}' } });
    expect(await explain()).toMatchObject(failure(1, "holds no explanation"));
  });
});

const echoPodName = (response: ServerResponse, name: string, query: URLSearchParams): unknown =>
  response.writeHead(200, { "content-type": "text/plain" }).end(`{"msg":"${name}"}\n${query.toString()}\n`);

/** Serves the log of every pod. */
function serveLogs(respond = echoPodName): void {
  cluster.server.serveBelow(({ resource, name }, below, query) =>
    resource === podResource && below === "log" ? (response) => void respond(response, name, query) : undefined,
  );
}

describe("logs", () => {
  test("of the validator that votes, while a newer one proves its release beside it", async () => {
    putQuickstart(cluster);
    cluster.put(podResource, "quickstart-eu-west-0-g2", pod("quickstart-eu-west-0", 2));
    serveLogs();
    expect(await cluster.run(["logs", "quickstart-eu-west-0", "--tail", "5"])).toEqual({
      code: 0,
      out: '{"msg":"quickstart-eu-west-0-g1"}\ncontainer=validator&tailLines=5\n',
      err: expect.stringContaining("another pod of the seat, name it: quickstart-eu-west-0-g2."),
    });
  });

  test("of a pod, and of the newest non-terminating identity when none holds the seat", async () => {
    putQuickstart(cluster, healthyStatus({ seats: [] }));
    cluster.put(podResource, "quickstart-eu-west-0-g2", pod("quickstart-eu-west-0", 2));
    cluster.put(podResource, "quickstart-eu-west-0-g3", {
      ...pod("quickstart-eu-west-0", 3),
      metadata: { ...(pod("quickstart-eu-west-0", 3)["metadata"] as object), finalizers: ["a/b"] },
    });
    cluster.server.objects.remove({ resource: podResource, namespace: "default", name: "quickstart-eu-west-0-g3" });
    serveLogs();
    const seat = await cluster.run(["logs", "quickstart-eu-west-0", "--tail", "5", "--follow"]);
    expect(seat).toMatchObject({
      code: 0,
      out: '{"msg":"quickstart-eu-west-0-g2"}\ncontainer=validator&follow=true&tailLines=5\n',
    });
    const gateway = await cluster.run(["logs", "quickstart-gateway-7f9c-x2x", "--previous", "--output", "json"]);
    const lines = parseDocumentedLines(outputSchemas.logs, gateway.out);
    expect(lines).toEqual([
      { pod: "quickstart-gateway-7f9c-x2x", line: '{"msg":"quickstart-gateway-7f9c-x2x"}' },
      { pod: "quickstart-gateway-7f9c-x2x", line: "container=gateway&previous=true" },
    ]);
  });

  test("--follow prints each line as it arrives", async () => {
    putQuickstart(cluster);
    const { promise, resolve } = Promise.withResolvers<(text: string | undefined) => void>();
    serveLogs((response) => {
      response.writeHead(200).flushHeaders();
      resolve((text) => (text === undefined ? response.end() : response.write(`${text}\n`)));
    });
    const running = cluster.start(["logs", "quickstart-us-east-0", "--follow"]);
    const writeLine = await promise;
    writeLine("one");
    const seen: string[] = [];
    for await (const line of running.lines) {
      seen.push(line);
      writeLine(line === "one" ? "two" : undefined);
    }
    expect(seen).toEqual(["one", "two"]);
    expect((await running.ended).code).toBe(0);
  });

  test("exits quietly when the reader closes the pipe", async () => {
    putQuickstart(cluster);
    serveLogs((response) => {
      const more = () => {
        while (!response.destroyed && response.write(`${"x".repeat(1_000)}\n`));
      };
      response.on("drain", more);
      more();
    });
    const running = cluster.start(["logs", "quickstart-us-east-0", "--follow"]);
    for await (const _ of running.lines) break;
    running.lines.close();
    running.closeStdout();
    expect(await running.ended).toMatchObject({ code: 0, err: "" });
  });

  test("an unknown seat lists the existing ones", async () => {
    putQuickstart(cluster);
    const { code, err } = await cluster.run(["logs", "quickstart-eu-west-9"]);
    expect(code).toBe(3);
    expect(err).toContain("There is no seat or pod quickstart-eu-west-9 in namespace default");
    expect(err).toContain("quickstart-ap-south-0, quickstart-eu-north-0, quickstart-eu-west-0, quickstart-us-east-0.");
  });

  test("a container that has not started says so", async () => {
    putQuickstart(cluster);
    const { body } = statusError(400, "BadRequest", "container is waiting to start");
    serveLogs((response) => response.writeHead(400).end(JSON.stringify(body)));
    const ended = await cluster.run(["logs", "quickstart-us-east-0"]);
    expect(ended).toEqual({ code: 1, out: "", err: "container is waiting to start.\n" });
  });
});

describe("delete", () => {
  test("says what becomes of the volumes", async () => {
    putQuickstart(cluster);
    const ended = await cluster.run(["delete", "quickstart"]);
    expect(ended).toEqual({
      code: 0,
      out: "validatorswarm/quickstart is being deleted; its volumes are kept\n",
      err: "",
    });
    expect(cluster.get(swarmResource, "quickstart")).toBeUndefined();
    expect(cluster.server.requests.find(({ verb }) => verb === "delete")?.body).toContain('"preconditions":{"uid":');
    expect((await cluster.run(["delete", "quickstart"])).code).toBe(3);
  });

  test("requires confirmation if the volumes are deleted too", async () => {
    const spec = { ...(quickstart()["spec"] as object), storage: { retainPolicy: "Delete" } };
    cluster.put(swarmResource, "quickstart", { ...quickstart(), spec });
    const refused = await cluster.run(["delete", "quickstart"]);
    expect(refused).toMatchObject({ code: 4, out: "", err: expect.stringContaining("--delete-volumes") });
    expect(cluster.get(swarmResource, "quickstart")).not.toHaveProperty("metadata.deletionTimestamp");
    const { code, out } = await cluster.run(["delete", "quickstart", "--delete-volumes", "--output", "json"]);
    expect(code).toBe(0);
    expect(parseDocumentedOutput(outputSchemas.delete, out)).toMatchObject({
      volumes: "deleted",
      outcome: "requested",
    });
  });

  test("--wait ends when it is gone, or when the time is over", async () => {
    cluster.put(swarmResource, "quickstart", { ...quickstart(), metadata: { finalizers: ["x/y"] } });
    const late = await cluster.run(["delete", "quickstart", "--wait", "--timeout", "1"]);
    expect(late).toMatchObject(failure(5, "Not deleted within 1 s."));
    const running = cluster.start(["delete", "quickstart", "--wait"]);
    for await (const line of running.lines)
      if (line.includes("being deleted")) cluster.put(swarmResource, "quickstart", { metadata: { finalizers: [] } });
    expect(await running.ended).toMatchObject({ code: 0, out: expect.stringMatching(/\ngone\n$/) });
  });
});

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { statusError } from "../../devnet/api-server/responses.ts";
import { invalidSpecs, withEdits } from "../../operator/api/testing/invalid-specs.ts";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  failure,
  parseDocumentedOutput,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { quickstart, quickstartFile, scalableQuickstart } from "../testing/swarm-status-fixture.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
});
afterEach(() => cluster[Symbol.asyncDispose]());

const apply = (input: unknown, ...more: string[]) =>
  cluster.run(["apply", "-f", "-", ...more], { input: typeof input === "string" ? input : stringify(input) });
const spec = () => cluster.get(swarmResource, "quickstart")?.["spec"];
const writes = () => cluster.server.requests.filter(({ verb }) => verb === "patch");

test("reports created, then unchanged, then configured with the impact of each change", async () => {
  expect(await cluster.run(["apply", "-f", quickstartFile])).toEqual({
    code: 0,
    out: "validatorswarm/quickstart created\n",
    err: "",
  });
  expect(writes()[0]?.query.get("fieldManager")).toBe("swarm");
  expect((await apply(quickstart())).out).toBe("validatorswarm/quickstart unchanged\n");
  const changed = withEdits(quickstart(), { "spec.consensus.checkpointInterval": 300, "spec.paused": true });
  expect(await apply(changed)).toEqual({
    code: 0,
    out: `validatorswarm/quickstart configured
  consensus.checkpointInterval  chain-governed: It is chain state, equal on all members.
  paused  live: Only the operator uses it; no validator restarts.
`,
    err: "",
  });
  expect(spec()).toMatchObject({ paused: true });
  // A field that the file no longer has goes back to its default.
  expect((await apply(quickstart())).code).toBe(0);
  expect(spec()).toHaveProperty("paused", false);
});

test("a dry run says what would change and changes nothing", async () => {
  const first = await apply(quickstart(), "--dry-run", "--output", "json");
  expect(first.code).toBe(0);
  expect(parseDocumentedOutput(outputSchemas.apply, first.out)).toMatchObject({
    dryRun: true,
    results: [{ result: "created" }],
  });
  expect(spec()).toBeUndefined();
  await apply(quickstart());
  const second = await apply(withEdits(quickstart(), { "spec.paused": true }), "--dry-run");
  expect(second.out).toMatch(/^validatorswarm\/quickstart configured \(dry run: nothing was changed\)\n {2}paused /);
  expect(spec()).toHaveProperty("paused", false);
});

test("an object read from the server can be applied again", async () => {
  await apply(quickstart());
  const stored = cluster.get(swarmResource, "quickstart");
  expect((await apply({ ...stored, status: { observedGeneration: 7 } })).out).toBe(
    "validatorswarm/quickstart unchanged\n",
  );
  expect(cluster.get(swarmResource, "quickstart")).not.toHaveProperty("status");
});

test("several files, several documents and a checkpoint, in their order", async () => {
  const second = join(cluster.home.path, "second.yaml");
  writeFileSync(
    second,
    stringify(withEdits(quickstart(), { "metadata.name": "second", "metadata.namespace": "other" })),
  );
  const checkpoint = {
    apiVersion: "validatorswarm.io/v1alpha1",
    kind: "SwarmCheckpoint",
    metadata: { name: "now" },
    spec: { swarm: "quickstart" },
  };
  const input = `${readFileSync(quickstartFile, "utf8")}---\n${stringify(checkpoint)}---\n`;
  const { code, out } = await cluster.run(["apply", "-f", "-", second, "--output", "json"], { input });
  expect(code).toBe(0);
  expect(
    parseDocumentedOutput(outputSchemas.apply, out).results.map(({ kind, namespace, name }) => [kind, namespace, name]),
  ).toEqual([
    ["ValidatorSwarm", "default", "quickstart"],
    ["SwarmCheckpoint", "default", "now"],
    ["ValidatorSwarm", "other", "second"],
  ]);
});

describe("invalid input", () => {
  const wrong = invalidSpecs.filter(({ before }) => before === undefined);
  test.each([wrong[0], wrong[Math.floor(wrong.length / 2)], wrong.at(-1)])("is named: $name", async (one) => {
    if (!one) throw new Error("no such spec");
    const { code, out } = await apply(withEdits(quickstart(), one.set), "--output", "json");
    expect(code).toBe(2);
    expect(parseDocumentedOutput(outputSchemas.apply, out).results[0]).toMatchObject({
      result: "invalid",
      problems: expect.arrayContaining([{ field: one.field, message: one.message }]),
    });
  });

  test("prevents all writes, and shows every problem with its field", async () => {
    const broken = withEdits(quickstart(), { "spec.replicas": 0, "spec.colour": "red", "metadata.name": "broken" });
    const ended = await apply(`${stringify(quickstart())}---\n${stringify(broken)}`);
    expect(ended).toEqual({
      code: 2,
      out: "",
      err: `validatorswarm/broken invalid  -
  spec.replicas: Too small: at least 1.
  spec.colour: Unknown field. Remove it or correct its spelling.
`,
    });
    expect(cluster.server.requests).toEqual([]);
  });

  test.each<[string, string, string]>([
    ["no YAML", "kind: [", "The file is not valid YAML (line 1)"],
    ["nothing", "# later\n", "The file is empty."],
    ["another kind", "kind: Pod\nmetadata: { name: x }\n", "kind: Must be one of ValidatorSwarm, SwarmCheckpoint,"],
    ["a list", "- 1\n", "kind: Must be one of ValidatorSwarm, SwarmCheckpoint,"],
    ["a name that is a path", stringify(withEdits(quickstart(), { "metadata.name": "../pods" })), "metadata.name: "],
    [
      "a namespace that is a path",
      stringify(withEdits(quickstart(), { "metadata.namespace": ".." })),
      "metadata.namespace: A name has",
    ],
    [
      "aliases without an end",
      `a: &a [x, x, x, x, x, x, x, x, x]\nb: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a]\nc: &c [*b, *b, *b, *b, *b, *b, *b, *b, *b]\nd: [*c, *c, *c, *c, *c]\n`,
      "The file's YAML aliases expand to too much data.",
    ],
  ])("%s", async (_, input, message) => {
    expect(await apply(input)).toMatchObject(failure(2, message));
    expect(cluster.server.requests).toEqual([]);
  });

  test("a missing file", async () => {
    const { code, err } = await cluster.run(["apply", "-f", "none.yaml"]);
    expect([code, err]).toEqual([2, "none.yaml invalid  none.yaml\n  The file cannot be read.\n"]);
  });

  test("rejected only by the server: its causes are shown", async () => {
    cluster.server.admission(() =>
      statusError(422, "Invalid", "refused", {
        causes: [{ reason: "FieldValueInvalid", field: "spec.faultModel", message: "is immutable" }],
      }),
    );
    const { code, out } = await apply(quickstart(), "--output", "json");
    expect(code).toBe(2);
    expect(parseDocumentedOutput(outputSchemas.apply, out).results[0]).toMatchObject({
      result: "invalid",
      problems: [{ field: "spec.faultModel", message: "is immutable" }],
    });
  });
});

describe("conflicts", () => {
  test("with scaling are explained, and taken over when asked", async () => {
    await apply(scalableQuickstart());
    expect((await cluster.run(["scale", "quickstart", "--replicas", "8"])).code).toBe(0);
    const refused = await apply(scalableQuickstart());
    expect(refused).toMatchObject({ code: 4, out: "" });
    expect(refused.err).toBe(`validatorswarm/quickstart conflict  -
  .spec.replicas: managed by swarm
  Another field manager has set these fields to other values. The number of replicas was set by scaling: leave spec.replicas out of the file to keep it. --force-conflicts overwrites them.
`);
    expect(spec()).toMatchObject({ replicas: 8 });
    expect((await apply(scalableQuickstart(), "--force-conflicts")).out).toContain("configured\n  replicas ");
    expect(spec()).toMatchObject({ replicas: 4 });
  });

  test("a swarm that is being deleted", async () => {
    cluster.put(swarmResource, "quickstart", { ...quickstart(), metadata: { finalizers: ["x/y"] } });
    await cluster.run(["delete", "quickstart"]);
    expect(await apply(quickstart())).toMatchObject(failure(4, "quickstart is being deleted."));
  });
});

test.each<[string, number, ReturnType<typeof statusError>, string]>([
  [
    "no such namespace",
    3,
    statusError(404, "NotFound", 'namespaces "default" not found'),
    "There is no namespace default at http",
  ],
  [
    "types that are not installed",
    3,
    statusError(404, "NotFound", "the server could not find the requested resource"),
    "Are the definitions in crds/ installed there?",
  ],
  ["no right to do it", 4, statusError(403, "Forbidden", "you may not"), "you may not"],
  ["a server in trouble", 6, statusError(500, "InternalError", "etcd is away"), "says 500: etcd is away."],
])("%s", async (_, code, reply, message) => {
  cluster.server.admission(() => reply);
  const ended = await apply(quickstart());
  expect(ended).toMatchObject({ code, out: "", err: expect.stringContaining(message) });
});

test("a lost response is not reported as success", async () => {
  cluster.server.inject("patch", { kind: "lost-answer" });
  expect(await apply(quickstart())).toMatchObject(failure(6, "It may have been applied nevertheless: apply it again."));
  expect(parse(stringify(spec()))).toMatchObject({ replicas: 4 });
});

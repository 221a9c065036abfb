/** The swarm's own kinds: defaults, every refusal with its message, the scale subresource. */
import { expect, test } from "vitest";
import type { InvalidSpec } from "../api/testing/invalid-spec-types.ts";
import { invalidSpecs, withEdits } from "../api/testing/invalid-specs.ts";
import type { ApiResponse } from "../kube/api-client.ts";
import { swarmCheckpoints, validatorSwarms } from "../kube/kinds.ts";
import { isRecord, type JsonRecord, numberAt } from "../kube/object-types-and-accessors.ts";
import { bodyOf, failureOf, recordAt, type Session, uidOf, versionOf } from "./api-server-fixture.ts";
import { quickstart } from "./quickstart-fixture.ts";

const strict = { fieldValidation: "Strict" };
const strictDryRun = { ...strict, dryRun: "All" };

export function testSwarms(session: () => Session): void {
  test("a swarm gets its defaults, and applying it again changes nothing", async () => {
    const { apply, uniqueName, remove } = session();
    const name = uniqueName("vsw");
    const { metadata: _, ...rest } = quickstart;
    const made = bodyOf(await apply(validatorSwarms, name, rest));
    expect(recordAt(made, "spec")).toMatchObject({ faultModel: "Byzantine", protocolVersion: 1, paused: false });
    expect(recordAt(made, "spec", "genesis")).toHaveProperty("duplicateWindowDays", 5);
    // Kubernetes stores the default status only with the first update (findings/kube-apiserver-default-status.sh).
    const stored = bodyOf(await apply(validatorSwarms, name, rest));
    expect(recordAt(stored, "metadata")).toMatchObject({ generation: 1 });
    expect([stored["spec"], stored["status"]]).toEqual([made["spec"], made["status"]]);
    const again = bodyOf(await apply(validatorSwarms, name, rest));
    expect(versionOf(again)).toBe(versionOf(stored));
    bodyOf(await remove(validatorSwarms, name));
  });

  test("null leaves the group of the volumes to the cluster, and is no default", async () => {
    const { send } = session();
    const body = withEdits(quickstart, { "spec.security.fsGroup": null });
    const made = bodyOf(await send("POST", validatorSwarms, undefined, { body, query: strictDryRun }));
    expect(recordAt(made, "spec", "security")).toEqual({ fsGroup: null });
  });

  test("a checkpoint's swarm is immutable", async () => {
    const { uniqueName, create, merge, remove } = session();
    const name = uniqueName("swcp");
    const made = await create(swarmCheckpoints, name, { spec: { swarm: "quickstart" } });
    expect(made["spec"]).toMatchObject({ swarm: "quickstart", verifyByRestore: true, deletionPolicy: "Retain" });
    const refused = failureOf(await merge(swarmCheckpoints, name, { spec: { swarm: "another" } }));
    expect(refused).toMatchObject({ status: 422 });
    expect(refused.causes.map(({ field, message }) => [field, message])).toEqual([
      ["spec.swarm", expect.stringContaining("Create another SwarmCheckpoint.")],
    ]);
    bodyOf(await remove(swarmCheckpoints, name));
  });

  testValidation(session);
  testScale(session);
}

function testValidation(session: () => Session): void {
  test.each(invalidSpecs.filter(({ layer }) => layer === "schema").map((each) => [each.name, each] as const))(
    "refused: %s",
    async (_, each) => {
      const { merge, remove, send } = session();
      const object = withEdits(quickstart, each.set);
      if (each.before === undefined)
        return expectRefusal(
          each,
          await send("POST", validatorSwarms, undefined, { body: object, query: strictDryRun }),
        );
      const body = withEdits(quickstart, each.before);
      let before = bodyOf(await send("POST", validatorSwarms, undefined, { body, query: strict }));
      // A server ignores the status in a creation, so it is written separately.
      const { status } = body as JsonRecord;
      if (isRecord(status))
        before = bodyOf(await merge(validatorSwarms, "quickstart", { status }, { subresource: "status" }));
      const next = { ...(object as JsonRecord), metadata: before["metadata"] };
      try {
        expectRefusal(each, await send("PUT", validatorSwarms, "quickstart", { body: next, query: strict }));
      } finally {
        bodyOf(await remove(validatorSwarms, "quickstart"));
      }
    },
  );

  // A CRD limits neither the keys of a map nor the depth of an embedded type, but another server may.
  test("specs that only the planner checks are admitted, or rejected with the planner's message", async () => {
    const { send } = session();
    let admitted = 0;
    for (const each of invalidSpecs.filter(({ layer }) => layer === "planner")) {
      const body = withEdits(quickstart, each.set);
      const answer = await send("POST", validatorSwarms, undefined, { body, query: strictDryRun });
      if (answer.kind === "ok") admitted++;
      else expectRefusal(each, answer);
    }
    expect(admitted).toBeGreaterThan(3);
  });

  test("an unknown field is pruned unless field validation is strict", async () => {
    const { send } = session();
    const body = withEdits(quickstart, { "spec.colour": "blue" });
    const rejected = failureOf(await send("POST", validatorSwarms, undefined, { body, query: strictDryRun }));
    expect(rejected).toMatchObject({ status: 400, reason: "BadRequest" });
    expect(rejected.message).toContain('unknown field "spec.colour"');
    const query = { dryRun: "All", fieldValidation: "Ignore" };
    const dropped = bodyOf(await send("POST", validatorSwarms, undefined, { body, query }));
    expect(recordAt(dropped, "spec")["colour"]).toBeUndefined();
  });
}

function testScale(session: () => Session): void {
  test("the scale subresource reads and sets the seats, checked like any other change", async () => {
    const { uniqueName, create, get, merge, remove, send } = session();
    const name = uniqueName("vsw");
    const { metadata: _, ...rest } = withEdits(quickstart, scalableWeights) as JsonRecord;
    const made = await create(validatorSwarms, name, rest);
    const subresource = "scale";
    const scale = bodyOf(await send("GET", validatorSwarms, name, { subresource }));
    expect(scale).toMatchObject({ apiVersion: "autoscaling/v1", kind: "Scale", spec: { replicas: 4 } });
    expect(uidOf(scale)).toBe(uidOf(made));
    const put = { ...scale, spec: { replicas: 5 } };
    expect(bodyOf(await send("PUT", validatorSwarms, name, { subresource, body: put }))).toMatchObject({
      spec: { replicas: 5 },
    });
    expect(failureOf(await send("PUT", validatorSwarms, name, { subresource, body: put })).status).toBe(409);
    const patched = bodyOf(await merge(validatorSwarms, name, { spec: { replicas: 6 } }, { subresource }));
    expect(patched).toMatchObject({ kind: "Scale", spec: { replicas: 6 } });
    expect(failureOf(await merge(validatorSwarms, name, { spec: { replicas: 3 } }, { subresource })).status).toBe(422);
    const stored = await get(validatorSwarms, name);
    expect(recordAt(stored, "spec")["replicas"]).toBe(6);
    expect(numberAt(recordAt(stored, "metadata"), "generation")).toBe(3);
    const status = { status: { replicas: 4, selector: "app=x" } };
    bodyOf(await merge(validatorSwarms, name, status, { subresource: "status" }));
    expect(bodyOf(await send("GET", validatorSwarms, name, { subresource }))["status"]).toEqual(status.status);
    bodyOf(await remove(validatorSwarms, name));
  });

  test("replicas set through the scale subresource conflict with a differing apply", async () => {
    const { apply, uniqueName, merge, remove } = session();
    const name = uniqueName("vsw");
    const { metadata: _, ...rest } = withEdits(quickstart, scalableWeights) as JsonRecord;
    bodyOf(await apply(validatorSwarms, name, rest, { manager: "author" }));
    const by = { subresource: "scale", query: { fieldManager: "scaler" } };
    bodyOf(await merge(validatorSwarms, name, { spec: { replicas: 6 } }, by));
    const refused = failureOf(await apply(validatorSwarms, name, rest, { manager: "author" }));
    expect(refused.causes.map(({ field }) => field)).toEqual([".spec.replicas"]);
    expect(refused.causes[0]?.message).toContain('conflict with "scaler" with subresource "scale"');
    bodyOf(await remove(validatorSwarms, name));
  });
}

/** Weights that leave room for more seats. */
const scalableWeights = Object.fromEntries([0, 1, 2, 3].map((at) => [`spec.regions.${at}.weight`, 12]));

function expectRefusal({ field, message, server }: InvalidSpec, answer: ApiResponse): void {
  const failure = failureOf(answer);
  // Each server words violations of types and bounds itself.
  if (server !== undefined) {
    expect([400, 422]).toContain(failure.status);
    const texts = [failure.message, ...failure.causes.map((cause) => cause.message)];
    expect(texts.some((text) => text.includes(server) || text.includes(message))).toBe(true);
    return;
  }
  expect(failure).toMatchObject({ status: 422, reason: "Invalid" });
  const reported = failure.causes.map((cause) => ({
    // Some servers write keys of maps in brackets, like positions in a list.
    field: cause.field.replaceAll(/\[([^\]]+)\]/g, ".$1").replace(/^<nil>$/, ""),
    message: cause.message.slice(cause.message.indexOf(message)),
  }));
  expect(reported).toEqual([{ field, message }]);
}

import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import type { StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  parseDocumentedOutput,
  podResource,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { former, revision, rolloutStatus } from "../testing/rollout-status-fixture.ts";
import { pod, putQuickstart } from "../testing/swarm-status-fixture.ts";
import { outcomeOf, refusalReason } from "./rollout.ts";
import { statusLines } from "./status-format.ts";
import { buildSwarmReport } from "./status-report.ts";

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
  putQuickstart(cluster);
});
afterEach(() => cluster[Symbol.asyncDispose]());

const setRollout = (rollout: JsonObject) => cluster.put(swarmResource, "quickstart", { status: { rollout } });
const requireManualPromotion = () =>
  cluster.put(swarmResource, "quickstart", {
    spec: { rollout: { strategy: "BlueGreen", promotion: { auto: false } } },
  });
const lastOrder = () => {
  const metadata = cluster.get(swarmResource, "quickstart")?.["metadata"] as { annotations?: Record<string, string> };
  return metadata.annotations?.["validatorswarm.io/rollout"] ?? "";
};

const swarmWith = (rollout: JsonObject, annotations: Readonly<Record<string, string>> = {}): StoredObject => ({
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "ValidatorSwarm",
  metadata: { name: "quickstart", uid: "1", resourceVersion: "1", annotations },
  status: { rollout },
});

const reportOf = (rollout: JsonObject) => buildSwarmReport(swarmWith(rollout), [], new Map()).rollout!;

test("a command names its revision, and repeating it writes a new order", async () => {
  requireManualPromotion();
  setRollout(rolloutStatus("AwaitingPromotion"));
  const orders = new Set<string>();
  for (const command of ["pause", "resume", "pause", "rollback"]) {
    const { code, out } = await cluster.run(["rollout", command, "quickstart"]);
    expect([code, out]).toEqual([0, expect.stringContaining(`validatorswarm/quickstart: revision ${revision} `)]);
    expect(lastOrder()).toMatch(new RegExp(`^${command} ${revision} \\d{4}-\\S+Z$`));
    orders.add(lastOrder());
  }
  expect(orders.size).toBe(4);
});

test("promote waives the shadow where no approval is asked for, and elsewhere only with --now", async () => {
  setRollout(rolloutStatus("Shadowing"));
  const wordOf = async (...flags: readonly string[]) => {
    expect((await cluster.run(["rollout", "promote", "quickstart", ...flags])).code).toBe(0);
    return lastOrder().split(" ")[0];
  };
  expect(await wordOf()).toBe("promote-now");
  requireManualPromotion();
  expect([await wordOf(), await wordOf("--now")]).toEqual(["promote", "promote-now"]);
});

test("retry names the release that was rolled back, not the one that runs", async () => {
  setRollout({ stage: "Idle", revision: former, rejected: revision, updatedSeats: 4, updatedPower: 4 });
  expect((await cluster.run(["rollout", "retry", "quickstart"])).code).toBe(0);
  expect(lastOrder()).toMatch(`retry ${revision} `);
});

describe("a command that would change nothing is refused", () => {
  const back = { message: "It computed another state." };
  const idle = { stage: "Idle", updatedSeats: 4, updatedPower: 4 };
  test.each<[string, string, JsonObject, string | undefined, string?]>([
    ["promote", "nothing", idle, "there is nothing to promote."],
    ["rollback", "what has gone back", { ...idle, ...back }, "was rolled back: It computed another state."],
    ["promote", "an automatic rollout", rolloutStatus("Shadowing"), undefined],
    ["retry", "nothing", idle, "asks for no release that was rolled back."],
    ["retry", "what has gone back", { ...idle, ...back, rejected: revision }, undefined],
    [
      "promote",
      "what is paused",
      rolloutStatus("Promoting", 1, { paused: true }),
      "It is paused: swarm rollout resume",
    ],
    ["pause", "what is promoted", rolloutStatus("Promoted", 4), "there is nothing to pause."],
    ["pause", "what is paused", rolloutStatus("Promoting", 1, { paused: true }), "is paused already.", "pause"],
    ["pause", "what goes on in a moment", rolloutStatus("Promoting", 1, { paused: true }), undefined, "resume"],
    ["resume", "what is not paused", rolloutStatus("Promoting", 1), "is not paused."],
    ["resume", "what is paused in a moment", rolloutStatus("Promoting", 1), undefined, "pause"],
    [
      "rollback",
      "what goes back",
      rolloutStatus("RollingBack", 1, back),
      "is already being rolled back: It computed another",
    ],
    ["rollback", "what is promoted", rolloutStatus("Promoted", 4), undefined],
  ])("%s %s", (command, _, status, reason, last) => {
    const swarm = swarmWith(status, last ? { "validatorswarm.io/rollout": `${last} ${revision} 1` } : {});
    const { rollout } = buildSwarmReport(swarm, [], new Map());
    const found = refusalReason(command as Parameters<typeof refusalReason>[0], swarm, rollout);
    if (reason === undefined) expect(found).toBeUndefined();
    else expect(found).toContain(reason);
  });

  test("with its exit code, and nothing is sent", async () => {
    expect(await cluster.run(["rollout", "promote", "quickstart"])).toEqual({
      code: 4,
      out: "",
      err: "Swarm quickstart has no green fleet, so there is nothing to promote.\n",
    });
    expect(lastOrder()).toBe("");
  });
});

describe("--wait", () => {
  /** Writes the operator's next status after each line that the program shows. */
  async function runThroughRollouts(args: readonly string[], rollouts: readonly JsonObject[]) {
    const running = cluster.start(["rollout", ...args, "--wait"]);
    const lines: string[] = [];
    const next = rollouts.values();
    for await (const line of running.lines) {
      lines.push(line.replace(/^ *[\d.]+ s {2}/, "").replace(/after [\d.]+ s/, "after … s"));
      const { value } = lines.length === 1 ? { value: undefined } : next.next();
      if (value) setRollout(value);
    }
    return { ...(await running.ended), lines };
  }

  test("shows the stages as they pass, and ends when greens hold every seat", async () => {
    requireManualPromotion();
    setRollout(rolloutStatus("AwaitingPromotion", 0, { waitingFor: "It waits for swarm rollout promote." }));
    const { code, lines } = await runThroughRollouts(
      ["promote", "quickstart"],
      [rolloutStatus("Promoting", 0), rolloutStatus("Promoting", 2), rolloutStatus("Promoted", 4)],
    );
    expect(lines).toEqual([
      `validatorswarm/quickstart: revision ${revision} is promoted once it has proven itself`,
      "AwaitingPromotion: It waits for swarm rollout promote.",
      "Promoting, 0 of 4 seats green",
      "Promoting, 2 of 4 seats green",
      "promoted after … s",
    ]);
    expect(code).toBe(0);
  });

  const idle = (fields: JsonObject) => ({ ...rolloutStatus("Idle"), seats: [], previous: "", ...fields });

  test("a promotion that is rolled back fails, with the reason", async () => {
    requireManualPromotion();
    setRollout(rolloutStatus("AwaitingPromotion"));
    const message = "FinalityLatency: worse.";
    const { code, lines } = await runThroughRollouts(
      ["promote", "quickstart"],
      [rolloutStatus("RollingBack", 2, { message }), idle({ revision: former, message })],
    );
    expect(lines.slice(-2)).toEqual([
      `RollingBack, 2 of 4 seats green: ${message}`,
      `rolled-back after … s: ${message}`,
    ]);
    expect(code).toBe(1);
  });

  test.each<[string, JsonObject, string | undefined]>([
    ["rollback", rolloutStatus("Promoted", 4), undefined],
    ["rollback", idle({ revision: former }), "rolled-back"],
    ["rollback", idle({ revision: former, waitingReason: "FormerReleaseStarting" }), undefined],
    ["rollback", idle({ revision }), "promoted"],
    ["rollback", idle({ revision: "next" }), "superseded"],
    ["rollback", rolloutStatus("Starting", 0, { revision: "next", previous: revision }), "promoted"],
    ["pause", rolloutStatus("Promoting", 1), undefined],
    ["pause", rolloutStatus("Promoting", 1, { paused: true }), "paused"],
    ["resume", rolloutStatus("Starting", 0, { revision: "next", previous: revision }), "promoted"],
    ["resume", rolloutStatus("Starting", 0, { revision: "next" }), "rolled-back"],
  ])("%s in %o: %s", (command, status, outcome) => {
    const verb = command as Parameters<typeof outcomeOf>[0];
    expect(outcomeOf(verb, reportOf(rolloutStatus("Promoting", 1)), reportOf(status))).toBe(outcome);
  });

  test("a retry is not judged by the failure before it", () => {
    const failure = (since: string) => reportOf(idle({ revision: former, rejected: revision, since }));
    const before = failure("2026-01-01T00:00:00Z");
    const states = [before, reportOf(idle({ revision: former })), reportOf(rolloutStatus("Promoted", 4))];
    const outcomes = [...states, failure("2026-01-01T00:10:00Z")].map((now) => outcomeOf("retry", before, now));
    expect(outcomes).toEqual([undefined, undefined, "promoted", "rolled-back"]);
  });

  test("a rollback that came too late fails, and says how to go back", async () => {
    setRollout(rolloutStatus("Promoted", 4));
    const { code, err } = await runThroughRollouts(["rollback", "quickstart"], [idle({ revision })]);
    expect([code, err]).toEqual([1, expect.stringContaining("The former release does not run")]);
  });

  test("times out, with what the rollout waits for", async () => {
    setRollout(rolloutStatus("Promoted", 4, { waitingFor: "The former fleet follows." }));
    const args = ["rollout", "rollback", "quickstart", "--wait", "--timeout", "0.5", "--output", "json"];
    const { code, out, err } = await cluster.run(args);
    expect([code, err]).toEqual([5, expect.stringContaining("Last seen: Promoted: The former fleet follows.")]);
    expect(parseDocumentedOutput(outputSchemas["rollout rollback"], out)).toMatchObject({
      order: "rollback",
      subject: revision,
      outcome: "timeout",
    });
  });
});

test("the status shows both identities of every seat, its holder, and the rollout's analysis", async () => {
  setRollout(
    rolloutStatus("Promoting", 1, {
      shadowedBlocks: 1_000,
      shadowedPayments: 10_000,
      excludedDefectsPerMillion: 300,
      waitingFor: "The analysis is not whole.",
      analysis: [{ metric: "ViewTimeouts", verdict: "Unclear", message: "ViewTimeouts: too few." }],
    }),
  );
  cluster.put(podResource, "quickstart-eu-west-0-g2", pod("quickstart-eu-west-0", 2));
  cluster.server.serveBelow((path, below) =>
    below === "proxy/metrics"
      ? (response) => void response.end(`consensus_height{state="final"} ${path.name.includes("-g2") ? 97 : 120}\n`)
      : undefined,
  );
  const { out } = await cluster.run(["status", "quickstart"]);
  expect(out).toContain(`rollout Promoting to ${revision} from ${former}; seats that run it: 1 of 4 with 1 voting power
        The analysis is not whole.
        Every green (new) validator got the same results as the chain for at least 1000 blocks with 10000 payments. That rules out, with 95 % confidence, a bug that affects more than 1 payment in 3333.
        Unclear  ViewTimeouts: too few.
        blue (old) pod                                       green (new) pod
        quickstart-eu-west-0-g1  block 120                   quickstart-eu-west-0-g2  block 97  holds the seat
        quickstart-us-east-0-g1  block 120  holds the seat   quickstart-us-east-0-g2  block ?
`);
  const { out: json } = await cluster.run(["status", "quickstart", "--output", "json"]);
  expect(parseDocumentedOutput(outputSchemas.status, json).swarms[0]?.rollout?.seats[0]).toEqual({
    seat: "quickstart-eu-west-0",
    blue: "quickstart-eu-west-0-g1",
    green: "quickstart-eu-west-0-g2",
    holder: "green",
    blueHeight: 120,
    greenHeight: 97,
  });
});

test("a rolled-back rollout stays in the status with its reason", () => {
  const swarm = swarmWith({ ...rolloutStatus("Idle"), seats: [], message: "It crashed." });
  const lines = statusLines([buildSwarmReport(swarm, [], new Map())], "quickstart", { namespace: "", name: "" });
  expect(lines).toContain("        It crashed.");
});

import { expect, test } from "vitest";
import { status as statusSchema, type ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { readQuickstart } from "../../../operator/api/testing/quickstart.ts";
import { serveBehaviour } from "../../../testkit/virtual-time/validators.ts";
import type { ConsoleShadow } from "../data-source.ts";
import { describeRollout, followShadows } from "./rollout-view.ts";

const swarm = readQuickstart();

const pair = { seat: "s-eu-0", blue: "s-eu-0-g1", green: "s-eu-0-g2", holder: "blue" };
const seat = { name: "s-eu-0", region: "eu", power: 1, role: "validator", voting: "yes" };
const statusWith = (rollout: object): ValidatorSwarmStatus =>
  statusSchema.parse({
    epoch: 7,
    seats: [{ ...seat, identity: "s-eu-0-g1", generation: 1 }],
    rollout: { revision: "new", updatedSeats: 0, updatedPower: 0, ...rollout },
  });
const shadow: ConsoleShadow = { height: 9, root: "ab", blocks: 4, payments: 70, differsAt: null };

test("both identities of a seat are shown with their own reports", () => {
  const rollout = { stage: "Promoted", previous: "old", until: "2030-01-01T00:00:00Z", seats: [pair] };
  expect(describeRollout(swarm, statusWith(rollout), new Map([["s-eu-0-g2", shadow]]))).toMatchObject({
    stage: "Promoted",
    until: Date.UTC(2030, 0, 1),
    wanted: { blocks: 0, payments: 0 },
    proven: { blocks: 0, payments: 0 },
    seats: [
      {
        seat: "s-eu-0",
        region: "eu",
        holder: "blue",
        blue: { name: "g1", shadow: null },
        green: { name: "g2", shadow },
      },
    ],
  });
});

test("a waiting reason that repeats the analysis is omitted", () => {
  const finding = { metric: "ViewTimeouts", verdict: "Unclear", windows: 3, changedSamples: 9, othersSamples: 27 };
  const figures = { changedValue: 0.1, othersValue: 0.1, excess: 0, t: 0, p: 1, message: "Too few." };
  const stage = { stage: "Promoting", waitingFor: "Too few.", analysis: [{ ...finding, ...figures }] };
  const shown = describeRollout(swarm, statusWith(stage), new Map());
  expect(shown?.waitingFor).toBe("The next seat moves when the comparison below is clear.");
  expect(shown?.analysis).toEqual([{ ...finding, changedValue: 0.1, othersValue: 0.1, p: 1 }]);
});

test("a rollout is shown while a green fleet runs, and after a rollback", () => {
  const stageOf = (rollout: object) => describeRollout(swarm, statusWith(rollout), new Map())?.stage;
  expect(describeRollout(swarm, undefined, new Map())).toBeNull();
  expect(stageOf({ stage: "Idle" })).toBeUndefined();
  expect(stageOf({ stage: "Restarting" })).toBeUndefined();
  expect(stageOf({ stage: "Idle", message: "It crashed." })).toBe("Failed");
});

test("identities are polled for shadow execution; unresponsive ones are omitted", async () => {
  const mismatch = { height: 5n, expected: Uint8Array.of(1), computed: Uint8Array.of(2) };
  const epochs: bigint[] = [];
  const served = await serveBehaviour({
    getChainReport: ({ trustedEpoch }) => {
      epochs.push(trustedEpoch);
      return { shadow: { height: 4n, root: Uint8Array.of(0xab), blocks: 4n, payments: 70n, mismatch } };
    },
  });
  const { promise, resolve } = Promise.withResolvers<void>();
  const view = {
    status: () => statusWith({ stage: "Shadowing", seats: [pair] }),
    rpcOf: (identity: string) => ({ url: identity === "s-eu-0-g2" ? served.url : "http://127.0.0.1:1" }),
  };
  const feed = followShadows(view, () => true, resolve);
  await promise;
  expect([...feed.shadows()]).toEqual([["s-eu-0-g2", { ...shadow, height: 4, differsAt: 5 }]]);
  expect(epochs).toEqual([7n]);
  feed.close();
  await served.close();
});

/** What lets greens leave the shadow, and what the status says until then. */
import { describe, expect, test } from "vitest";
import { rollout as rolloutSchema, shadowTermsOf } from "../../api/spec/rollout.ts";
import type { Desired, DesiredRollout } from "../desired-state.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { now } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { PlannerState, Report } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import { runRounds, scenarioOf } from "../testing/model.ts";
import { formatTime } from "../time.ts";

const four = specOf([2, 2, 2, 2], 4);
const asking = (podRevision: string, more: Partial<DesiredRollout> = {}): Desired => ({
  ...four,
  podRevision,
  rollout: { ...four.rollout, strategy: "BlueGreen", deadline: 21_600_000, ...more },
});
const termsOf = (shadow: object) => shadowTermsOf(rolloutSchema.parse({ shadow }).shadow);

const scenario = scenarioOf(asking("a"), asking("b", { minBlocks: 1_000 }));
const shadowing = observe(runRounds(60, { ...runningWorld(scenario), spec: 1 }, scenario), scenario);
const begun = { ...shadowing.memory!.rollout!, evidence: undefined, firstEvidence: undefined };

const replayed = { isDone: true, blocks: 0, payments: 0, mismatch: undefined, failure: "", problem: "" };
const reference = { input: "day", root: "right" };
const mismatch = { height: 7, expected: "aa", computed: "bb" };

interface Moment {
  /** Since the shadow began. */
  readonly seconds: number;
  readonly terms?: Partial<DesiredRollout>;
  /** Live blocks are one a second. */
  readonly payments?: number;
  /** Changes the report of the first green, and of each blue by its position. */
  readonly green?: Partial<Report>;
  readonly blues?: readonly Partial<Report>[];
  readonly memory?: PlannerState;
}

function statusAt({ seconds, terms = termsOf({}), payments = 0, green, blues = [], memory }: Moment) {
  const at = now + 1_000 * seconds;
  const fleet = (suffix: string) => shadowing.reports.filter(({ identity }) => identity.endsWith(suffix));
  const shadow = { kind: "verified", value: { height: 1, blocks: seconds, payments, mismatch: undefined } } as const;
  const checked = { observedAt: at, replay: replayed, reference };
  const reports = [
    ...fleet("-g1").map((each, i) => ({ ...each, ...checked, ...blues[i] })),
    ...fleet("-g2").map((each, i) => ({ ...each, ...checked, shadow, ...(i === 0 && green) })),
  ];
  const snapshot = { ...shadowing, reports, memory: memory ?? { ...shadowing.memory!, rollout: begun } };
  return plan(asking("b", terms), snapshot, at).status;
}
const stageAt = (moment: Moment) => statusAt(moment).rollout?.stage;
const failureAt = (moment: Moment) => statusAt(moment).memory.rollout?.failure?.reason;

test("by default a chain without payments is shadowed for a minute", () => {
  expect(statusAt({ seconds: 59 }).rollout).toMatchObject({ stage: "Shadowing", expectedAt: now + 60_000 });
  expect(stageAt({ seconds: 60 })).toBe("AwaitingPromotion");
});

test("replayed payments count towards those that the spec asks for", () => {
  const terms = termsOf({ minPayments: 100 });
  const replay = { ...replayed, payments: 90 };
  expect(stageAt({ seconds: 600, terms, payments: 10, green: { replay } })).toBe("Shadowing");
  const all = statusAt({ seconds: 5, terms, payments: 100, green: { replay } });
  expect(all.rollout).toMatchObject({ stage: "AwaitingPromotion", shadowedPayments: 100 });
});

describe.each<[string, Partial<DesiredRollout>]>([
  ["the minute has passed", {}],
  ["a person has waived the rest", { minPayments: 1e6, order: { word: "promote-now", revision: "b", at: "" } }],
])("although %s", (_, more) => {
  const moment = { seconds: 60, terms: { ...termsOf({}), ...more } };

  test("the greens wait for every check that is still under way", () => {
    expect(stageAt(moment)).toBe("AwaitingPromotion");
    expect(stageAt({ ...moment, green: { replay: { ...replayed, isDone: false } } })).toBe("Shadowing");
    const none = { reference: undefined } as unknown as Report;
    expect(stageAt({ ...moment, green: none })).toBe("Shadowing");
    expect(stageAt({ ...moment, blues: [none, none] })).toBe("Shadowing");
  });

  test("a wrong result for recent history or the reference payments is a fault", () => {
    expect(failureAt({ ...moment, green: { replay: { ...replayed, mismatch } } })).toBe("StateRootMismatch");
    expect(failureAt({ ...moment, green: { replay: { ...replayed, failure: "It throws." } } })).toBe("ReplayFailed");
    expect(failureAt({ ...moment, green: { reference: { ...reference, root: "wrong" } } })).toBe("ReferenceMismatch");
  });
});

test("one blue can neither condemn a release nor clear it", () => {
  const wrong = { reference: { ...reference, root: "wrong" } };
  expect(stageAt({ seconds: 60, blues: [wrong] })).toBe("AwaitingPromotion");
  expect(failureAt({ seconds: 60, blues: [wrong], green: wrong })).toBe("ReferenceMismatch");
});

test("a check that could not be made is named", () => {
  const green = { replay: { ...replayed, problem: "block 9 is gone" }, reference: { input: "another", root: "other" } };
  const { waitingFor } = statusAt({ seconds: 5, green }).rollout!;
  expect(waitingFor).toContain("could not replay all recent history: block 9 is gone.");
  expect(waitingFor).toContain("say nothing, because the two releases have different ones");
});

test("blues without a result hold the rollout up for two minutes, and are named", () => {
  const none = { reference: undefined } as unknown as Report;
  const terms = termsOf({ minSeconds: 600 });
  expect(statusAt({ seconds: 120, terms, blues: [none, none] }).rollout?.waitingFor).toContain("no common result");
  expect(stageAt({ seconds: 120, payments: 1, blues: [none, none] })).toBe("AwaitingPromotion");
});

test("a release for which no payment speaks waits for one, or for a person", () => {
  const moment = { seconds: 600, green: { reference: { input: "another", root: "other" } } };
  expect(statusAt(moment).rollout).toMatchObject({ stage: "Shadowing", waitingFor: expect.stringContaining("Send a") });
  const order = { word: "promote-now", revision: "b", at: "" } as const;
  expect(stageAt({ ...moment, terms: { order } })).toBe("AwaitingPromotion");
});

describe("the status gives counts and an estimate", () => {
  const terms = termsOf({ minPayments: 1_000 });
  function rolloutWith(payments: number) {
    const { memory } = statusAt({ seconds: 10, terms, payments: 100 });
    const sampled = statusAt({ seconds: 20, terms, payments, memory });
    return statusAt({ seconds: 21, terms, payments, memory: sampled.memory }).rollout!;
  }

  test("at the pace so far", () => {
    expect(rolloutWith(200)).toMatchObject({ shadowedBlocks: 20, shadowedPayments: 200, expectedAt: now + 100_000 });
    expect(rolloutWith(200).waitingFor).toContain(
      `20 blocks with 200 of 1000 payments. At this pace they are done at ${formatTime(now + 100_000)}.`,
    );
  });

  test("and says what to do if the chain does not bring what the spec asks for", () => {
    expect(rolloutWith(100).expectedAt).toBeUndefined();
    expect(rolloutWith(100).waitingFor).toMatch(/not be done before the deadline.*rollout promote \S+ --now/);
  });
});

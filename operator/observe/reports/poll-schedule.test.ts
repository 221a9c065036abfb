import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { ClaimedStatus } from "./parse-unverified-status.ts";
import { afterReport, backoffUntil, dueAt, initialPollState, type PollState } from "./poll-schedule.ts";
import type { ReportVerification } from "./verify-shadow-state-root.ts";

const statusAt = (height: number, epoch = 0): ClaimedStatus => {
  return {
    role: "validator",
    voting: true,
    epoch,
    view: height,
    height,
    root: "",
    liveMembers: [],
    protocolVersions: [],
  };
};
const proven = (height: number, epoch = 0): ReportVerification => {
  return {
    kind: "proven",
    header: { height, epoch, rootHeight: height - 2 },
    trusted: {},
    shadow: { kind: "absent" },
  } as ReportVerification;
};
const refused: ReportVerification = { kind: "refused", reason: "no" };
const resting = { learning: false, awaited: false, followings: 0 };

/** Poll state after chain reports at these times, with these results. */
function afterPolls(
  ...answers: readonly (readonly [at: number, status: ClaimedStatus, examined: ReportVerification | undefined])[]
): PollState {
  let state: PollState = initialPollState;
  for (const [polledAt, claimed, examined] of answers)
    state = afterReport({ ...state, polledAt }, claimed, examined, 0);
  return state;
}

describe("a pod is asked for a chain report", () => {
  const known = afterPolls([1_000, statusAt(100), proven(100)]);
  const cases = [
    { name: "at once when it never was", state: initialPollState, claimed: statusAt(1), due: Number.NEGATIVE_INFINITY },
    { name: "never before its first block", state: initialPollState, claimed: statusAt(0), due: undefined },
    { name: "not while it stands still", state: known, claimed: statusAt(100), due: undefined },
    { name: "after a minute when it only moved", state: known, claimed: statusAt(101), due: 61_000 },
    { name: "at once after many blocks", state: known, claimed: statusAt(356), due: 1_000 },
    {
      name: "at once after a governance transaction that its root lacked",
      state: known,
      claimed: { ...statusAt(101), governanceHeight: 99 },
      due: 1_000,
    },
    { name: "at once in another epoch", state: known, claimed: statusAt(101, 1), due: 1_000 },
  ];
  test.each(cases)("$name", ({ state, claimed, due }) => expect(dueAt(state, claimed, resting)).toBe(due));

  test("sooner while a learner catches up, an outcome is awaited, or other transactions are followed", () => {
    expect(dueAt(known, statusAt(116), { ...resting, learning: true })).toBe(1_000);
    expect(dueAt(known, statusAt(115), { ...resting, learning: true })).toBe(11_000);
    expect(dueAt(known, statusAt(101), { ...resting, awaited: true })).toBe(1_000);
    expect(dueAt(known, statusAt(100), { ...resting, awaited: true })).toBeUndefined();
    expect(dueAt(known, statusAt(100), { ...resting, followings: 1 })).toBe(1_000);
  });

  test("again until it shows the mismatch it says it has", () => {
    const diverged = { ...statusAt(101), role: "quarantined" } as const;
    expect(dueAt(known, diverged, resting)).toBe(1_000);
    const without = afterPolls([1_000, diverged, proven(101)]);
    expect(dueAt(without, diverged, resting)).toBe(1_000);
    const value = { height: 99, blocks: 9, payments: 9, mismatch: { height: 100, expected: "0", computed: "1" } };
    const shadow = { kind: "verified", value } as const;
    const shown = afterPolls([1_000, diverged, { ...proven(101), shadow } as ReportVerification]);
    expect(dueAt(shown, diverged, resting)).toBeUndefined();
  });

  test("again at once between epochs, and with growing backoff while its status is unconfirmed", () => {
    const between = afterPolls([1_000, statusAt(100, 1), proven(99)]);
    expect(backoffUntil(between)).toBe(1_000);
    const long = afterPolls([1_000, statusAt(100, 1), proven(99)], [41_000, statusAt(100, 1), proven(99)]);
    expect(backoffUntil(long)).toBe(51_000);
    expect(dueAt(long, statusAt(100, 1), resting)).toBe(51_000);
  });

  test("rarely after an invalid report, and a valid one halves the penalty", () => {
    const once = afterPolls([0, statusAt(5), refused]);
    expect(backoffUntil(once)).toBe(10_000);
    const thrice = afterPolls(
      [0, statusAt(5), refused],
      [10_000, statusAt(5), refused],
      [30_000, statusAt(5), refused],
    );
    expect(backoffUntil(thrice)).toBe(70_000);
    const forgiven = afterReport({ ...thrice, polledAt: 70_000 }, statusAt(5), proven(5), 0);
    expect(backoffUntil(forgiven)).toBe(80_000);
  });
});

test("any pod costs at most one report every three seconds, and a Byzantine one few per hour", async () => {
  const answer = fc.constantFrom<ReportVerification | undefined>(
    undefined,
    refused,
    { kind: "nothing" },
    proven(1),
    proven(9, 9),
  );
  const claimed = fc.record({ height: fc.nat(1_000_000), epoch: fc.nat(5) });
  const hour = 3_600_000;
  const roundMs = 3_000;
  await fc.assert(
    fc.property(
      fc.iterator(answer, { minLength: Number.POSITIVE_INFINITY }),
      fc.iterator(claimed, { minLength: Number.POSITIVE_INFINITY }),
      fc.boolean(),
      (answers, claims, byzantine) => {
        let state = initialPollState;
        let count = 0;
        for (let now = 0; now < hour; now += roundMs) {
          const { height, epoch } = claims.next().value!;
          const due = dueAt(state, statusAt(height, epoch), { learning: true, awaited: true, followings: count });
          if (due === undefined || due > now) continue;
          const examined = byzantine ? refused : answers.next().value;
          state = afterReport({ ...state, polledAt: now }, statusAt(height, epoch), examined, count);
          count += 1;
        }
        expect(count).toBeLessThanOrEqual(byzantine ? 18 : hour / roundMs);
      },
    ),
    { numRuns: 30 },
  );
});

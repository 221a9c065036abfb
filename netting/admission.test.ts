import { expect, test } from "vitest";
import { runToCompletion } from "../lib/async/cooperative-scheduler.ts";
import { banks, keyNamed, nettingChain } from "../protocol/ledger/testing/netting.ts";
import { maxSegmentBytes, segmentFor, verifyShare } from "../protocol/netting/segment.ts";
import type { Segment } from "../protocol/proto/netting/v1/agent_pb.js";
import { maxBacklog, placeSegment, type Summary, signedPrefix, verifySegment } from "./admission.ts";
import { selectSegments } from "./cut-off.ts";
import { testMember } from "./testing/member.ts";

const chain = nettingChain();
const [{ chainId }, group] = [chain, chain.group()];
const view = { chainId, group, banks: banks.map((bic) => ({ key: keyNamed(bic).key })) };
const member = (signer = 0) => testMember(chainId, group, 0, keyNamed(banks[signer]!).sign);
const verify = (segment: Segment, bytes = 1) => runToCompletion(verifySegment(view, 0, segment, bytes));
const summary = verify(member().pay(1, 600, 400)) as Summary;
const now = Date.now();

test.each<[string, string, () => Segment]>([
  ["another bank's signature", "bad-signature", () => member(1).pay(1, 5)],
  ["a changed expiry", "bad-signature", () => ({ ...member().pay(1, 5), expiresAt: 9n ** 14n })],
  ["another generation", "other-generation", () => ({ ...member().pay(1, 5), generation: 9 })],
  ["no entry", "malformed", () => member().pay(1)],
  ["an amount of zero", "malformed", () => member().pay(1, 0)],
  ["an entry in no share", "malformed", () => member().pay(7, 5)],
  [
    "leaves of other amounts",
    "malformed",
    () => member().signed({ ...member().pay(1, 5), leaves: member().pay(1, 6).leaves }),
  ],
  ["a payment above its limit", "above-limit", () => member().pay(1, 1_001)],
  ["a sum above the cycle limit", "above-limit", () => member().pay(1, 1, ...Array(5).fill(1_000))],
])("a segment with %s is refused", (_, reason, build) => expect(verify(build())).toBe(reason));

test.each([
  ["a suspended debtor", 0, { suspended: true }, "inactive-member"],
  ["a suspended creditor", 1, { suspended: true }, "inactive-member"],
  ["a payment above its account's limit", 0, { accountLimit: 4 }, "above-limit"],
] as const)("a segment with %s is refused too", (_, index, controls, reason) => {
  const members = group.members.with(index, { ...group.members[index]!, ...controls });
  expect(runToCompletion(verifySegment({ ...view, group: { ...group, members } }, 0, member().pay(1, 5), 1))).toBe(
    reason,
  );
});

test("a creditor notices a credit that the agent withholds", () => {
  const seen = segmentFor(member().pay(1, 5, 6), 1);
  expect(runToCompletion(verifyShare(seen, 1))).toBeDefined();
  seen.shares[0]!.credits.pop();
  expect(runToCompletion(verifyShare(seen, 1))).toBeUndefined();
});

test("a journal grows only in order, within its prefunding and its bounds", () => {
  const next = { ...summary, from: summary.head, head: "next" };
  const place = (changes: Partial<Summary>, journal = [summary]) =>
    placeSegment(view, journal, { ...next, ...changes }, now);
  expect([place({}), place(summary)]).toEqual([1, 0]);
  expect(place({ from: summary.from })).toBe("out-of-order");
  expect(place({ ...summary, sharesLeaf: "other" })).toBe("out-of-order");
  expect(place({ total: 1_001 })).toBe("not-covered");
  expect(place({ expiresAt: now + 60_000 })).toBe("expired");
  expect(place({ entries: maxBacklog.entries - 1 })).toBe("backlog-full");
  expect(place({ bytes: maxBacklog.bytes })).toBe("backlog-full");
  expect(place({}, Array(maxBacklog.segments).fill({ ...summary, total: 0 }))).toBe("backlog-full");
  expect(verify(member().pay(1, 5), maxSegmentBytes + 1)).toBe("too-large");
});

test("a member with a day limit must sign the total that the ledger will expect, which no other member sees", () => {
  const members = group.members.with(0, { ...group.members[0]!, paidTotal: 40 });
  const limited = { ...view, group: { ...group, members } };
  const debtor = testMember(chainId, limited.group, 0, keyNamed(banks[0]!).sign);
  const check = (segment: Segment) => runToCompletion(verifySegment(limited, 0, segment, 1)) as Summary;
  const [one, two] = [debtor.pay(1, 5), debtor.pay(1, 6)];
  const journal = [check(one), check(two)];
  expect(journal.map((each) => placeSegment(limited, journal, each, now))).toEqual([0, 1]);
  expect(check({ ...two, paidTotal: 50n })).toBe("bad-signature");
  const understated = check(debtor.signed({ ...two, paidTotal: 50n }));
  for (const held of [journal, journal.slice(0, 1)])
    expect(placeSegment(limited, held, understated, now)).toBe("out-of-order");
  expect([two.paidTotal, segmentFor(two, 1).paidTotal]).toEqual([51n, 0n]);
});

test.each([{ key: "rotated" }, { expiresAt: now }])(
  "the accepted journal ends before a stale signature (%#)",
  (stale) => {
    expect(signedPrefix(view, [summary, { ...summary, ...stale }, summary], now)).toEqual([summary]);
  },
);

test("a cut-off shares the slots, and keeps cycle limits", () => {
  const journals = [Array<Summary>(9).fill(summary), [{ ...summary, debtor: 1 }], []];
  const debtors = (capacity: number) => selectSegments(group, journals, capacity).map(({ debtor }) => debtor);
  expect(debtors(7)).toEqual([0, 0, 1]);
  expect(debtors(99)).toEqual([0, 0, 0, 0, 0, 1]);
});

import { expect, test } from "vitest";
import { createTrailCrossCheck } from "./cross-check.ts";
import type { RecordWithOrigin } from "./record-reader.ts";

/** A vote as seat 0 sent it, or as seat 1 received it. */
const vote = (n: number, seat: 0 | 1, isAfterGap = false): RecordWithOrigin => ({
  origin: `chain/seat-${seat}`,
  entry: n,
  isAfterGap,
  record: {
    kind: "message",
    direction: seat === 0 ? "sent" : "received",
    time: n,
    party: seat === 0 ? "" : "seat-0",
    content: Buffer.from(`\u0012${n}`),
  },
});

test.each([100, 16_384, 16_400])("of a long trail that lacks one message, number %i, that one is found", (missing) => {
  const crossCheck = createTrailCrossCheck();
  for (let n = 0; n < 17_000; n++) {
    if (n !== missing) crossCheck.addRecord(vote(n, 0));
    crossCheck.addRecord(vote(n, 1));
  }
  expect(crossCheck.contradictions()).toEqual([{ origin: "chain/seat-0", by: "chain/seat-1", entry: missing }]);
});

test("messages reordered next to a gap are not a contradiction", () => {
  const crossCheck = createTrailCrossCheck();
  const all = Array.from({ length: 1_000 }, (_, n) => n);
  for (const n of all) if (n < 300 || n >= 340) crossCheck.addRecord(vote(n, 0, n === 340));
  for (const n of all.with(299, 300).with(300, 299)) crossCheck.addRecord(vote(n, 1));
  expect(crossCheck.contradictions()).toEqual([]);
});

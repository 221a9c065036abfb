import { expect, test } from "vitest";
import { describeAudit } from "./audit-view.ts";

const metrics = (records: number, unarchived = 0, signedUntil = 0) =>
  [
    `audit_trail_records ${records}`,
    `audit_trail_unarchived_bytes ${unarchived}`,
    ...(signedUntil > 0 ? [`audit_signed_until_timestamp_seconds ${signedUntil}`] : []),
    "audit_trail_archive_seen 1",
    "consensus_view 7",
  ].join("\n");
const nothing = { trails: [], signedUntil: null };

test("a trail's age is that of its newest records, and its last state is kept while its validator is down", () => {
  const first = describeAudit([{ seat: "a", text: metrics(10) }], nothing, 1_000);
  expect(first).toEqual({
    trails: [{ seat: "a", records: 10, signedAt: 1_000, unarchivedBytes: 0 }],
    signedUntil: null,
  });
  expect(describeAudit([{ seat: "a", text: metrics(10, 5) }], first, 2_000).trails).toEqual([
    { seat: "a", records: 10, signedAt: 1_000, unarchivedBytes: 5 },
  ]);
  expect(describeAudit([{ seat: "a", text: "" }], first, 2_000)).toEqual(first);
  expect(describeAudit([{ seat: "a", text: metrics(11) }], first, 2_000).trails[0]?.signedAt).toBe(2_000);
  expect(describeAudit([{ seat: "b", text: "" }], first, 2_000).trails).toEqual([]);
});

test("a trail that no archive has read is not shown as archived", () => {
  const text = metrics(10).replace("archive_seen 1", "archive_seen 0");
  expect(describeAudit([{ seat: "a", text }], nothing, 0).trails[0]?.unarchivedBytes).toBeNull();
});

test("the last signed day is the newest that any validator reports", () => {
  const answers = [86_400, 172_800, 0].map((until, i) => ({ seat: `${i}`, text: metrics(1, 0, until) }));
  expect(describeAudit(answers, nothing, 0).signedUntil).toBe(172_800_000);
});

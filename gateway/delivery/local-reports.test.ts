import { expect, test } from "vitest";
import { CURSORS_PER_BLOCK } from "./feed-cursor.ts";
import { placeReports } from "./local-reports.ts";

test("a block's reports neither overlap nor reach into the next block", () => {
  const state = { kind: "expired", height: 1, time: 0 } as const;
  const report = { institution: 0, idHash: "", height: 1, time: 0, count: 8_000, state };
  const reports = Array.from({ length: 1_000 }, (_, at) => ({ ...report, position: 2 ** 22 - at }));
  const placed = placeReports(reports);
  expect([placed[0]!.span, placed[999]!.span]).toEqual([8_000, 1]);
  for (const [at, { position, span }] of placed.entries())
    expect(position + span).toBeLessThanOrEqual(placed[at + 1]?.position ?? CURSORS_PER_BLOCK);
});

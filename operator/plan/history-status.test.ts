import { expect, test } from "vitest";
import { computeSizing } from "../api/capacity.ts";
import { status as statusSchema } from "../api/status.ts";
import { readSample, readSites } from "../api/testing/samples.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { cardInputOf } from "../sites/testing/cards.ts";
import { withHistoryWarning } from "./history-status.ts";

function warningsOf(spec: ValidatorSwarmSpec, windowOnChain?: number) {
  const sized = statusSchema.parse({ capacity: computeSizing(spec, windowOnChain) });
  return statusSchema.parse(withHistoryWarning(sized, { spec, before: undefined, now: 0 })).conditions;
}

test("a swarm without an archive says what it will forget, with the chain's duplicate window", () => {
  const message = expect.stringMatching(/get 410.*After 9 days.*spec\.archive/);
  expect(warningsOf(cardInputOf(readSample("trial")).spec, 9)).toMatchObject([
    { type: "HistoryKept", status: "False", reason: "NoArchive", message },
  ]);
});

test("every site of the production sample has an archive", () => {
  for (const manifest of readSites("production").sites.values())
    expect(warningsOf(cardInputOf(manifest).spec)).toEqual([]);
});

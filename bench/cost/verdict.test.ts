import { expect, test } from "vitest";
import { type Counter, type Counts, countsOf } from "./counters.ts";
import type { Sample, Samples } from "./loads.ts";
import { compareWithCeilings, compareWithRecord, confirmExcess, costsOf, type Run, recordOf } from "./verdict.ts";

const block: Partial<Counts> = { promises: 900, copies: 40, heapBytes: 600_000, signatures: 1, durableWrites: 4 };
const payment: Partial<Counts> = { promises: 4, copies: 20, heapBytes: 50_000 };

interface Change {
  readonly blocks?: number;
  readonly forPayment?: Partial<Counts>;
  readonly forBlock?: Partial<Counts>;
}

/** Five steps of every program. */
function samplesOf(payments: number, blocks: number, { forPayment, forBlock }: Change): Samples {
  const sum = (counter: Counter, base: Partial<Counts>, more?: Partial<Counts>) =>
    (base[counter] ?? 0) + (more?.[counter] ?? 0);
  const counts = countsOf((each) => payments * sum(each, payment, forPayment) + blocks * sum(each, block, forBlock));
  const steps = Array<Sample>(5).fill({ payments, blocks, counts });
  return { gateway: steps, validator: steps, archiver: steps };
}

const runOf = (change: Change = {}) => ({
  grpc: samplesOf(1_000, change.blocks ?? 4, change),
  lone: samplesOf(1, 1, change),
});

const record = recordOf(costsOf(runOf()));

const excessOf = (run: Run, against = record) =>
  compareWithRecord(costsOf(run), against)
    .filter(({ program }) => program === "gateway")
    .map(({ load, counter }) => `${load} ${counter}`);

test.each([1, 4, 40])("the same work passes in %i blocks", (blocks) => {
  expect(excessOf(runOf({ blocks }))).toEqual([]);
});

test.each<[Change, readonly string[]]>([
  [{ forPayment: { copies: 1 } }, ["grpc copies"]],
  [{ forPayment: { heapBytes: 7_000 } }, ["grpc heapBytes"]],
  [{ forPayment: { rows: 1 } }, ["grpc rows", "lone rows"]],
  [{ forBlock: { promises: 50 } }, ["lone promises"]],
  [{ forBlock: { durableWrites: 1 } }, ["lone durableWrites"]],
])("%j fails", (change, expected) => {
  expect(excessOf(runOf(change))).toEqual(expected);
});

test("empty blocks do not hide a copy", () => {
  const { grpc, lone } = runOf({ forPayment: { copies: 1 } });
  const gateway = grpc.gateway.map((step) => ({ ...step, blocks: 40 }));
  expect(excessOf({ lone, grpc: { ...grpc, gateway } })).toEqual(["grpc copies"]);
});

test("steps that were disturbed do not fail a run", () => {
  const { grpc, lone } = runOf();
  const disturbed = runOf({ forPayment: payment }).grpc.gateway.slice(1);
  expect(excessOf({ lone, grpc: { ...grpc, gateway: [...disturbed, grpc.gateway[0]!] } })).toEqual([]);
});

test("the empty blocks of a slow machine do not count against the archiver", () => {
  const { grpc, lone } = runOf();
  const archiver = samplesOf(24, 40, { forPayment: { promises: -4, copies: -20, heapBytes: -50_000 } }).archiver;
  expect(compareWithRecord(costsOf({ grpc, lone: { ...lone, archiver } }), record)).toEqual([]);
});

test.each([
  { merges: [false], failed: [] },
  { merges: [true, true, false], failed: [] },
  { merges: [true, true, true], failed: ["archiver grpc promises"] },
])("with more work for the archiver in the counts $merges, $failed fail", async ({ merges, failed }) => {
  const { grpc, lone } = runOf();
  // Without the gateway's copies, which exceed their ceiling.
  const { gateway } = runOf({ forPayment: { copies: -20 } }).grpc;
  const merging = runOf({ forPayment: { promises: 3 } }).grpc.archiver;
  const counts = merges.map((hasMerge) => ({ ...grpc, gateway, archiver: hasMerge ? merging : grpc.archiver }));
  const excess = await confirmExcess({ lone, grpc: counts.shift()! }, record, async () => counts.shift()!);
  expect(excess.map(({ program, load, counter }) => `${program} ${load} ${counter}`)).toEqual(failed);
  expect(counts).toEqual([]);
});

test("a load without a record fails", () => {
  expect(excessOf(runOf(), {})).toContain("grpc promises");
});

test("the ceilings include the blocks", () => {
  const exceeded = (blocks: number) => compareWithCeilings(runOf({ blocks })).map(({ counter }) => counter);
  expect([exceeded(4), exceeded(8)]).toEqual([["copies"], ["promises", "copies"]]);
});

test("the ceiling of the heap does not depend on the number of blocks", () => {
  const isExceeded = (change: Change) => compareWithCeilings(runOf(change)).some((one) => one.counter === "heapBytes");
  expect(isExceeded({ blocks: 40 })).toBe(false);
  expect(isExceeded({ forPayment: { heapBytes: 11_000 } })).toBe(true);
});

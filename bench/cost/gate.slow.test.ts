/** The cost gate. docs/internals/benchmarks.md says what to do when it fails. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { countLoads, describeExcess, findExcess, readRecord } from "./gate.ts";
import { countLoad, warmUp } from "./loads.ts";
import { type CountedSwarm, startCountedSwarm } from "./pods.ts";
import { compareWithRecord, costsOf, type Run } from "./verdict.ts";

let swarm: CountedSwarm;
let run: Run;

beforeAll(async () => {
  swarm = await startCountedSwarm({ gatewayPreload: import.meta.resolve("./extra-copy.ts") });
  await warmUp(swarm);
  run = await countLoads(swarm);
});
afterAll(() => swarm?.[Symbol.asyncDispose]());

test("no count of work exceeds the record, nor a gRPC document 10 promises, 2 copies or 60 kB", async () => {
  const excess = await findExcess(swarm, run);
  expect(excess.map(describeExcess), "see `npm run bench -- --figure cost --sites PROGRAM`").toEqual([]);
});

// The last test, since the fault stays.
test("one more copy of each document fails the gate", async () => {
  process.kill(swarm.gatewayPid, "SIGWINCH");
  const faulty = { lone: run.lone, grpc: await countLoad(swarm, "grpc") };
  const excess = compareWithRecord(costsOf(faulty), readRecord());
  expect(excess, "if copies were saved, record the new counts").toContainEqual(
    expect.objectContaining({ program: "gateway", load: "grpc", counter: "copies" }),
  );
});

/** Loads in lock step: a step sends its documents at once, and the next begins when all of them are complete. */

import { withHangLimit } from "../../lib/testing/cpu-speed-clock.ts";
import { eraBlocks } from "../../protocol/ledger/trees/receipt-history-tree.ts";
import { type Banks, connectBanks } from "../documents/banks.ts";
import { grpcTransport } from "../documents/grpc-transport.ts";
import { httpTransport } from "../documents/http-transport.ts";
import type { Transport } from "../documents/transport.ts";
import type { Counts, LoadName, Program } from "./counters.ts";
import type { CountedSwarm } from "./pods.ts";

interface Load {
  readonly transport: Transport;
  /** Documents in a step, and payments in a document. */
  readonly documents: number;
  readonly payments: number;
  /** Steps before the counted ones, in which connections open and its own code is optimized. */
  readonly warmup: number;
  readonly steps: number;
}

/** A step's documents are a multiple of the banks and of the shapes. */
export const loads = {
  grpc: { transport: grpcTransport, documents: 960, payments: 1, warmup: 4, steps: 5 },
  post: { transport: httpTransport(60), documents: 240, payments: 1, warmup: 3, steps: 5 },
  file: { transport: httpTransport(1), documents: 1, payments: 1_000, warmup: 2, steps: 6 },
  lone: { transport: grpcTransport, documents: 1, payments: 1, warmup: 4, steps: 24 },
} as const satisfies Record<LoadName, Load>;

/** What one process did while so many payments and blocks passed. */
export interface Sample {
  readonly payments: number;
  readonly blocks: number;
  readonly counts: Counts;
}

/** A sample of each step. The archiver has one for all of them. */
export type Samples = Readonly<Record<Program, readonly Sample[]>>;

function runStep(banks: Banks, { documents, payments }: Load): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const fail = () => reject(banks.failure.reason);
  banks.failure.throwIfAborted();
  banks.failure.addEventListener("abort", fail);
  for (let at = 0; at < documents; at++)
    banks.send(at % banks.count, () => banks.inFlight() > 0 || resolve(), payments);
  const describe = () => `${banks.inFlight()} payments lack their answer, report or delivery`;
  return withHangLimit(60_000, describe, promise).finally(() => banks.failure.removeEventListener("abort", fail));
}

/** Connects the banks and warms the swarm up, and calls `work` with a function that runs a step. */
export async function underLoad<Result>(
  swarm: CountedSwarm,
  name: LoadName,
  work: (step: () => Promise<void>) => Promise<Result>,
): Promise<Result> {
  const banks = connectBanks(swarm.banks, loads[name].transport);
  const step = () => runStep(banks, loads[name]);
  try {
    for (let count = 0; count < loads[name].warmup; count++) await step();
    return await work(step);
  } finally {
    banks.close();
  }
}

/** Further steps of `grpc` until the gateway's code is optimized. Until then, it allocates up to a sixth more. */
const optimizingSteps = 14;

/** Call it once, before the first load of a swarm. */
export const warmUp = (swarm: CountedSwarm): Promise<void> =>
  underLoad(swarm, "grpc", async (step) => {
    for (let count = 0; count < optimizingSteps; count++) await step();
  });

/** Each round of the archiver, which signs once, hashes the open era's tree twice. A slow machine has more blocks in it. */
const withoutEra = (counts: Counts, height: number): Counts => ({
  ...counts,
  hashes: Math.max(0, counts.hashes - 2 * counts.signatures * (height % eraBlocks)),
});

/** Rejects if a payment is lost or wrong. */
export function countLoad(swarm: CountedSwarm, name: LoadName): Promise<Samples> {
  const { documents, payments, steps } = loads[name];
  async function mark() {
    const height = await swarm.height();
    const [gateway, validator] = await Promise.all([swarm.take("gateway"), swarm.take("validator")]);
    return { height, gateway, validator };
  }
  const archive = () => swarm.archive(() => swarm.take("archiver"));
  return underLoad(swarm, name, async (step) => {
    await archive();
    const marks = [await mark()];
    for (let count = 0; count < steps; count++) marks.push(await step().then(mark));
    const samplesOf = (program: "gateway" | "validator") =>
      marks.slice(1).map((end, at) => ({
        payments: documents * payments,
        blocks: end.height - marks[at]!.height,
        counts: end[program],
      }));
    const blocks = marks.at(-1)!.height - marks[0]!.height;
    return {
      gateway: samplesOf("gateway"),
      validator: samplesOf("validator"),
      archiver: [
        { payments: steps * documents * payments, blocks, counts: withoutEra(await archive(), marks.at(-1)!.height) },
      ],
    };
  });
}

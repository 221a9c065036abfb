/** Helpers for tests of whole swarms. */
import { expect } from "vitest";
import { decodeBlocks, encodeBlocks } from "../../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { height } from "../../../protocol/consensus/types.ts";
import type { SimNetworkPort } from "../../simulator/ports/sim-network.ts";
import type { Network, StreamProtocol } from "../io-interfaces.ts";
import type { SubmitResult } from "../service-interfaces.ts";
import type { Swarm } from "./swarm.ts";

export const allMembers = [0, 1, 2, 3] as const;
export const allSettled =
  (swarm: Swarm, payments: number, who: readonly number[] = allMembers) =>
  () =>
    who.every((i) => swarm.settled(i) === payments);

/** Runs until all these nodes have executed the same height, and compares their state roots there. */
export async function expectSameRoots(swarm: Swarm, who: readonly number[] = allMembers): Promise<void> {
  const statuses = () => who.map((i) => swarm.status(i));
  await swarm.until(() => new Set(statuses().map(({ executedHeight }) => executedHeight)).size === 1, 10_000);
  expect(new Set(statuses().map(({ stateRoot }) => stateRoot)).size).toBe(1);
}

/** Creates nodes that change their answers to requests. */
export const tamperWithReplies =
  (answer: (index: number, protocol: StreamProtocol, truth: Uint8Array) => Uint8Array) =>
  (index: number, port: SimNetworkPort): Network => ({
    ...port,
    onRequest: (handler) =>
      port.onRequest(async (from, protocol, bytes) => answer(index, protocol, await handler(from, protocol, bytes))),
  });

/** Returns the reply to a request for blocks that a member gives which has pruned those below `lowest`. */
export function withoutBlocksBelow(lowest: number, truth: Uint8Array): Uint8Array {
  const reply = unwrap(decodeBlocks(truth));
  if ((reply.blocks[0]?.header.height ?? 0) >= lowest) return truth;
  return encodeBlocks({ ...reply, blocks: [], outcomes: [], finalization: undefined, lowestHeight: height(lowest) });
}

/** Creates nodes that refuse some requests. */
export const refuseRequests =
  (refuses: (index: number, protocol: StreamProtocol) => boolean) =>
  (index: number, port: Network): Network => ({
    ...port,
    onRequest: (handler) =>
      port.onRequest((from, protocol, bytes) =>
        refuses(index, protocol) ? Promise.reject(new Error("busy")) : handler(from, protocol, bytes),
      ),
  });

/** Runs virtual time until the promise settles, and returns its result. Throws after the limit. */
export async function awaitResult<Answer>(swarm: Swarm, pending: Promise<Answer>, limitMs = 20_000): Promise<Answer> {
  let isAnswered = false;
  const answer = pending.finally(() => {
    isAnswered = true;
  });
  answer.catch(() => {});
  await swarm.until(() => isAnswered, limitMs);
  return answer;
}

export async function submitAndAwait(swarm: Swarm, index: number, id: string): Promise<SubmitResult | undefined> {
  const sent = swarm.submit(index, swarm.message({ id }));
  await swarm.until(() => sent.result !== undefined, 20_000);
  return sent.result;
}

/** Submits a message and runs until the node has accepted it. */
export async function submitUntilAccepted(
  swarm: Swarm,
  index: number,
  id: string,
  payments = 10,
  amount = 1,
): Promise<void> {
  const sent = swarm.submit(index, swarm.message({ id, payments, amount }));
  await swarm.until(() => sent.result !== undefined, 10_000);
  expect(sent.result).toMatchObject({ kind: "accepted" });
}

/** Submits a message and runs until the node has executed all that it accepted, and those blocks are settled. */
export async function submitUntilSettled(swarm: Swarm, index: number, id: string, payments = 10): Promise<void> {
  const status = () => swarm.status(index);
  const before = swarm.settled(index);
  await submitUntilAccepted(swarm, index, id, payments);
  await swarm.until(() => status().queuedPayments === 0, 20_000);
  const { executedHeight } = status();
  await swarm.until(() => status().settledHeight >= executedHeight, 20_000);
  expect(swarm.settled(index)).toBeGreaterThanOrEqual(before + payments);
}

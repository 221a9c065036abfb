/**
 * Fences a bank's ordinary customer transfers (docs/decisions/netting.md). Each carries the token of the writer
 * that reserved its references, and only the newest writer's token stays valid.
 */
import { maxFencingToken } from "../codec/payment-message.ts";
import type { NettingGroup, NettingMember } from "./group.ts";

type Writer = NonNullable<NettingMember["writer"]>;
export type Fence = Writer["fence"];

/** Lets payments in flight settle, and every gateway learn of a first writer, ms. */
export const fenceGraceMs = 15_000;

/** 0 stands for no writer. */
export const tokenOf = (fence: Fence | undefined): number => (fence ? 1 + (fence.term % maxFencingToken) : 0);

/** Returns each bank's newest writer in any group, by BIC. */
export function newestWriters(groups: readonly NettingGroup[] = []): ReadonlyMap<string, Writer> {
  const newest = new Map<string, Writer>();
  for (const { members } of groups)
    for (const { bic, writer } of members)
      if (writer && writer.fence.term > (newest.get(bic)?.fence.term ?? -1)) newest.set(bic, writer);
  return newest;
}

/** Returns the fence of the writer that registers in this block. It has the same one in all groups. */
export function nextFence(newest: Writer | undefined, id: string, block: { height: number; time: number }): Fence {
  if (newest?.id === id) return newest.fence;
  // A bank that has left all groups and returns must not count from the same number again.
  const term = newest ? newest.fence.term + 1 : block.height;
  return { term, previousToken: tokenOf(newest?.fence), closesAt: block.time + fenceGraceMs };
}

/** Returns whether a block of this time, ms, rejects the bank's customer transfers with this token. */
export const isFenced = (fence: Fence | undefined, token: number, time: number): boolean =>
  fence !== undefined && token !== tokenOf(fence) && (token !== fence.previousToken || time >= fence.closesAt);

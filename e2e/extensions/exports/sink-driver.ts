/** Drives a sink step by step from a signed chain. */
import { advance, type Cursor, planRestore } from "../../../exporter/cursor.ts";
import type { Commit, Sink } from "../../../exporter/sink.ts";
import { exportedChain, responseOf } from "../../../exporter/testing/ranges.ts";
import { message } from "../../../protocol/ledger/testing/chain.ts";
import type { SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";

let lastId = 0;

/** Executes one block in which `count` payments of one minor unit settle. */
export function pay(chain: SignedChain, count: number): void {
  const messages = [];
  for (let left = count; left > 0; left -= 1_000) {
    const payments = Array.from({ length: Math.min(left, 1_000) }, () => ({ id: ++lastId, amount: 1 }));
    messages.push(message(chain, `message-${lastId}`, payments));
  }
  chain.execute(messages);
}

export const balancesOf = (chain: SignedChain): bigint[] => {
  const { columns, count } = chain.ledger().accounts;
  return [...columns.balance.subarray(0, count)].map(BigInt);
};

/** Returns the commit of all blocks after the cursor. */
export function nextCommit(before: Cursor | undefined, signed: SignedChain): Commit {
  const [response, chain] = [responseOf(signed, (before?.height ?? 0) + 1), exportedChain(signed)];
  const step = advance(before, response, chain);
  if (step.kind === "refused") throw new Error(step.reason);
  return { before, after: step.after, bookings: step.bookings, response, chain };
}

export async function reopen(sink: Sink): Promise<Cursor | undefined> {
  await sink.close();
  return sink.open();
}

/** Opens the sink, changes to the chain if that was restored, and commits the blocks that are missing. */
export async function catchUp(sink: Sink, signed: SignedChain): Promise<Cursor> {
  let cursor = await reopen(sink);
  if (cursor && cursor.chainId !== signed.chainId) {
    const plan = planRestore(cursor, exportedChain(signed));
    if (plan.kind === "refused") throw new Error(plan.reason);
    cursor = await sink.reverse(plan, exportedChain(signed));
  }
  if (cursor?.height === signed.ledger().executed.height) return cursor;
  const commit = nextCommit(cursor, signed);
  await sink.commit(commit);
  return commit.after;
}

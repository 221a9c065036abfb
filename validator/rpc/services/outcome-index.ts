/** Sorts a block's outcomes by bank, once for all streams. Each then costs only as much as its own banks' payments. */

import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { multipleInstitutions } from "../../../protocol/codec/payment-message.ts";
import { entryOutcomeLength, isUndecided, outcomeOffset } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { consumesNoId } from "../../../protocol/ledger/state/receipt-codes.ts";

/** Outcomes are numbered in the block's order. A decided message has one, and so has each decided entry of a bundle. */
export interface OutcomeIndex {
  /** By outcome: the position of its message in the block, and that of its entry in the message. */
  readonly messageAt: Uint32Array;
  readonly entryAt: Uint32Array;
  /** The outcomes that each institution has sent, is credited by or is asked about. */
  readonly byBank: ReadonlyMap<number, readonly number[]>;
}

export function indexOutcomes(messages: readonly MessageOutcome[]): OutcomeIndex {
  const most = messages.reduce((sum, { entries, codes }) => sum + (entries ? codes.length : 1), 0);
  const messageAt = new Uint32Array(most);
  const entryAt = new Uint32Array(most);
  const byBank = new Map<number, number[]>();
  let count = 0;
  function addTo(bank: number): void {
    if (bank !== multipleInstitutions) byBank.getOrInsertComputed(bank, noneYet).push(count);
  }
  for (const [position, message] of messages.entries()) {
    const { entries, codes, institution, creditors, asked = [] } = message;
    if (entries) {
      const view = viewOf(entries);
      for (let entry = 0; entry < codes.length; entry++) {
        if (consumesNoId(codes[entry]!)) continue;
        addTo(view.getUint32(entryOutcomeLength * entry, true));
        addTo(view.getUint32(entryOutcomeLength * entry + outcomeOffset.credited, true));
        entryAt[count] = entry;
        messageAt[count++] = position;
      }
    } else if (!isUndecided(message)) {
      for (const bank of [institution, ...creditors, ...asked]) addTo(bank);
      messageAt[count++] = position;
    }
  }
  return { messageAt: messageAt.subarray(0, count), entryAt, byBank };
}

const noneYet = (): number[] => [];

/** Returns the outcomes of these banks, ascending; undefined if those are all. */
export function selectOutcomes(
  { messageAt, byBank }: OutcomeIndex,
  banks: ReadonlySet<number>,
): Uint32Array | undefined {
  const lists = [...banks].map((bank) => byBank.get(bank)).filter((list) => list !== undefined);
  // A bit for each outcome puts them in order and drops repeats, at a fraction of the cost of sorting them.
  const bits = new Int32Array(Math.ceil(messageAt.length / 32));
  for (const list of lists) for (const outcome of list) bits[outcome >> 5]! |= 1 << outcome;
  const chosen = new Uint32Array(
    Math.min(
      messageAt.length,
      lists.reduce((sum, { length }) => sum + length, 0),
    ),
  );
  let count = 0;
  for (let word = 0; word < bits.length; word++)
    for (let rest = bits[word]!; rest !== 0; rest &= rest - 1)
      chosen[count++] = 32 * word + 31 - Math.clz32(rest & -rest);
  return count === messageAt.length ? undefined : chosen.subarray(0, count);
}

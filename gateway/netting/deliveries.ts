/** Fetches what settled cycles paid to the bank. A cycle that the agent withholds delays no other. */

import { Code, ConnectError } from "@connectrpc/connect";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { uetrIn } from "../../protocol/netting/content.ts";
import type { SettledCycle } from "../../protocol/netting/group.ts";
import type { Segment } from "../../protocol/proto/netting/v1/agent_pb.js";
import { cutEntries, deliveredBytes, entryRoomOf } from "../delivery/entry-size.ts";
import { idUnder } from "../iso20022/bank-profiles.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { deriveUetr } from "../iso20022/uetr.ts";
import { type CheckedCycle, checkCycle, fingerprintOf } from "./cycle-check.ts";
import type { Statement } from "./database.ts";
import type { Journal } from "./journal.ts";
import { openCredits } from "./payloads.ts";
import { advanceFeed } from "./tables.ts";
import { MISSING_KEY } from "./volume-keys.ts";

const RETRY_MS = 5_000;
/** The newest cycles go first, or they would wait for a failed attempt at each one that the agent has lost. */
const URGENT_CYCLES = 3;
/** The rest of the store is for the claims of ordinary payments. The agent keeps what is not delivered. */
const MAX_USAGE = 0.85;

interface Sources {
  readonly seeds: readonly Uint8Array[];
  /** True while an earlier seed is missing. Credits that no seed opens then wait for it. */
  readonly awaitsKey?: boolean;
  readonly segmentsOf: (cycle: number) => AsyncIterable<Segment>;
  /** Returns, once, the result of checking this cycle before it was co-signed. */
  readonly takeChecked: (cycle: SettledCycle) => CheckedCycle | undefined;
  /** Returns whether the bank does without this cycle, of which the agent has no valid copy. */
  readonly waive: (cycle: SettledCycle) => boolean;
}

async function nextDue({ name, cycle, owner: { tables, now } }: Journal) {
  const first = (condition: string, ...values: number[]) =>
    tables.one<{ json: string; paid: number; delivered: number }>(
      `SELECT json, paid, delivered FROM cycles WHERE journal = ? AND ${condition} LIMIT 1`,
      name,
      ...values,
    );
  const urgent = await first("cycle > ? AND +due <= ? ORDER BY +due, cycle", cycle - URGENT_CYCLES, now());
  return urgent ?? first("due <= ? ORDER BY due, cycle", now());
}

function explainMissing(error: unknown): string {
  if (ConnectError.from(error).code !== Code.NotFound) throw error;
  return "it has none";
}

/** Delivers the cycle that is due first. Returns false if none is. Rejects if it must be tried again. */
export async function deliverNextCycle(
  journal: Journal,
  { segmentsOf, takeChecked, waive, ...keys }: Sources,
): Promise<boolean> {
  const { name, member, owner } = journal;
  const { tables, now } = owner;
  const next = await nextDue(journal);
  if (!next) return false;
  const cycle: SettledCycle = JSON.parse(next.json);
  const set = (column: string, value: Statement[1]): Statement => [
    `UPDATE cycles SET ${column} = ? WHERE journal = ? AND cycle = ?`,
    value,
    name,
    cycle.cycle,
  ];
  // The agent may learn of a settlement a moment after the bank.
  await tables.database.run(set("due", now() + Math.min(RETRY_MS, Math.abs(now() - cycle.time) / 2)));
  const checked =
    takeChecked(cycle) ??
    (await checkCycle(cycle, segmentsOf(cycle.cycle), { member, paid: next.paid }).catch(explainMissing));
  if (typeof checked === "string" && waive(cycle)) {
    await tables.database.run(set("due", null));
    return true;
  }
  if (typeof checked === "string") throw new Error(`the agent's copy of cycle ${cycle.cycle} is wrong: ${checked}`);
  // Progress counts leaves, which the root fixes. The agent could move the borders of segments.
  let position = 0;
  let slot = 0;
  let left = checked.fingerprints.size;
  for await (const segment of left > 0 ? segmentsOf(cycle.cycle) : []) {
    const expected = checked.fingerprints.get(position++);
    const first = slot;
    slot += segment.leaves.length / 32;
    if (!checked.leaves.subarray(32 * first, 32 * slot).equals(segment.leaves)) break;
    if (expected === undefined) continue;
    if (expected !== fingerprintOf(segment)) break;
    if ((await tables.usage()) > MAX_USAGE) throw new Error("the netting store is too full for deliveries");
    const changes = await deliveryOf(journal, cycle, segment, keys, next.delivered - first);
    if (changes.length > 0) await tables.database.runAll([...changes, set("delivered", slot)]);
    if (--left === 0) break;
  }
  if (left > 0) throw new Error(`the agent's copy of cycle ${cycle.cycle} has changed`);
  await tables.database.run(
    set("due", null),
    set("leaves", checked.leaves),
    set("shares", JSON.stringify(checked.shares)),
  );
  return true;
}

/** `sender`: BIC. `leaf`: of the first of `count` payments. A rebuilt writer delivers under the same id. */
export const deliveryIdOf = (sender: string, time: number, leaf: string, count: number): string =>
  deriveMessageId("D", `netted/${sender}/${time}/${leaf}/${count}`);

/** Records the credits of a verified segment from the index `first` on, with their feed entries. */
async function deliveryOf(
  { name: journal, member: creditor, owner }: Journal,
  { cycle, height, time, positions, currency }: SettledCycle,
  { debtor, from, leaves, shares }: Segment,
  { seeds, awaitsKey }: Pick<Sources, "seeds" | "awaitsKey">,
  first: number,
): Promise<readonly Statement[]> {
  const share = shares.find((each) => each.creditor === creditor)!;
  const items = await openCredits(seeds, share);
  if (awaitsKey && items.some(({ salt }) => salt === "")) throw new Error(MISSING_KEY);
  const sender = positions[debtor]!.bic;
  const common = { journal, state: "received", debtor, creditor, cycle, height, time } as const;
  const credits = share.credits.flatMap(({ index, amount, commitment }, at) => {
    if (index < first) return [];
    const before = toHex(index === 0 ? from : leaves.subarray(32 * index - 32, 32 * index));
    const uetr = uetrIn(items[at]!.content) ?? deriveUetr(sender, `${journal}/${before}`, undefined);
    const row = { ...common, uetr, before, amount: Number(amount), commitment: toHex(commitment), ...items[at]! };
    return [{ row, fields: readPrivateFields(Buffer.from(row.content)) }];
  });
  if (credits.length === 0) return [];
  const entry = `INSERT INTO feed (sender, height, time, ids)
    SELECT ?, ?, ?, json_group_array(id) FROM (SELECT id FROM payments ORDER BY id DESC LIMIT ?)`;
  const sizes = credits.map(({ fields }) => deliveredBytes(fields));
  const entries = cutEntries(sizes, entryRoomOf(owner)).flatMap(([start, end]): Statement[] => {
    const { before, commitment } = credits[start]!.row;
    const deliveryId = idUnder(owner.profile, deliveryIdOf(sender, time, before + commitment, end - start), time);
    const rows = credits.slice(start, end).map(({ row, fields }) => {
      const { messageId, instructionId, endToEndId, transactionId } = fields ?? {};
      const references = { uetr: row.uetr, messageId, deliveryId, instructionId, endToEndId, transactionId };
      const refs = JSON.stringify({ ...references, currency: currencyOf(currency)?.numeric });
      return owner.tables.savePayment({ ...row, refs });
    });
    return [...rows, [entry, sender, height, owner.now(), rows.length]];
  });
  return [...advanceFeed(owner.feedStart(height)), ...entries];
}

/** Decides which route may use a payment's ids, and which payments enter a journal. */

import { randomBytes } from "node:crypto";
import { currencyByNumber, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { commitmentOf } from "../../protocol/netting/content.ts";
import { maxCycleEntries } from "../../protocol/netting/journal.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import type { Intended } from "../iso20022/private-fields.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import { OVERRIDING_REASONS } from "../outcomes/idempotency.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { refusalOf } from "./controls.ts";
import type { Statement } from "./database.ts";
import type { Journal } from "./journal.ts";
import {
  CLAIM_RETENTION_MS,
  LISTED,
  type NewPayment,
  type StoredPayment,
  saveFile,
  toNettedPayment,
  type WriterTables,
} from "./tables.ts";
import {
  type Claim,
  type FileOffer,
  type IdVerdict,
  type NettedPayments,
  type Offer,
  WriterUnavailable,
} from "./writer-api.ts";

/** The rest of the store is for deliveries, outcomes and claims. */
const MAX_USAGE = 0.6;

export const DUPLICATE_REASONS = {
  settled: OVERRIDING_REASONS.settled,
  pending: { code: "DUPL", message: "it repeated a payment that was pending" },
} as const;

const listIds = (all: readonly PaymentIds[], ...more: readonly string[]) =>
  JSON.stringify(all.flatMap(({ uetr, reference }) => [uetr, reference].filter(Boolean)).concat(more));

/** The name under which a message id is claimed, in the table that holds payments' ids too. No UUID has this form. */
const claimOf = (messageId: string) => `id ${messageId}`;

const HOLDS_ID = "(uetr = value OR reference = value) AND +state IN ('open', 'settled')";
const selectUsed = (ids: string): Statement => [
  `SELECT value, state FROM json_each(?) CROSS JOIN payments ON ${HOLDS_ID}`,
  ids,
];
type UsedId = { readonly value: string; readonly state: string };
const byId = (rows: readonly UsedId[]) =>
  new Map<string | undefined, string>(rows.map((row) => [row.value, row.state]));

function verdictOf(used: ReturnType<typeof byId>, { uetr, reference }: PaymentIds): IdVerdict {
  const states = [used.get(uetr), used.get(reference)];
  return states.includes("settled") ? "settled" : states.includes("open") ? "pending" : "not-settled";
}

/** See `WriterApi.checkIds`. */
export async function checkIds(tables: WriterTables, ids: readonly PaymentIds[], claim?: Omit<Claim, "token">) {
  const listed = claim ? listIds(ids, claimOf(claim.messageId)) : listIds(ids);
  const sql = `INSERT INTO claims SELECT value, ? FROM json_each(?) WHERE NOT EXISTS (SELECT 1 FROM payments WHERE ${HOLDS_ID})
    AND NOT EXISTS (SELECT 1 FROM files WHERE file = ?) ON CONFLICT DO UPDATE SET time = max(time, excluded.time)`;
  const claims: Statement[] = claim ? [[sql, claim.until, listed, claim.messageId]] : [];
  // The lock only orders the transaction, so concurrent claims share a commit.
  const { results } = await tables.exclusive(async () => ({
    results: Promise.all([
      tables.database.run<UsedId>(...claims, selectUsed(listed)),
      claim ? tables.files([claim.messageId]) : [],
    ]),
  }));
  const [rows, files] = await results;
  if (files.length > 0) throw new WriterUnavailable("a netted file has just taken this message id");
  const used = byId(rows);
  return ids.map((each) => verdictOf(used, each));
}

export const rowsOfFile = (tables: WriterTables, messageId: string) =>
  tables.all<StoredPayment>(
    "SELECT at, state, refs, height, time, journal, cycle FROM payments WHERE file = ? ORDER BY at",
    messageId,
  );

/**
 * See `WriterApi.accept`. A file that was rebuilt in part gets its missing payments. `leftToday`: of the day limit, by
 * the ledger.
 */
export function admitFile(
  journal: Journal,
  offer: Omit<FileOffer, "token">,
  leftToday: number,
): Promise<NettedPayments | "other-file"> {
  const { tables, now } = journal.owner;
  const ids = listIds(
    offer.offers.flatMap(({ references, order }) => (order ? references : [])),
    claimOf(offer.file.messageId),
  );
  return tables.exclusive(async () => {
    const [[file = offer.file], stored, used, claim, usage] = await Promise.all([
      tables.files([offer.file.messageId]),
      rowsOfFile(tables, offer.file.messageId),
      tables.all<UsedId>(...selectUsed(listIds(offer.offers.map(({ references }) => references)))),
      tables.one<{ time: number }>(
        `SELECT time FROM claims WHERE id IN ${LISTED} AND +time > ? LIMIT 1`,
        ids,
        offer.checkedAt,
      ),
      tables.usage(),
    ]);
    if (file.content !== offer.file.content) return "other-file";
    if (now() - offer.checkedAt > CLAIM_RETENTION_MS) throw new WriterUnavailable("the request took too long");
    if (claim)
      throw new WriterUnavailable(
        `an ordinary message with this id or one of these references may settle until ${new Date(claim.time).toISOString()}`,
      );
    if (usage > MAX_USAGE) throw new WriterUnavailable("the netting store is full");
    if (journal.open.count + file.total > maxCycleEntries)
      throw new WriterUnavailable("too many netted payments wait for a cycle");
    // A cycle may just have settled the payments in segments. A rejection is final, and must not count them twice.
    const sent = journal.segments.reduce((sum, { paid }) => sum + paid, 0);
    const leftAtLeast = leftToday - journal.open.amount;
    const rows = await runCooperatively(
      decideRows(journal, offer, new Set(stored.map(({ at }) => at)), byId(used), leftAtLeast + sent),
    );
    const opened = rows.filter(({ state }) => state === "open");
    if (opened.reduce((sum, { amount = 0 }) => sum + amount, 0) > Math.max(0, leftAtLeast))
      throw new WriterUnavailable("your open payments may use up your day limit: try again after their cycle");
    if (!offer.isDryRun) {
      await tables.database.runAll([saveFile(file), ...rows.map(tables.savePayment)]);
      for (const { amount = 0, time } of opened) {
        journal.open.count += 1;
        journal.open.amount += amount;
        journal.open.since ??= time;
      }
    }
    return { file, payments: [...stored, ...rows].sort((a, b) => a.at! - b.at!).map(toNettedPayment) };
  });
}

function intendedBy({ amount, creditor }: NonNullable<Offer["order"]>, currency: number): Intended {
  const { code, digits } = currencyByNumber(currency)!;
  return { amount: formatMinorUnits(BigInt(amount), digits), currency: code, receivers: [creditor] };
}

function* decideRows(
  journal: Journal,
  { file, offers }: Pick<FileOffer, "file" | "offers">,
  stored: ReadonlySet<number | null>,
  used: ReturnType<typeof byId>,
  leftToday: number,
): Generator<void, readonly NewPayment[]> {
  const rows: NewPayment[] = [];
  const salts = randomBytes(16 * offers.length);
  const left = { prefunding: journal.balance - journal.open.amount, today: leftToday };
  for (const [at, { references, order }] of offers.entries()) {
    yield;
    if (stored.has(at)) continue;
    const { uetr = null, reference = null } = references;
    const row = { journal: journal.name, file: file.messageId, at, uetr, reference, height: 0, time: file.received };
    const verdict = verdictOf(used, references);
    const duplicate = verdict === "not-settled" ? undefined : DUPLICATE_REASONS[verdict];
    // A bank that reads "late" pays again by another route, so a copy is refused as that before anything else.
    const refused = duplicate ?? (order ? checkOffer(journal, { references, order }, left) : references.refused);
    if (refused || !order) {
      const intended = order ? intendedBy(order, references.currency!) : references.intended;
      rows.push({ ...row, state: "refused", refs: JSON.stringify({ ...references, refused, intended }) });
      continue;
    }
    const { amount, content } = order;
    const salt = salts.toString("hex", 16 * at, 16 * at + 16);
    const creditor = journal.group.members.findIndex(({ bic }) => bic === order.creditor);
    const entry = { debtor: journal.member, creditor, amount, commitment: commitmentOf(salt, content) };
    rows.push({ ...row, ...entry, state: "open", refs: JSON.stringify(references), salt, content });
    left.prefunding -= amount;
    left.today -= amount;
    for (const id of [uetr, reference]) if (id) used.set(id, "open");
  }
  return rows;
}

function checkOffer(
  { group, member }: Journal,
  { references, order }: Required<Offer>,
  left: { readonly prefunding: number; readonly today: number },
): StatusReason | undefined {
  const debtor = group.members[member]!;
  const creditor = group.members.find(({ bic }) => bic === order.creditor);
  if (references.currency !== currencyOf(group.currency)?.numeric)
    return { code: "AM03", message: `the netting group's currency is ${group.currency}` };
  const uncovered = { code: "AM04", message: "your prefunding does not cover the amount" };
  return (
    refusalOf(debtor, creditor, order.amount, left.today) ?? (order.amount > left.prefunding ? uncovered : undefined)
  );
}

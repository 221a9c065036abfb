/** Checks payments by their ids, in whichever message or bundle a bank sends them again. */
import { consumesMessageId, receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { type History, settledBlocks, shortHash, type Violation } from "../run-history-types.ts";

/**
 * No id is paid twice. A payment that has settled is afterwards reported only as a duplicate or as no longer known, and
 * no other payment as a duplicate. Simulated banks keep the settlement date when they resend.
 */
export function checkPaidOnce({ facts, submitted }: History): readonly Violation[] {
  const paid = new Set<string>();
  const violations: Violation[] = [];
  const idsOf = (hash: string, index: number) => submitted.get(hash)?.payments[index]?.ids ?? [];
  for (const { height, messages, resolutions = [], at } of settledBlocks(facts)) {
    const receipts = messages.flatMap(({ hash, codes }) => codes.map((code, index) => ({ hash, index, code })));
    const settled = resolutions.filter(({ code }) => code === 0);
    // Resolutions are listed last, but may have moved their money before any message.
    const paidHere = new Set(settled.flatMap(({ hash, index }) => idsOf(hash, index)));
    for (const { hash, index, code } of [...receipts, ...settled]) {
      const [ids, name] = [idsOf(hash, index), receiptOf(code)?.name];
      const wasPaid = ids.some((id) => paid.has(id) || (name === "duplicate-payment" && paidHere.has(id)));
      if (name === "settled") for (const id of ids) paid.add(id);
      if (ids.length === 0 || name === "forgotten-date" || wasPaid === (name === "duplicate-payment")) continue;
      const detail = `payment ${index} of ${shortHash(hash)} was ${wasPaid ? "" : "not "}paid before, and is ${name} in block ${height}`;
      violations.push({ rule: name === "settled" ? "paid once" : "true answer", detail, at });
    }
  }
  return violations;
}

/** Of the records that claim one number of a follow-up, one is judged, whatever becomes of it. */
export function checkNumberedOnce({ facts, submitted }: History): readonly Violation[] {
  const used = new Set<string>();
  return settledBlocks(facts).flatMap(({ messages, height, at }) =>
    messages.flatMap(({ hash, codes: [code = 0] }) => {
      const number = submitted.get(hash)?.payments[0]?.number;
      // A number is forgotten with its date.
      if (number === undefined || !consumesMessageId(code) || receiptOf(code)?.name === "forgotten-date") return [];
      const isRepeated = used.has(number);
      used.add(number);
      return isRepeated
        ? { rule: "paid once", detail: `${shortHash(hash)} uses a number again in block ${height}`, at }
        : [];
    }),
  );
}

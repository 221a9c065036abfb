/** Payments of a settled block as the chain has them: accounts and amounts, no names. */

import { formatMinorUnits } from "../../../gateway/iso20022/money.ts";
import { type PrivateFields, readPrivateFields, refusalIn } from "../../../gateway/iso20022/private-fields.ts";
import { shownIdsOf } from "../../../gateway/iso20022/shown-ids.ts";
import { followUpCodeOf, originalIdOf } from "../../../protocol/codec/follow-up.ts";
import { entryToMessage } from "../../../protocol/codec/payment-bundle.ts";
import { checkMessage, entryLength, type PaymentRecord, readRecord } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload } from "../../../protocol/codec/private-payload.ts";
import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import {
  isOfPacket,
  isPending,
  isReceived,
  receiptCode,
  receiptOf,
} from "../../../protocol/ledger/state/receipt-codes.ts";
import type { GetDirectoryResponse, SettledBlock } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { hex } from "../../live/seat-status.ts";
import type { ValidatorLink } from "../../live/validator-status-stream.ts";
import type { ConsolePayment, ConsoleStep } from "../data-source.ts";

/** Messages shown per block, and payments per message or among its resolutions; longer lists are unreadable. */
const limits = { messages: 4, payments: 12 };
const rpcTimeoutMs = 10_000;
/** Blocks whose payments are read at once; further ones are skipped. */
const maxConcurrentReads = 8;
let activeReads = 0;

/** Decisions and notices are no payments, and get no row. */
const typeNames: Readonly<Record<string, string>> = {
  "customer-transfer": "transfer",
  "institution-transfer": "interbank",
  "liquidity-transfer": "liquidity",
  return: "return",
};

/** Returns the id of a `ConsolePayment`, from its origin. */
export const attemptId = ({ height, message, index }: { height: bigint; message: Uint8Array; index: number }): string =>
  `${height}-${hex(message)}-${index}`;

/** What a block says about one record. */
export interface SeenRecord {
  /** Absent for a notice. */
  readonly payment: ConsolePayment | undefined;
  /** Names the record for those that follow it up. */
  readonly key: string;
  /** For a follow-up that has reached the other bank: its step, by each key that its original may have. */
  readonly steps: ReadonlyMap<string, ConsoleStep>;
}

/** Returns the first payments of the block's first messages, then those of its first resolutions. */
export async function readPayments(block: SettledBlock, link: ValidatorLink): Promise<readonly SeenRecord[]> {
  if (activeReads >= maxConcurrentReads || block.messages.length + block.resolutions.length === 0) return [];
  activeReads++;
  try {
    const directory = await link.settlement.getDirectory({}, { timeoutMs: rpcTimeoutMs });
    const messages = block.messages.filter(
      ({ reasons: [code = 0] }) => code !== receiptCode("applied") && !isOfPacket(code),
    );
    const read = await Promise.all(
      messages.slice(0, limits.messages).map(async ({ institution, message, reasons }) => {
        const { signed, contents } = await link.settlement.getPrivate(
          { messages: [message] },
          { timeoutMs: rpcTimeoutMs },
        );
        return recordsOf(signed[0] ?? new Uint8Array()).map((record, index) => {
          const id = attemptId({ height: block.height, message, index });
          const code = reasons[index] ?? 0;
          const refused = record.refused ? readRefused(contents[0], index) : undefined;
          const step = describeStep(block, code, code === receiptCode("refused") ? refusalIn(refused)?.code : "");
          const payment = describePayment(
            id,
            record,
            [step],
            directory,
            record.refused ? { institution, fields: refused } : undefined,
          );
          return { payment, key: keyOf(record.uetr, record), steps: stepsOfFollowUp(record, code, step) };
        });
      }),
    );
    const resolved = block.resolutions.slice(0, limits.payments).flatMap(({ payment, code, reasonCode }) => {
      if (!payment) return [];
      const timeline = [describeStep(payment, payment.reason), describeStep(block, code, reasonCode)];
      const record = readRecord(payment.record, 0);
      const described = describePayment(attemptId(payment), record, timeline, directory);
      return {
        payment: described,
        key: keyOf(record.uetr, record),
        steps: stepsOfFollowUp(record, code, timeline[1]!),
      };
    });
    return [...read.flat(), ...resolved];
  } finally {
    activeReads--;
  }
}

function recordsOf(signed: Uint8Array): readonly PaymentRecord[] {
  const checked = signed.length === entryLength ? undefined : checkMessage(signed);
  if (checked?.kind === "refused") return [];
  const { header, records } = checked?.value ?? entryToMessage(signed);
  return Array.from({ length: Math.min(header.count, limits.payments) }, (_, i) => readRecord(records, i));
}

/** A refused record has its reason and amount only in its private item, which not every certificate may read. */
function readRefused(content: Uint8Array | undefined, index: number): PrivateFields | undefined {
  const items = content?.length ? decodePrivatePayload(content) : undefined;
  const item = items?.kind === "ok" ? items.value[index] : undefined;
  return item && readPrivateFields(item.content);
}

const keyOf = (id: Uint8Array, { debtor, creditor }: Pick<PaymentRecord, "debtor" | "creditor">): string =>
  `${hex(id)}/${debtor}/${creditor}`;

/** A recall goes the way of its payment. Returns and answers come back. */
function stepsOfFollowUp(record: PaymentRecord, code: number, step: ConsoleStep): SeenRecord["steps"] {
  const original = originalIdOf(record);
  if (original === undefined || !isReceived(code)) return new Map();
  const given = followUpCodeOf(record) ?? "";
  const named = (text: string): ConsoleStep => ({ ...step, state: "later", text: text.trim() });
  const back = keyOf(original, { debtor: record.creditor, creditor: record.debtor });
  if (record.type === "return") {
    const { amount, currency } = moneyOf(record);
    return new Map([[back, named(`return of ${amount} ${currency} ${given}`)]]);
  }
  const answer = named(given === "ACCC" ? "credited" : `answer ${given}`);
  return new Map([
    [back, answer],
    [keyOf(original, record), named(`recall ${given}`)],
  ]);
}

function moneyOf({ amount, currency }: PaymentRecord) {
  const known = currencyByNumber(currency);
  return { amount: formatMinorUnits(BigInt(amount), known?.digits ?? 0), currency: known?.code ?? String(currency) };
}

/** `code` is a receipt's, and `bankReason` the ISO code of the bank that refused or cancelled the payment. */
export function describeStep(block: Pick<SettledBlock, "height" | "time">, code: number, bankReason = ""): ConsoleStep {
  const { name = `code ${code}`, reason = "" } = receiptOf(code) ?? {};
  return {
    state: code === 0 ? "settled" : isPending(code) ? "pending" : "rejected",
    // Only the gateway that has refused a payment knows why.
    text: `${bankReason || (name === "refused" ? "" : reason)} ${name.replaceAll("-", " ")}`.trim(),
    height: Number(block.height),
    time: Number(block.time),
  };
}

function describePayment(
  id: string,
  record: PaymentRecord,
  timeline: readonly ConsoleStep[],
  directory: GetDirectoryResponse,
  refused?: { readonly institution: number; readonly fields: PrivateFields | undefined },
): ConsolePayment | undefined {
  const type = record.instant && !record.type ? "instant" : typeNames[record.type ?? "customer-transfer"];
  if (type === undefined || refused?.fields?.closed) return undefined;
  const bicOf = (institution?: number) => directory.institutions.find(({ index }) => index === institution)?.bic ?? "–";
  const ownerOf = (account: number) => bicOf(directory.accounts.find(({ index }) => index === account)?.institution);
  const common = { id, ...shownIdsOf(record, refused?.fields), type, timeline };
  if (!refused) return { ...common, from: ownerOf(record.debtor), to: ownerOf(record.creditor), ...moneyOf(record) };
  const { amount = "", currency = "", receivers = [] } = refused.fields?.intended ?? {};
  const from = bicOf(refused.institution);
  const to = record.type === "liquidity-transfer" ? from : (receivers[0] ?? "–");
  return { ...common, from, to, amount: /^\d+(\.\d+)?$/.test(amount) ? amount : "", currency };
}

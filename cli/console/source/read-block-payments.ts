/** Payments of a settled block as the chain has them: accounts and amounts, no names. */

import { formatMinorUnits } from "../../../gateway/iso20022/money.ts";
import { uuidFromBytes } from "../../../gateway/iso20022/uetr.ts";
import { entryToMessage } from "../../../protocol/codec/payment-bundle.ts";
import { checkMessage, entryLength, type PaymentRecord, readRecord } from "../../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { isOfPacket, isPending, receiptCode, receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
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

/** Decisions and notices are no payments, and are left out. */
const typeNames: Readonly<Record<string, string>> = {
  "customer-transfer": "transfer",
  "institution-transfer": "interbank",
  "liquidity-transfer": "liquidity",
  return: "return",
};

/** Returns the id of a `ConsolePayment`, from its origin. */
export const attemptId = ({ height, message, index }: { height: bigint; message: Uint8Array; index: number }): string =>
  `${height}-${hex(message)}-${index}`;

/** Returns the first payments of the block's first messages, then those of its first resolutions. */
export async function readPayments(block: SettledBlock, link: ValidatorLink): Promise<readonly ConsolePayment[]> {
  if (activeReads >= maxConcurrentReads || block.messages.length + block.resolutions.length === 0) return [];
  activeReads++;
  try {
    const directory = await link.settlement.getDirectory({}, { timeoutMs: rpcTimeoutMs });
    const messages = block.messages.filter(
      ({ reasons: [code = 0] }) => code !== receiptCode("applied") && !isOfPacket(code),
    );
    const read = await Promise.all(
      messages.slice(0, limits.messages).map(async ({ message, reasons }) => {
        const { signed } = await link.settlement.getPrivate({ messages: [message] }, { timeoutMs: rpcTimeoutMs });
        return recordsOf(signed[0] ?? new Uint8Array()).flatMap((record, index) => {
          const id = attemptId({ height: block.height, message, index });
          return describePayment(id, record, [describeStep(block, reasons[index] ?? 0)], directory);
        });
      }),
    );
    const resolved = block.resolutions.slice(0, limits.payments).flatMap(({ payment, code, reasonCode }) => {
      if (!payment) return [];
      const timeline = [describeStep(payment, payment.reason), describeStep(block, code, reasonCode)];
      return describePayment(attemptId(payment), readRecord(payment.record, 0), timeline, directory);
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

/** `code` is a receipt's, and `bankReason` the ISO code of the bank that refused or cancelled the payment. */
export function describeStep(block: Pick<SettledBlock, "height" | "time">, code: number, bankReason = ""): ConsoleStep {
  const { name = `code ${code}`, reason = "" } = receiptOf(code) ?? {};
  return {
    state: code === 0 ? "settled" : isPending(code) ? "pending" : "rejected",
    text: `${bankReason || reason} ${name.replaceAll("-", " ")}`.trim(),
    height: Number(block.height),
    time: Number(block.time),
  };
}

function describePayment(
  id: string,
  record: PaymentRecord,
  timeline: readonly ConsoleStep[],
  directory: GetDirectoryResponse,
): readonly ConsolePayment[] {
  const type = record.instant && !record.type ? "instant" : typeNames[record.type ?? "customer-transfer"];
  if (type === undefined) return [];
  const bicOf = (account: number) => {
    const institution = directory.accounts.find(({ index }) => index === account)?.institution;
    return directory.institutions.find(({ index }) => index === institution)?.bic ?? "–";
  };
  const currency = currencyByNumber(record.currency);
  return [
    {
      id,
      uetr: uuidFromBytes(record.uetr),
      type,
      from: bicOf(record.debtor),
      to: bicOf(record.creditor),
      amount: formatMinorUnits(BigInt(record.amount), currency?.digits ?? 0),
      currency: currency?.code ?? String(record.currency),
      timeline,
    },
  ];
}

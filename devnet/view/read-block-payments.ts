/** Payments of a settled block as the chain has them: accounts and amounts, no names. */

import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { uuidFromBytes } from "../../gateway/iso20022/uetr.ts";
import { entryToMessage } from "../../protocol/codec/payment-bundle.ts";
import { checkMessage, entryLength, readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import { receiptOf } from "../../protocol/ledger/receipt-codes.ts";
import type { GetDirectoryResponse, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ConsolePayment } from "../console/data-source.ts";
import type { ValidatorLink } from "../validator-status-stream.ts";

/** Messages shown per block and payments per message; longer lists are unreadable under load. */
const limits = { messages: 3, payments: 12 };
const rpcTimeoutMs = 2_000;
/** Blocks whose payments are read at once; further ones are skipped. */
const maxConcurrentReads = 4;
let activeReads = 0;

/** Returns the last payments of the block's first messages, in chain order. */
export async function readPayments(block: SettledBlock, link: ValidatorLink): Promise<readonly ConsolePayment[]> {
  if (activeReads >= maxConcurrentReads || block.messages.length === 0) return [];
  activeReads++;
  try {
    const directory = await link.settlement.getDirectory({}, { timeoutMs: rpcTimeoutMs });
    const read = await Promise.all(
      block.messages.slice(0, limits.messages).map(async ({ message, reasons }) => {
        const { signed } = await link.settlement.getPrivate({ messages: [message] }, { timeoutMs: rpcTimeoutMs });
        return paymentsOf(signed[0] ?? new Uint8Array(), reasons, block, directory);
      }),
    );
    return read.flat();
  } finally {
    activeReads--;
  }
}

function paymentsOf(
  signed: Uint8Array,
  reasons: Uint8Array,
  block: SettledBlock,
  directory: GetDirectoryResponse,
): readonly ConsolePayment[] {
  const checked = signed.length === entryLength ? undefined : checkMessage(signed);
  if (checked?.kind === "refused") return [];
  const { header, records } = checked?.value ?? entryToMessage(signed);
  const bicOf = (account: number) => {
    const institution = directory.accounts.find(({ index }) => index === account)?.institution;
    return directory.institutions.find(({ index }) => index === institution)?.bic ?? "–";
  };
  return Array.from({ length: Math.min(header.count, limits.payments) }, (_, i) => {
    const record = readRecord(records, i);
    const currency = currencyByNumber(record.currency);
    const code = reasons[i] ?? 0;
    const receipt = receiptOf(code);
    return {
      uetr: uuidFromBytes(record.uetr),
      from: bicOf(record.debtor),
      to: bicOf(record.creditor),
      amount: formatMinorUnits(BigInt(record.amount), currency?.digits ?? 0),
      currency: currency?.code ?? String(record.currency),
      settled: code === 0,
      reason: code === 0 ? "" : `${receipt?.reason ?? ""} ${receipt?.name ?? `code ${code}`}`.trim(),
      height: Number(block.height),
      time: Number(block.time),
    };
  });
}

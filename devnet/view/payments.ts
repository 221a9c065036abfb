/** Payments of a settled block as the chain has them: accounts and amounts, no names. */

import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { uuidFromBytes } from "../../gateway/iso20022/uetr.ts";
import { checkMessage, readRecord, rowLength } from "../../protocol/codec/payment-message.ts";
import { messageOf } from "../../protocol/codec/sheet.ts";
import { currencyByNumber } from "../../protocol/ledger/currencies.ts";
import { receiptOf } from "../../protocol/ledger/receipts.ts";
import type { GetDirectoryResponse, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ConsolePayment } from "../console/source.ts";
import type { ValidatorLink } from "../validator-link.ts";

/** Most messages shown of a block, and most payments of a message: nobody reads longer lists under load. */
const most = { messages: 3, payments: 12 };
const callMs = 2_000;
/** Blocks whose payments are read at once; further ones are skipped. */
const mostAtOnce = 4;
let reading = 0;

/** Returns the last payments of the block's first messages, in chain order. */
export async function readPayments(block: SettledBlock, link: ValidatorLink): Promise<readonly ConsolePayment[]> {
  if (reading >= mostAtOnce || block.messages.length === 0) return [];
  reading++;
  try {
    const directory = await link.settlement.getDirectory({}, { timeoutMs: callMs });
    const read = await Promise.all(
      block.messages.slice(0, most.messages).map(async ({ message, reasons }) => {
        const { signed } = await link.settlement.getPrivate({ messages: [message] }, { timeoutMs: callMs });
        return paymentsOf(signed[0] ?? new Uint8Array(), reasons, block, directory);
      }),
    );
    return read.flat();
  } finally {
    reading--;
  }
}

function paymentsOf(
  signed: Uint8Array,
  reasons: Uint8Array,
  block: SettledBlock,
  directory: GetDirectoryResponse,
): readonly ConsolePayment[] {
  const checked = signed.length === rowLength ? undefined : checkMessage(signed);
  if (checked?.kind === "refused") return [];
  const { header, records } = checked?.value ?? messageOf(signed);
  const bicOf = (account: number) => {
    const institution = directory.accounts.find(({ index }) => index === account)?.institution;
    return directory.institutions.find(({ index }) => index === institution)?.bic ?? "–";
  };
  return Array.from({ length: Math.min(header.count, most.payments) }, (_, i) => {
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

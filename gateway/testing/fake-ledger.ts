/** The fake swarm's chain. Payments are judged by the real ledger's rules, on accounts that never run out. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { entryToMessage } from "../../protocol/codec/payment-bundle.ts";
import { entryLength, type PaymentMessage, parseMessage, readRecord } from "../../protocol/codec/payment-message.ts";
import { createDryRun } from "../../protocol/ledger/dry-run.ts";
import { receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import {
  type GetPaymentResponseSchema,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";

export interface StoredMessage {
  /** The message; a bundle is stored entry by entry. */
  readonly message: Uint8Array;
  readonly content: Uint8Array;
  /** Hash of the entry's bundle, hexadecimal. */
  readonly bundle?: string;
  settled: boolean;
  /** Receipt code of the message's last payment. */
  code: number;
}

export function parseStoredMessage(message: Uint8Array): PaymentMessage {
  if (message.length === entryLength) return entryToMessage(message);
  const parsed = parseMessage(message);
  if (parsed.kind === "refused") throw new Error(parsed.error.reason);
  return parsed.value;
}

/** Bank i has the accounts 2i (euros), 2i + 1 (dollars) and 8 + i (francs). */
export const receiverOf = (account: number): number => (account < 8 ? Math.floor(account / 2) : account - 8);

const ACCOUNTS = Array.from({ length: 12 }, (_, index) => ({
  institution: receiverOf(index),
  currency: index >= 8 ? 756 : index % 2 === 0 ? 978 : 840,
  balance: 1e15,
  debitCap: 0,
  perPaymentLimit: Number.POSITIVE_INFINITY,
  perDayLimit: Number.POSITIVE_INFINITY,
  day: 0,
  dayTotal: 0,
  dayDelegated: 0,
}));

interface Keys {
  readonly uetr?: Uint8Array | undefined;
  readonly reference?: Uint8Array | undefined;
}

/** An executed payment, settled or rejected. */
interface Execution {
  readonly sender: number;
  readonly height: bigint;
  readonly reason: number;
  readonly messageKey: Uint8Array;
}

/** `owner` names a bank's role and index. */
const namesOf = (owner: string, { uetr, reference }: Keys): readonly string[] =>
  Object.entries({ uetr, reference }).flatMap(([kind, key]) =>
    key?.some(Boolean) ? `${owner}/${kind}/${toHex(key)}` : [],
  );

const idOf = ({ institution, messageKey }: PaymentMessage["header"]) => `id/${institution}/${toHex(messageKey)}`;

export class FakeLedger {
  private readonly executions = new Map<string, Execution>();

  /** Returns the height at which a payment settled under this message's id. */
  heightOf({ header }: PaymentMessage): bigint | undefined {
    return this.executions.get(idOf(header))?.height;
  }

  find(role: "sent" | "received" | "rejected", institution: number, keys: Keys): Execution | undefined {
    return namesOf(`${role}/${institution}`, keys).flatMap((name) => this.executions.get(name) ?? [])[0];
  }

  isSettled({ header, records }: PaymentMessage, at: number): boolean {
    return this.find("sent", header.institution, readRecord(records, at)) !== undefined;
  }

  /** Returns a receipt code for each payment. `scripted` stands in for funds and limits, which are checked last. */
  execute(message: PaymentMessage, height: bigint, time: number, scripted: (payment: number) => number): Uint8Array {
    const { institution: sender, messageKey, expiry } = message.header;
    const isSettled = (at: number) => this.isSettled(message, at);
    const codes = createDryRun(ACCOUNTS, new Uint8Array(4), time)
      .execute(message, isSettled)
      .map((code, at) => (expiry <= time && !isSettled(at) ? receiptCode("expired") : code || scripted(at)));
    for (const [at, reason] of codes.entries()) {
      const record = readRecord(message.records, at);
      const owners =
        reason === 0 ? [`sent/${sender}`, `received/${receiverOf(record.creditor)}`] : [`rejected/${sender}`];
      const execution = { sender, height, reason, messageKey };
      for (const name of owners.flatMap((owner) => namesOf(owner, record))) this.executions.set(name, execution);
    }
    if (codes.includes(0)) this.executions.set(idOf(message.header), { sender, height, reason: 0, messageKey });
    return codes;
  }

  /** Drops what was executed above this height. */
  truncate(height: number): void {
    for (const [name, execution] of this.executions) if (execution.height > height) this.executions.delete(name);
  }
}

/** Of a block below `keptFrom`, validators know only which payments settled. */
export function toPaymentResponse(
  found: Execution | undefined,
  { keptFrom, blocks }: { readonly keptFrom: number; readonly blocks: readonly unknown[] },
  forgottenUntil = 0n,
): MessageInitShape<typeof GetPaymentResponseSchema> {
  if (found !== undefined && found.height >= keptFrom) return { state: State.SETTLED, ...found };
  if (found?.reason === 0) return { state: State.SETTLED, ...found, messageKey: new Uint8Array(32) };
  return { state: State.UNKNOWN, horizon: { height: BigInt(blocks.length), forgottenUntil } };
}

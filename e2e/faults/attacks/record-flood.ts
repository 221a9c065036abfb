/** Sends validly signed records of every kind to all validators, as fast as they answer. */
import { randomBytes } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import type { Ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { concat } from "../../../protocol/codec/binary-reader-writer.ts";
import { buildBundle, writeEntry } from "../../../protocol/codec/payment-bundle.ts";
import type { PaymentRecord } from "../../../protocol/codec/payment-message.ts";
import { recordTypes } from "../../../protocol/codec/record-types.ts";
import { messageWith, packRecords } from "../../../protocol/codec/testing/builders.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";

/** Banks are indexes, and bank n has account n. */
export interface Flooder {
  readonly chainId: Digest;
  readonly signer: Ed25519Signer;
  /** The signer is the key of this one bank, or the delegate of these several. */
  readonly banks: readonly number[];
  /** Is addressed by every record. */
  readonly victim: number;
}

type Terms = Partial<PaymentRecord>;

const recordsPerMessage = 1_000;
/** The flood shares its machine with the swarm, so it does not spin while it is turned away. */
const pauseMs = 50;

const kinds: readonly Terms[] = [
  ...recordTypes.map((type) => ({ type })),
  { instant: true },
  { review: true },
  { valueDate: dateAt(Date.now() + 9 * dayMs) },
  // Queued for lack of funds, rejected, and refused.
  { amount: 1e10 },
  { amount: 0 },
  { refused: true, keep: true },
];

function makeRecords({ banks, victim }: Flooder, terms: Terms): PaymentRecord[] {
  const random = randomBytes(32 * recordsPerMessage);
  const valueDate = dateAt(Date.now());
  const commitment = new Uint8Array(24);
  return Array.from({ length: recordsPerMessage }, (_, i) => ({
    uetr: random.subarray(32 * i, 32 * i + 16),
    reference: random.subarray(32 * i + 16, 32 * i + 32),
    debtor: banks[i % banks.length]!,
    creditor: victim,
    amount: 1,
    currency: 978,
    valueDate,
    commitment,
    ...terms,
  }));
}

function signRecords({ chainId, signer, banks }: Flooder, records: readonly PaymentRecord[]): Uint8Array {
  const expiry = Date.now() + 60_000;
  if (banks.length === 1) {
    const header = { chainId, institution: banks[0]!, messageIdHash: randomBytes(32), expiry };
    return messageWith(header, packRecords(records), signer.sign);
  }
  const entries = records.map((record) =>
    writeEntry({ record, messageIdHash: concat(record.uetr, record.uetr), institution: record.debtor, expiry }),
  );
  const header = {
    chainId,
    zone: 0,
    delegate: signer.publicKey,
    signedAt: Date.now(),
    privateRoot: new Uint8Array(32),
  };
  return buildBundle(header, concat(...entries), signer.sign);
}

/** `answers` counts the messages by the validators' answer. */
export function startFlood(swarm: Swarm, flooder: Flooder) {
  const answers = new Map<string, number>();
  let isStopped = false;
  let isAtShare = false;
  let sent = 0;
  const senders = swarm.validators().map(async ({ settlement }) => {
    while (!isStopped) {
      const records = makeRecords(flooder, kinds[sent++ % kinds.length]!);
      // An entry in the name of a bank with room takes a bundle past the validators' intake.
      if (isAtShare) records[0] = { ...records[0]!, debtor: flooder.victim };
      const answer = await settlement.submit({ message: signRecords(flooder, records) }).then(
        ({ reason }) => reason || "accepted",
        (error: Error) => error.message.replaceAll(/\d+/g, "N"),
      );
      answers.set(answer, (answers.get(answer) ?? 0) + 1);
      isAtShare ||= answer.includes("share of remembered ids");
      if (answer !== "accepted") await setTimeout(pauseMs);
    }
  });
  return {
    answers,
    async [Symbol.asyncDispose]() {
      isStopped = true;
      await Promise.all(senders);
    },
  };
}

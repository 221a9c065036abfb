/** Numbered messages of payments. A number always stands for the same payments, also on a restored chain. */
import { createHash, randomBytes } from "node:crypto";
import { readCalendar } from "../../../client/read-calendar.ts";
import { keyFileSigner } from "../../../lib/keys/hybrid.ts";
import {
  buildMessage,
  creditTransfer,
  messageIdHash,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { businessDayAt } from "../../../protocol/ledger/state/business-days.ts";
import { chooseLink, type LoadTarget, loadAmount, type Payer } from "./payer.ts";

/** The payer pays each of its creditors in turn. */
export interface PaymentSeries {
  readonly uetr: (message: number, payment: number) => Uint8Array;
  /** Returns a function that signs a message for the swarm's chain. Rejects without the payer's key. */
  readonly signerFor: (
    swarm: LoadTarget,
  ) => Promise<(message: number) => { readonly idHash: Uint8Array; readonly bytes: Uint8Array }>;
}

const idBytes = 16;

/** Creates a series that shares no message and no payment with any other. */
export function createPaymentSeries(payer: Payer, paymentsPerMessage: number): PaymentSeries {
  const { institution, bic, currency, debtor, creditors } = payer;
  const name = `load-${randomBytes(8).toString("hex")}`;

  function deriveIds(use: "uetr" | "reference", message: number): (payment: number) => Uint8Array {
    const outputLength = paymentsPerMessage * idBytes;
    const ids = createHash("shake128", { outputLength }).update(`${name} ${use} ${message}`).digest();
    // A UETR is a UUID of version 4. Any other id would be shown as a payment without one.
    for (let at = 0; use === "uetr" && at < outputLength; at += idBytes) {
      ids[at + 6] = (ids[at + 6]! & 0x0f) | 0x40;
      ids[at + 8] = (ids[at + 8]! & 0x3f) | 0x80;
    }
    return (payment) => ids.subarray(payment * idBytes, (payment + 1) * idBytes);
  }

  function buildRecords(message: number, valueDate: number): Uint8Array {
    const uetrOf = deriveIds("uetr", message);
    const referenceOf = deriveIds("reference", message);
    const records = new Uint8Array(paymentsPerMessage * recordLength);
    for (let i = 0; i < paymentsPerMessage; i++)
      writeRecord(records, i, {
        uetr: uetrOf(i),
        reference: referenceOf(i),
        debtor,
        creditor: creditors[(message + i) % creditors.length]!,
        amount: loadAmount,
        currency: currency.numeric,
        valueDate,
        commitment: new Uint8Array(24),
      });
    return records;
  }

  return {
    uetr: (message, payment) => deriveIds("uetr", message)(payment),
    async signerFor({ view, seeds }) {
      const { chainId, expiryWindow, calendars } = await chooseLink(view).settlement.getDirectory({});
      const [calendar] = calendars.filter((each) => each.currency === currency.code).map(readCalendar);
      const seed = (await seeds()).get(bic);
      if (seed === undefined) throw new Error(`the key of ${bic}, the payer, is not available`);
      const signer = keyFileSigner(seed);
      return (message) => {
        const idHash = messageIdHash(`${name}-${message}`);
        const fields = {
          kind: creditTransfer,
          institution,
          zone: 0,
          atomic: false,
          messageIdHash: idHash,
          chainId: digest(Buffer.from(chainId).toString("hex")),
          expiry: Date.now() + Number(expiryWindow) / 2,
          privateRoot: new Uint8Array(32),
        };
        const records = buildRecords(message, businessDayAt(calendar, Date.now()).date);
        return { idHash, bytes: buildMessage(fields, records, signer.sign) };
      };
    },
  };
}

/** Numbered messages of payments. A number always stands for the same payments, also on a restored chain. */
import { createHash, randomBytes } from "node:crypto";
import { keyFileSigner } from "../../../lib/keys/hybrid.ts";
import {
  buildMessage,
  creditTransfer,
  messageKey,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { dateAt } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import type { LiveSwarm } from "../observer.ts";

/** The parts of a swarm that a load needs. */
export interface LoadTarget {
  readonly view: LiveSwarm;
  /** Returns the ed25519 seeds, hexadecimal, of institutions that bring no key, by BIC; "" is the operator's. */
  readonly seeds: () => Promise<ReadonlyMap<string, string>>;
}

/** The first institution pays 0.01 EUR to each of the others in turn. */
export interface PaymentSeries {
  readonly uetr: (message: number, payment: number) => Uint8Array;
  /** Returns a function that signs a message for the swarm's chain. Rejects without the payer's key or accounts. */
  readonly signerFor: (
    swarm: LoadTarget,
  ) => Promise<(message: number) => { readonly key: Uint8Array; readonly bytes: Uint8Array }>;
}

const eur = 978;
const idBytes = 16;

/** Creates a series that shares no message and no payment with any other. */
export function createPaymentSeries(paymentsPerMessage: number): PaymentSeries {
  const name = `load-${randomBytes(8).toString("hex")}`;

  function deriveIds(use: "uetr" | "reference", message: number): (payment: number) => Uint8Array {
    const outputLength = paymentsPerMessage * idBytes;
    const ids = createHash("shake128", { outputLength }).update(`${name} ${use} ${message}`).digest();
    return (payment) => ids.subarray(payment * idBytes, (payment + 1) * idBytes);
  }

  function buildRecords(message: number, debtor: number, creditors: readonly number[]): Uint8Array {
    const uetrOf = deriveIds("uetr", message);
    const referenceOf = deriveIds("reference", message);
    const records = new Uint8Array(paymentsPerMessage * recordLength);
    for (let i = 0; i < paymentsPerMessage; i++)
      writeRecord(records, i, {
        uetr: uetrOf(i),
        reference: referenceOf(i),
        debtor,
        creditor: creditors[(message + i) % creditors.length]!,
        amount: 1,
        currency: eur,
        valueDate: dateAt(Date.now()),
        commitment: new Uint8Array(24),
      });
    return records;
  }

  return {
    uetr: (message, payment) => deriveIds("uetr", message)(payment),
    async signerFor({ view, seeds }) {
      const answers = ({ seat }: { seat: string }) =>
        view.state.seats().some((each) => each.seat.name === seat && each.reachable);
      const link = view.links.find(answers) ?? view.links[0];
      if (!link) throw new Error("the swarm has no validators");
      const { institutions, accounts, chainId, expiryWindow } = await link.settlement.getDirectory({});
      const [payer] = institutions;
      if (!payer) throw new Error("the chain has no institution");
      const seed = (await seeds()).get(payer.bic);
      if (seed === undefined) throw new Error(`the key of ${payer.bic}, the payer, is not available`);
      const signer = keyFileSigner(seed);
      const inEur = accounts.filter(({ currency }) => currency === "EUR");
      const debtor = inEur.find(({ institution }) => institution === payer.index);
      const creditors = inEur.filter(({ institution }) => institution !== payer.index).map(({ index }) => index);
      if (!debtor || creditors.length === 0) throw new Error("no accounts in EUR");
      return (message) => {
        const key = messageKey(`${name}-${message}`);
        const fields = {
          kind: creditTransfer,
          institution: payer.index,
          zone: 0,
          atomic: false,
          messageKey: key,
          chainId: digest(Buffer.from(chainId).toString("hex")),
          expiry: Date.now() + Number(expiryWindow) / 2,
          privateRoot: new Uint8Array(32),
        };
        return { key, bytes: buildMessage(fields, buildRecords(message, debtor.index, creditors), signer.sign) };
      };
    },
  };
}

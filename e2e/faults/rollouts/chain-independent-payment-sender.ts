/**
 * Payments that are remembered by their content, not as signed bytes, so that they can be signed again for another
 * chain.
 */
import { setTimeout as delay } from "node:timers/promises";
import { ConnectError } from "@connectrpc/connect";
import type { Devnet } from "../../../devnet/devnet.ts";
import { type Ed25519Signer, ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { scaledNow, sleepScaled } from "../../../lib/testing/cpu-speed-clock.ts";
import {
  buildMessage,
  creditTransfer,
  messageKey,
  recordLength,
  writeRecord,
} from "../../../protocol/codec/payment-message.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { dateAt } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import { SubmitResponse_Outcome as Outcome } from "../../../protocol/proto/validator/v1/validator_pb.js";

export const paymentsPerMessage = 400;
const eur = 978;
const rpcTimeoutMs = 5_000;

/** One institution's payments of 0.01 EUR each to the others. A number always stands for the same payments. */
export interface Payer {
  readonly key: (n: number) => Uint8Array;
  readonly uetr: (n: number, payment: number) => Uint8Array;
  /** The message with that number, signed for the devnet's current chain. */
  readonly message: (n: number) => Uint8Array;
  readonly institution: number;
  /** Account that is debited. */
  readonly debtor: number;
}

export async function openPayer(devnet: Devnet, seed: string): Promise<Payer> {
  const { institutions, accounts, chainId, expiryWindow } = await fetchDirectory(devnet);
  const signer: Ed25519Signer = ed25519Signer(Buffer.from(seed, "hex"));
  const own = institutions.find(({ key }) => Buffer.from(key).equals(signer.publicKey));
  const inEur = accounts.filter(({ currency }) => currency === "EUR");
  const debtor = inEur.find(({ institution }) => institution === own?.index);
  const creditors = inEur.filter(({ institution }) => institution !== own?.index);
  if (!own || !debtor || creditors.length === 0) throw new Error("the chain has no account of this institution in EUR");
  const hashOf = (name: string) => sha256(new TextEncoder().encode(name));
  const key = (n: number) => messageKey(`restore-${n}`);
  const uetr = (n: number, payment: number) => hashOf(`uetr ${n} ${payment}`).subarray(0, 16);
  const message = (n: number) => {
    const records = new Uint8Array(paymentsPerMessage * recordLength);
    for (let i = 0; i < paymentsPerMessage; i++)
      writeRecord(records, i, {
        uetr: uetr(n, i),
        reference: hashOf(`reference ${n} ${i}`).subarray(0, 16),
        debtor: debtor.index,
        creditor: creditors[(n + i) % creditors.length]?.index ?? 0,
        amount: 1,
        currency: eur,
        valueDate: dateAt(Date.now()),
        commitment: new Uint8Array(24),
      });
    const fields = {
      kind: creditTransfer,
      institution: own.index,
      zone: 0,
      atomic: false,
      messageKey: key(n),
      chainId: digest(Buffer.from(chainId).toString("hex")),
      expiry: Date.now() + Number(expiryWindow) / 2,
      privateRoot: new Uint8Array(32),
    };
    return buildMessage(fields, records, signer.sign);
  };
  return { key, uetr, message, institution: own.index, debtor: debtor.index };
}

export const fetchDirectory = (devnet: Devnet) => settlementOf(devnet).getDirectory({});

/** Settlement client of any validator. */
export function settlementOf({ view }: Devnet) {
  const [first] = view.links;
  if (!first) throw new Error("the swarm has no validators");
  return first.settlement;
}

/** Submits until a validator has answered; resolves with the reason code of a refusal, or "". */
export async function submitWithRetry(devnet: Devnet, message: Uint8Array, from: number): Promise<string> {
  for (let attempt = from; attempt < from + 200; attempt++) {
    const { links } = devnet.view;
    try {
      const answer = await links[attempt % links.length]?.settlement.submit({ message }, { timeoutMs: rpcTimeoutMs });
      if (answer) return answer.outcome === Outcome.REFUSED ? answer.reasonCode : "";
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      await delay(20);
    }
  }
  throw new Error("no validator takes the message");
}

/**
 * Submits one payer's messages from number 0 on, one every `intervalMs` of scaled time. `stop` returns their count once
 * all are acknowledged.
 */
export function startPaymentLoad(devnet: Devnet, payer: Payer, intervalMs: number) {
  const inFlight = new Set<Promise<void>>();
  let sent = 0;
  let acknowledged = 0;
  let stopped = false;
  const submitting = (async () => {
    const began = scaledNow();
    while (!stopped) {
      const n = sent++;
      const one: Promise<void> = submitWithRetry(devnet, payer.message(n), n)
        .then((code) => {
          if (code !== "") throw new Error(`message ${n} was refused: ${code}`);
          acknowledged += 1;
        })
        .finally(() => inFlight.delete(one));
      inFlight.add(one);
      await sleepScaled(began + sent * intervalMs - scaledNow());
    }
  })();
  return {
    acknowledged: () => acknowledged,
    async stop(): Promise<number> {
      stopped = true;
      await submitting;
      await Promise.all(inFlight);
      return sent;
    },
  };
}

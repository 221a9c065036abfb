/** A steady load of payments on a swarm: every acknowledged message is remembered until it has settled. */

import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { ConnectError } from "@connectrpc/connect";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { sleepScaled } from "../../lib/testing/cpu-speed-clock.ts";
import {
  buildMessage,
  creditTransfer,
  messageKey,
  recordLength,
  writeRecord,
} from "../../protocol/codec/payment-message.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { dateAt } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Devnet } from "../devnet.ts";
import type { ValidatorLink } from "../validator-status-stream.ts";

export interface Load {
  /** Messages acknowledged so far, by key in hexadecimal. */
  readonly acknowledged: ReadonlyMap<string, Uint8Array>;
  /** Stops submitting; resolves when all calls have ended. */
  stop(): Promise<void>;
}

/** The parts of a swarm that a load needs. */
export type LoadTarget = Pick<Devnet, "view" | "seeds">;

const eur = 978;

/**
 * Submits a message with `payments` payments every `intervalMs` of scaled time, to the validators in round robin. An
 * unacknowledged message is retried on the next validator.
 */
export async function startLoad(target: LoadTarget, intervalMs: number, payments = 10): Promise<Load> {
  const { institutions, accounts, chainId, expiryWindow } = await fetchDirectory(target);
  const payer = institutions[0];
  if (!payer) throw new Error("the chain has no institution");
  const seed = (await target.seeds()).get(payer.bic);
  if (seed === undefined) throw new Error(`the key of ${payer.bic}, the payer, is not available`);
  const signer = keyFileSigner(seed);
  const inEur = accounts.filter((account) => account.currency === "EUR");
  const debtor = inEur.find((account) => account.institution === payer.index);
  const creditors = inEur.filter((account) => account.institution !== payer.index);
  if (!debtor || creditors.length === 0) throw new Error("no accounts in EUR");
  const acknowledged = new Map<string, Uint8Array>();
  const inFlight = new Set<Promise<void>>();
  let stopped = false;

  function message(n: number): { readonly key: Uint8Array; readonly bytes: Uint8Array } {
    const records = new Uint8Array(payments * recordLength);
    for (let i = 0; i < payments; i++) {
      const creditor = creditors[(n + i) % creditors.length]?.index ?? 0;
      writeRecord(records, i, {
        uetr: randomBytes(16),
        reference: randomBytes(16),
        debtor: debtor?.index ?? 0,
        creditor,
        amount: 1,
        currency: eur,
        valueDate: dateAt(Date.now()),
        commitment: new Uint8Array(24),
      });
    }
    const key = messageKey(`load-${randomBytes(8).toString("hex")}`);
    const fields = {
      kind: creditTransfer,
      institution: payer?.index ?? 0,
      zone: 0,
      atomic: false,
      messageKey: key,
      chainId: digest(Buffer.from(chainId).toString("hex")),
      expiry: Date.now() + Number(expiryWindow) / 2,
      privateRoot: new Uint8Array(32),
    };
    return { key, bytes: buildMessage(fields, records, signer.sign) };
  }

  async function submit(n: number): Promise<void> {
    const { key, bytes } = message(n);
    for (let attempt = n; ; attempt++) {
      const { links } = target.view;
      const link = links[attempt % links.length];
      try {
        const answer = await link?.settlement.submit({ message: bytes }, { timeoutMs: 5_000 });
        if (answer?.outcome === Outcome.REFUSED) throw new Error(`refused: ${answer.reason}`);
        acknowledged.set(Buffer.from(key).toString("hex"), key);
        return;
      } catch (error) {
        // The validator is down or full: send the same bytes to the next one. Without an acknowledgement nothing was
        // promised.
        if (!(error instanceof ConnectError)) throw error;
        if (stopped && attempt > n + 3 * links.length) return;
        await delay(20);
      }
    }
  }

  const submitting = (async () => {
    for (let n = 0; !stopped; n++) {
      const one: Promise<void> = submit(n).finally(() => inFlight.delete(one));
      inFlight.add(one);
      await sleepScaled(intervalMs);
    }
  })();

  return {
    acknowledged,
    async stop() {
      stopped = true;
      await submitting;
      await Promise.all(inFlight);
    },
  };
}

async function fetchDirectory(target: LoadTarget) {
  const [first] = target.view.links;
  if (!first) throw new Error("the swarm has no validators");
  return first.settlement.getDirectory({});
}

/** The acknowledged messages among `keys` that have not settled at one validator. */
export async function findUnsettled(link: ValidatorLink, keys: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const missing: Uint8Array[] = [];
  for (const messageKey of keys) {
    const { state } = await link.settlement.getMessage({ institution: 0, messageKey });
    if (state !== State.SETTLED) missing.push(messageKey);
  }
  return missing;
}

/** Checks that payments counted as settled can be proven from the genesis document alone. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { trustGenesis, verifyOffline } from "../client/trusted-chain.ts";
import type { Devnet } from "../devnet/devnet.ts";
import { bytesEqual } from "../protocol/codec/binary-reader-writer.ts";
import { readEntry } from "../protocol/codec/payment-bundle.ts";

/** Time allowed for a later block to commit to a payment's state root. An idle swarm produces one per second. */
const proofTimeoutMs = 10_000;

/** Rejects with the reason if no validator's proof shows that this bundle entry has settled. */
export async function verifyEntry({ view: { links, layout } }: Devnet, entry: Uint8Array): Promise<void> {
  const trusted = trustGenesis(readFileSync(layout.genesis, "utf8"));
  if (trusted.kind === "invalid") throw new Error(trusted.reason);
  const { institution, record } = readEntry(entry, 0);
  const until = performance.now() + proofTimeoutMs;
  const requestProof = (): Promise<{ readonly proof: Uint8Array }> =>
    Promise.any(links.map(({ settlement }) => settlement.getProof({ institution, uetr: record.uetr }))).catch(
      ({ errors }: AggregateError) =>
        performance.now() < until ? delay(200).then(requestProof) : Promise.reject(errors[0]),
    );
  const verdict = verifyOffline((await requestProof()).proof, trusted.genesis);
  if (verdict.kind === "refused") throw new Error(`the proof of an entry is invalid: ${verdict.reason}`);
  if (!bytesEqual(verdict.payment.uetr, record.uetr)) throw new Error("the proof of an entry is for another payment");
}

/** Checks that what a benchmark counts as settled can be proven to somebody who trusts only the genesis document. */
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import type { Fleet } from "../devnet/fleet.ts";
import { trustGenesis, verifyOffline } from "../operator/verification.ts";
import { bytesEqual } from "../protocol/codec/bytes.ts";
import { readRow } from "../protocol/codec/sheet.ts";

/** Time in which a later block names a payment's state root, ms. An idle swarm makes one each second. */
const provenWithinMs = 10_000;

/** Rejects with the reason if no validator's proof shows that this row of a sheet has settled. */
export async function verifyRow({ view: { links, layout } }: Fleet, row: Uint8Array): Promise<void> {
  const trusted = trustGenesis(readFileSync(layout.genesis, "utf8"));
  if (trusted.kind === "invalid") throw new Error(trusted.reason);
  const { institution, record } = readRow(row, 0);
  const until = performance.now() + provenWithinMs;
  const ask = (): Promise<{ readonly proof: Uint8Array }> =>
    Promise.any(links.map(({ settlement }) => settlement.getProof({ institution, uetr: record.uetr }))).catch(
      ({ errors }: AggregateError) => (performance.now() < until ? delay(200).then(ask) : Promise.reject(errors[0])),
    );
  const verdict = verifyOffline((await ask()).proof, trusted.genesis);
  if (verdict.kind === "refused") throw new Error(`the proof of a row is refused: ${verdict.reason}`);
  if (!bytesEqual(verdict.payment.uetr, record.uetr)) throw new Error("the proof of a row is of another payment");
}

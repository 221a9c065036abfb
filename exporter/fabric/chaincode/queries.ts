/**
 * What clients and other chaincode ask. Neither function reads a key that every range writes, so a transaction that
 * calls one does not fail because other banks pay.
 */

import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { timelessClock } from "../../../protocol/crypto/followed-chain.ts";
import { identityOf } from "../../../protocol/ledger/bookings.ts";
import { type TrustAnchor, verifyProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { trustedSetOf } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import type { ExportedChain } from "../../chain.ts";
import type { ProvenPayment } from "./api.ts";
import { refusal, unknown } from "./errors.ts";
import { readBalance, readChainId, readValidators, type Stub } from "./world-state.ts";

const accountName = /^[A-Z0-9]{11}\/[A-Z]{3}(\/[\w-]{1,63})?$/;

/** Rejects unless the balances are those of the chain that the members have approved. */
export async function requireChain(stub: Stub, { chainId }: ExportedChain): Promise<void> {
  const held = await readChainId(stub);
  if (held === undefined) throw unknown("nothing has been exported yet");
  // Balances of an earlier chain may include payments that the restore has undone.
  if (held !== chainId) throw unknown(`the books have not changed to the restored chain ${chainId} yet`);
}

/** Returns the balance as far as it is exported, in minor units. Rejects if the books do not have it. */
export async function balanceOf(stub: Stub, chain: ExportedChain, account: string) {
  if (!accountName.test(account))
    throw refusal("expected BIC/CURRENCY or BIC/CURRENCY/NAME, with a BIC of 11 characters");
  await requireChain(stub, chain);
  const balance = await readBalance(stub, account);
  if (balance === undefined) throw unknown(`no account ${account} has been exported`);
  return { account, balance };
}

/** Returns the newer of the members' anchor and the set that the export has reached, so that retired keys prove nothing. */
async function newestAnchor(stub: Stub, { anchor, chainId }: ExportedChain): Promise<TrustAnchor> {
  const reached = await readValidators(stub);
  if (reached?.chainId !== chainId || reached.set.epoch <= anchor.set.epoch) return anchor;
  return { ...anchor, ...trustedSetOf(reached.set, { ...anchor, chainId }) };
}

/** Verifies a settlement proof, given in base64. The payment's block need not have been exported. */
export async function paymentOf(stub: Stub, chain: ExportedChain, base64: string): Promise<ProvenPayment> {
  const proof = new Uint8Array(Buffer.from(base64, "base64"));
  const verdict = verifyProof(proof, await newestAnchor(stub, chain), timelessClock);
  if (verdict.kind === "refused")
    throw verdict.undecided
      ? unknown(`the proof's signers are not trusted here; refresh it with \`swarm proof refresh\` (${verdict.reason})`)
      : refusal(`the proof is not valid: ${verdict.reason}`);
  const { payment, debtorBic: debtor, creditorBic: creditor, height, time } = verdict;
  // The ledger settles such a payment without funds, so it would prove any amount at no cost.
  if (payment.debtor === payment.creditor) throw refusal("the payment stayed within one account, and moved no money");
  const { uetr } = identityOf(payment);
  return {
    // Chain and height would differ after a restore, when the payment is resent with the same id.
    id: `${debtor}/${toHex(payment.uetr)}`,
    uetr: uetr && toHex(uetr).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-"),
    type: payment.type ?? "customer-transfer",
    debtor,
    creditor,
    amount: payment.amount,
    currency: currencyByNumber(payment.currency)!.code,
    time: new Date(time).toISOString(),
    height,
  };
}

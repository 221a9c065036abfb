/** Signs requests with keys that have names, such as "owner 3" or "thief". */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Digest } from "../../../protocol/consensus/types.ts";
import {
  type ActionDocument,
  buildInstitutionTransaction,
  buildOperatorTransaction,
  buildSeatTransaction,
  ownerKey,
} from "../../../protocol/ledger/governance-transaction.ts";
import { signerNamed } from "./payment-messages.ts";

export const keyNamed = (name: string): string => bytesToHex(signerNamed(name).publicKey);

/** A value for `SwarmOptions.owners`: seat n belongs to "owner n". */
export const separateOwners = (seat: number) => ({ owner: keyNamed(`owner ${seat}`) });

export const asOperator = (chainId: Digest, epoch: number, action: ActionDocument) =>
  buildOperatorTransaction(chainId, epoch, action, { key: 0, sign: signerNamed("operator").sign });

export const asInstitution = (chainId: Digest, institution: number, action: ActionDocument) =>
  buildInstitutionTransaction(chainId, action, signerNamed(`institution ${institution}`).sign);

export const asOwner = (chainId: Digest, seat: number, action: ActionDocument) =>
  buildSeatTransaction(chainId, action, { key: ownerKey, sign: signerNamed(`owner ${seat}`).sign });

/** Returns an owner's request that ends an epoch: it names another delegate in each. */
export const newSeatDelegate = (chainId: Digest, seat: number, epoch: number) =>
  asOwner(chainId, seat, {
    kind: "delegate-seat",
    epoch,
    seat: `seat-${seat}`,
    delegate: keyNamed(`delegate ${epoch}`),
  });

/** Returns the action by which a bank's key lets "thief" pay any amount. `signedAt`: ms since the Unix epoch. */
export const delegationToThief = (bic: string, signedAt: number): ActionDocument => ({
  kind: "delegate-institution",
  bic,
  delegate: { key: keyNamed("thief"), limits: [{ currency: "EUR", perPaymentLimit: 1e9 }] },
  signedAt: Math.floor(signedAt),
});

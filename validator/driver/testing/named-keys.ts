/** Signs requests with keys that have names, such as "owner 3" or "thief". */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Digest } from "../../../protocol/consensus/types.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import {
  buildInstitutionTransaction,
  buildSiteTransaction,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import { keyProofOf } from "../../../protocol/ledger/testing/chain.ts";
import { signerNamed } from "./payment-messages.ts";

export const keyNamed = (name: string): string => bytesToHex(signerNamed(name).publicKey);

/** Returns the action after which the keys with these names govern. */
export const newGovernors = (chainId: Digest, threshold: number, names: readonly string[]): ActionDocument => ({
  kind: "set-governance",
  threshold,
  keys: names.map(keyNamed),
  proofs: names.map((name) => keyProofOf(chainId, keyNamed(name), signerNamed(name).sign)),
});

/** Values for `SwarmOptions.sites`: seat n is "site-n" of "owner n", or all are one site. Every operator is "operator". */
export const separateSites = (seat: number) => ({
  name: `site-${seat}`,
  owner: keyNamed(`owner ${seat}`),
  operator: keyNamed("operator"),
});
export const oneSite = () => separateSites(0);

export const asOperator = (chainId: Digest, site: number, action: ActionDocument, epoch = 0) =>
  buildSiteTransaction(chainId, epoch, action, {
    site: `site-${site}`,
    role: "operator",
    sign: signerNamed("operator").sign,
  });

export const asInstitution = (chainId: Digest, institution: number, action: ActionDocument) =>
  buildInstitutionTransaction(chainId, action, signerNamed(`institution ${institution}`).sign);

export const asOwner = (chainId: Digest, site: number, action: ActionDocument, epoch = 0) =>
  buildSiteTransaction(chainId, epoch, action, {
    site: `site-${site}`,
    role: "owner",
    sign: signerNamed(`owner ${site}`).sign,
  });

/** Returns an owner's request that ends an epoch: it names another operator in each. */
export const newOperator = (chainId: Digest, site: number, epoch: number) =>
  asOwner(
    chainId,
    site,
    { kind: "set-site-operator", site: `site-${site}`, operator: keyNamed(`operator ${epoch}`) },
    epoch,
  );

/** Returns the action by which a bank's key lets "thief" pay any amount. `signedAt`: ms since the Unix epoch. */
export const delegationToThief = (bic: string, signedAt: number): ActionDocument => ({
  kind: "delegate-institution",
  bic,
  delegate: { key: keyNamed("thief"), limits: [{ currency: "EUR", perPaymentLimit: 1e9 }] },
  signedAt: Math.floor(signedAt),
});

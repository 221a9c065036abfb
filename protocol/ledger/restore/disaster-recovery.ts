/**
 * Restores a chain from a checkpoint of another one whose validators and keys are lost: the statement by which its
 * governance set allows this, and the state that the new chain begins with.
 *
 * Accounts, institutions, governance keys, zones, money issued, the history and the remembered ids carry over, so heights
 * continue and nothing executes twice. The id, sites, validators, epochs, coverage and the beacon start anew.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import { concat } from "../../codec/binary-reader-writer.ts";
import { domain } from "../../codec/certificate.ts";
import { encodePending, readPending } from "../../codec/pending-payment.ts";
import { type Digest, height as toHeight, zeroDigest } from "../../consensus/types.ts";
import { removeAnnounced } from "../governance/banks/policy-changes.ts";
import { voided } from "../payments/pending/execution.ts";
import { ruleBook } from "../rules-by-version.ts";
import type { SnapshotContent } from "../snapshot-codec.ts";
import { initialChainState } from "../state/chain-state.ts";
import { restoredSections } from "../state/extension-sections.ts";
import type { Genesis } from "../state/genesis.ts";
import { anchorHash } from "../state/genesis-parent-hash.ts";
import type { Governance } from "../state/governance/state.ts";
import { checkSecondKeys } from "../state/second-keys.ts";
import { applyCorrections } from "./corrections.ts";

/**
 * A recovery statement allows one genesis. The signatures are no part of that document, so different signers cannot
 * start different chains from it.
 */
export interface Recovery {
  /** SHA-256 of the new genesis document, which is the new chain's id; hexadecimal. */
  readonly genesis: string;
  /** Signatures of `recoveryBytes`, with their public keys; hexadecimal. */
  readonly signatures: readonly { readonly key: string; readonly signature: string }[];
}

type Verify = (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** Returns the 32 bytes that the governance set signs. */
export const recoveryBytes = (genesis: string): Uint8Array => sha256(concat(domain("recovery"), hexToBytes(genesis)));

/**
 * Returns why the statement does not allow the chain `chainId` under the governance set of the restored state; "" if it
 * does. Without governance keys, the operators of all sites have to sign.
 */
export function checkRecoveryStatement(
  { genesis, signatures }: Recovery,
  chainId: string,
  { keys, threshold, sites = [] }: Pick<Governance, "keys" | "threshold"> & Partial<Pick<Governance, "sites">>,
  verify: Verify,
): string {
  if (genesis !== chainId) return `the recovery statement allows another genesis, ${genesis}`;
  const operators = sites.flatMap(({ operator }) => operator ?? []);
  const [signers, needed] = keys.length > 0 ? [keys, threshold] : [operators, Math.max(1, sites.length)];
  const good = signers.filter((signer) =>
    signatures.some(
      ({ key, signature }) => key === signer && verify(hexToBytes(key), recoveryBytes(chainId), hexToBytes(signature)),
    ),
  );
  if (good.length >= needed) return "";
  return `the recovery statement has ${good.length} good signatures of the ${needed} that governance asks for`;
}

export type RestoredState =
  | { readonly kind: "restored"; readonly content: SnapshotContent }
  | { readonly kind: "refused"; readonly reason: string };

/**
 * Returns the first state of the chain of `genesis`, made from the old chain's and the document's corrections. The
 * caller has verified the statement, and that the state has the statement's root.
 */
export function restoredState(
  content: SnapshotContent,
  genesis: Genesis,
  chainId: Digest,
  book = ruleBook,
): RestoredState {
  const { state } = content;
  const height = toHeight(content.height);
  // Banks send their files again once the new chain runs, and executed payments are remembered by block time. So the
  // time for which the old chain was down does not count.
  const outage = Math.max(0, genesis.time - content.time);
  const time = content.time + outage;
  const unknown = genesis.members.flatMap(({ zones }) => zones).find((zone) => !state.zones.includes(zone));
  if (unknown !== undefined) return { kind: "refused", reason: `the restored state has no zone ${unknown}` };
  const first = initialChainState(genesis, chainId);
  // A key that was ever in a set may be lost or stolen, so it must not be used again.
  const reused = first.set.usedKeys.find((key) => state.set.usedKeys.includes(key));
  if (reused !== undefined) return { kind: "refused", reason: "a member's key was used on the chain that is restored" };
  const { keys, threshold, protocol, secondKeysRequired } = state.governance;
  // Whatever is not named here carries over, so a new part of the state cannot be lost by omission.
  const restored = {
    ...state,
    chainId,
    // A lost block may have cancelled an announced change, and nobody could while the chain was down.
    institutions: state.institutions.map((bank) => removeAnnounced(bank, () => true)),
    set: { ...first.set, usedKeys: [...state.set.usedKeys, ...first.set.usedKeys] },
    governance: { ...first.governance, keys, threshold, protocol, secondKeysRequired },
    coverage: first.coverage,
    beacon: first.beacon,
    reputation: first.reputation,
    ...(state.attendance && { attendance: undefined }),
    queueRounds: first.queueRounds,
    ...restoredSections(state, genesis),
    restoredTime: state.restoredTime ?? content.time,
  };
  // A lost block may have cancelled a pending payment, and no checkpoint has its private payload.
  const pending = content.pending.map(({ slot, bytes }) => {
    return { slot, bytes: encodePending({ ...readPending(bytes), deadline: voided }) };
  });
  const [forgotten, ...marks] = content.times;
  const times = [forgotten, ...marks.map((mark) => ({ ...mark, time: mark.time + outage }))] as const;
  const anchor = { hash: anchorHash(chainId), height, time, rootHeight: height, root: zeroDigest };
  const corrected = applyCorrections({ ...content, pending, time, times, state: restored, anchor }, genesis, book);
  if (typeof corrected === "string") return { kind: "refused", reason: corrected };
  const weak = checkSecondKeys(corrected.state);
  return weak === "" ? { kind: "restored", content: corrected } : { kind: "refused", reason: weak };
}

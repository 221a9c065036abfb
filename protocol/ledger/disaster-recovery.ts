/**
 * Restores a chain from a checkpoint of another one whose validators and keys are lost: the statement by which its
 * governance set allows this, and the state that the new chain begins with.
 *
 * Accounts, institutions, governance, zones, money issued, the history and the executed keys carry over, so heights
 * continue and nothing executes twice. The chain's id, the validator set, epochs, coverage and the beacon start anew.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { concat } from "../codec/binary-reader-writer.ts";
import { domain } from "../codec/certificate.ts";
import { type Digest, height as toHeight, zeroDigest } from "../consensus/types.ts";
import { initialChainState } from "./chain-state.ts";
import { canonicalJson, type Genesis, type Recovery } from "./genesis.ts";
import { anchorHash } from "./genesis-parent-hash.ts";
import type { Governance } from "./governance-transaction.ts";
import type { SnapshotContent } from "./snapshot-codec.ts";

/** Returns the bytes that the governance set signs: the statement's hash under a domain of its own, 32 bytes. */
export function recoveryBytes(statement: Recovery["statement"]): Uint8Array {
  return sha256(concat(domain("recovery"), sha256(utf8ToBytes(canonicalJson(statement)))));
}

/**
 * Returns why the statement is not valid under the governance set of the restored state; "" if it is. Without
 * governance keys, an operator's signature is enough.
 */
export function checkRecoveryStatement(
  { statement, signatures }: Recovery,
  { keys, threshold, sites = [] }: Pick<Governance, "keys" | "threshold" | "sites">,
  verify: (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean,
): string {
  const bytes = recoveryBytes(statement);
  const [signers, needed] = keys.length > 0 ? [keys, threshold] : [sites.map(({ operator }) => operator), 1];
  const good = new Set(
    signatures.flatMap(({ key, signature }) => {
      const publicKey = signers[key];
      return publicKey !== undefined && verify(hexToBytes(publicKey), bytes, hexToBytes(signature)) ? [key] : [];
    }),
  );
  if (good.size < needed)
    return `the recovery statement has ${good.size} good signatures of the ${needed} that governance asks for`;
  if (statement.settledHeight < statement.height) return "the recovery statement settles less than it restores";
  return "";
}

export type RestoredState =
  | { readonly kind: "restored"; readonly content: SnapshotContent }
  | { readonly kind: "refused"; readonly reason: string };

/**
 * Returns the first state of the chain of `genesis`, made from the old chain's. The caller has verified the statement,
 * and that the state has the statement's root.
 */
export function restoredState(content: SnapshotContent, genesis: Genesis, chainId: Digest): RestoredState {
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
  const { zones, expiryWindow, duplicateWindow, institutions, governance, issued, settledPayments } = state;
  const set = { ...first.set, usedKeys: [...state.set.usedKeys, ...first.set.usedKeys] };
  const restored = {
    ...first,
    set,
    zones,
    expiryWindow,
    duplicateWindow,
    institutions,
    governance: { ...governance, sites: first.governance.sites, usedCards: first.governance.usedCards },
    issued,
    settledPayments,
  };
  const [forgotten, ...pending] = content.times;
  const times = [forgotten, ...pending.map((mark) => ({ ...mark, time: mark.time + outage }))] as const;
  const anchor = { hash: anchorHash(chainId), height, time, rootHeight: height, root: zeroDigest };
  return { kind: "restored", content: { ...content, time, times, state: restored, anchor } };
}

/** The section of chain state that says who governs, which proposals are open, and how the newest ones ended. */

import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import type { Site } from "../membership/site.ts";
import type { Protocol } from "../protocol-version.ts";
import type { Proposal } from "./action.ts";

export interface Governance {
  readonly threshold: number;
  /** ed25519 or hybrid public keys, hexadecimal. */
  readonly keys: readonly string[];
  /** Open proposals, oldest first. */
  readonly proposals?: readonly OpenProposal[] | undefined;
  readonly decisions?: readonly Decision[] | undefined;
  /** Approvals that no longer count: the proposal's short ID, the key, and until when that is remembered, ms. */
  readonly withdrawals?:
    | readonly { readonly id: string; readonly key: string; readonly expiresAt: number }[]
    | undefined;
  readonly protocol: Protocol;
  readonly secondKeysRequired?: true | undefined;
  /** In the order of their names. Absent if no operator runs a seat. */
  readonly sites?: readonly Site[] | undefined;
  /** `cardId` of the cards with which sites have joined. */
  readonly usedCards?: readonly string[] | undefined;
}

export type Governors = Pick<Governance, "threshold" | "keys">;

/** Returns the digest of the threshold and the keys, in any order; hexadecimal. */
export function governorsDigest({ threshold, keys }: Governors): string {
  return bytesToHex(sha256(utf8ToBytes([threshold, ...keys.toSorted()].join())));
}

export interface OpenProposal extends Proposal {
  /** Its digest, hexadecimal. */
  readonly id: string;
  /** The key that approved it first. The proposal takes its room, also after it has withdrawn. */
  readonly opener: string;
  /** Hexadecimal, in the order of arrival. */
  readonly approvals: readonly { readonly key: string; readonly signature: string }[];
}

/** How a proposal ended. */
export interface Decision {
  readonly id: string;
  readonly expiresAt: number;
  readonly granted: boolean;
  /** Hash of the transaction that executed it, whose receipt has the reason of a refusal. */
  readonly transaction?: string | undefined;
  /** Why it ended without being executed. */
  readonly reason?: string | undefined;
}

/** The newest decisions, from which operators learn outcomes. `memory.ts` prevents replays. */
export const maxDecisions = 512;

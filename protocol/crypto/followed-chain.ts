/** What a program that follows a chain without a pause, such as the archiver or an exporter, trusts at its start. */

import { tryParseJson } from "../../lib/json.ts";
import type { Digest } from "../consensus/types.ts";
import { parseAnchor, type VerifierClock } from "../ledger/proofs/trust-anchor.ts";
import { genesisAnchor, type TrustAnchor } from "../ledger/proofs/validator-set-handover.ts";
import { type Genesis, parseGenesis } from "../ledger/state/genesis.ts";
import { signatureChecks } from "./set-signature-checks.ts";

export interface FollowedChain {
  readonly genesis: Genesis;
  readonly chainId: Digest;
  /** The newest validator set that is trusted without stored state. */
  readonly anchor: TrustAnchor;
}

/** Takes the files' texts. Throws if the genesis document is invalid, or the anchor is not of its chain. */
export function followedChainOf(texts: { readonly genesis: string; readonly anchor?: string }): FollowedChain {
  const parsed = parseGenesis(tryParseJson(texts.genesis));
  if (parsed.kind === "refused") throw new Error(parsed.reasons.join("; "));
  const { genesis, chainId } = parsed;
  const recent = parseAnchor(tryParseJson(texts.anchor ?? ""));
  if (texts.anchor && recent?.config.chainId !== chainId) throw new Error("anchor: it is not of this chain");
  return { genesis, chainId, anchor: { ...genesisAnchor(genesis, chainId, signatureChecks), ...recent } };
}

/**
 * A follower does not let its anchor expire: the operator renews it, and validators would run out of space behind a
 * stopped archiver. Each reader of the archive checks the age of its own anchor.
 */
export const timelessClock: VerifierClock = { now: Number.MAX_SAFE_INTEGER, trustingPeriod: Number.POSITIVE_INFINITY };

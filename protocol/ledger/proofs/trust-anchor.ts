/**
 * How long a verifier trusts a validator set, and the file in which it keeps one (docs/reference/formats.md, Trust
 * anchor). Retired keys can sign any history with any dates, so only the verifier's own clock can end their authority.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { digest, type EpochConfig, type Header } from "../../consensus/types.ts";
import { canonicalJson } from "../canonical-json.ts";
import { genesisSchema } from "../state/genesis.ts";
import { parseValidatorSet } from "../state/state-schema.ts";
import { defaultTrustingPeriod } from "./trusting-period.ts";
import { type Refused, refuse, type TrustedSet, trustedSetOf } from "./validator-set-handover.ts";

/** How far a header may be ahead of the verifier's clock, ms. Verifiers' clocks are less exact than validators'. */
const maxClockLag = 300_000;

export interface VerifierClock {
  /** The verifier's own time, ms since the Unix epoch. */
  readonly now: number;
  /** ms; absent: `defaultTrustingPeriod`. */
  readonly trustingPeriod?: number | undefined;
}

/** Returns the time from which the set is no longer trusted, ms since the Unix epoch. */
export function expiryOf({ time }: Pick<TrustedSet, "time">, clock: VerifierClock): number {
  return time + (clock.trustingPeriod ?? defaultTrustingPeriod);
}

/** Returns the refusal if the set is no longer trusted; undefined while it is. */
export function checkExpiry(trusted: Pick<TrustedSet, "time">, clock: VerifierClock): Refused | undefined {
  const expiry = expiryOf(trusted, clock);
  if (clock.now < expiry) return undefined;
  return { ...refuse(`the trust anchor expired at ${new Date(expiry).toISOString()}`), undecided: "anchor-expired" };
}

/** Returns the refusal if the header is dated in the future, which would let its signers extend their own trust. */
export function checkHeaderTime({ time }: Pick<Header, "time">, { now }: VerifierClock): Refused | undefined {
  if (time <= now + maxClockLag) return undefined;
  const minutes = Math.floor((time - now) / 60_000);
  return { ...refuse(`it is dated ${minutes} minutes ahead of this machine's clock`), undecided: "ahead-of-clock" };
}

/**
 * Returns what two parties compare to know that they trust the same keys: 32 bytes, hexadecimal. It stays the same from
 * epoch to epoch until a key or a power changes.
 */
export function fingerprintOf({ chainId, faultModel, members }: EpochConfig, sealKeys: readonly string[] = []): string {
  const keys = members.map(({ blsKey, peerKey, power }, i) => ({
    blsKey,
    peerKey,
    power,
    ...(sealKeys[i] && { sealKey: sealKeys[i] }),
  }));
  return bytesToHex(sha256(utf8ToBytes(canonicalJson({ chainId, faultModel, members: keys }))));
}

const anchorSchema = z.strictObject({
  chainName: genesisSchema.shape.chainName,
  chainId: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .transform(digest),
  height: z.int().nonnegative(),
  time: z.iso.datetime().transform(Date.parse),
  set: z.unknown(),
  sealed: z.literal(true).optional(),
});

/** Returns the text of an anchor file. `sealed`: only seals may move it on. */
export function encodeAnchor(
  chainName: string,
  { config: { chainId }, set, height, time }: TrustedSet,
  sealed = false,
): string {
  return `${JSON.stringify({ chainName, chainId, height, time: new Date(time).toISOString(), set, ...(sealed && { sealed }) })}\n`;
}

/** Reads the JSON value of an anchor file; undefined if it is none. Its content is trusted, not verified. */
export function parseAnchor(
  document: unknown,
): (TrustedSet & { readonly chainName: string; readonly sealed?: true }) | undefined {
  const { data } = anchorSchema.safeParse(document);
  const set = data && parseValidatorSet(data.set);
  return set && { ...trustedSetOf(set, data), chainName: data.chainName, ...(data.sealed && { sealed: true }) };
}

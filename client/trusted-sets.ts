/**
 * The validator sets that the light client trusts, each for one trusting period by the reader's clock.
 *
 * When the newest has expired, after a long hibernation or with a lost anchor, signatures alone prove nothing. Each pod
 * then shows its own path from that set, and trust resumes once more than a third of their seats arrive at the same keys.
 */
import { createCache } from "../lib/cache.ts";
import type { Header } from "../protocol/consensus/types.ts";
import { signatureChecks } from "../protocol/crypto/set-signature-checks.ts";
import { type AnchorReport, advanceTrust, followReport } from "../protocol/ledger/proofs/chain-report-verification.ts";
import { checkExpiry, fingerprintOf } from "../protocol/ledger/proofs/trust-anchor.ts";
import { type Refused, refuse, type TrustedSet } from "../protocol/ledger/proofs/validator-set-handover.ts";
import { equalTrust, isBelieved } from "./trust.ts";

export interface TrustOptions {
  /** Returns the reader's time, ms since the Unix epoch. */
  readonly now: () => number;
  /** Returns the names of the pods that are asked. */
  readonly sources: () => readonly string[];
  /** Returns the seat of a pod, which has two during a replacement. By default each pod is a seat. */
  readonly seatOf?: (source: string) => string;
}

/** Number of epochs whose sets are kept; validators that lag behind are in one of them. */
const epochsKept = 64;

interface Entry {
  readonly trusted: TrustedSet;
  /** The newest block that the set has finalized, never dated after the reader's clock. */
  seen: Pick<TrustedSet, "height" | "time">;
  /** When the pods last agreed on the set, ms since the Unix epoch; 0: never. */
  readonly agreedAt: number;
}

export function createTrustedSets(first: TrustedSet, { now, sources, seatOf }: TrustOptions) {
  const entries = createCache<number, Entry>(epochsKept);
  const agreement = createAgreement(sources, seatOf);
  const seenAt = ({ height, time }: Entry["seen"]) => ({ height, time: Math.min(time, now()) });
  const isExpired = ({ seen, agreedAt }: Entry) =>
    checkExpiry({ time: Math.max(seen.time, agreedAt) }, { now: now() }) !== undefined;
  function remember(trusted: TrustedSet, agreedAt = 0): Entry {
    const entry = { trusted, seen: seenAt(trusted), agreedAt };
    entries.set(trusted.config.epoch, entry);
    return entry;
  }
  let newest = remember(first);

  /** Follows the report's handovers as far as they lead. Returns the refusal if one is invalid. */
  function follow(header: Header, report: AnchorReport, source: string): Refused | undefined {
    if (isExpired(newest)) {
      const result = agreement.add(source, newest.trusted, report);
      if (result?.kind !== "agreed") return result;
      newest = remember(result.trusted, now());
    }
    if (header.epoch <= newest.trusted.config.epoch) return undefined;
    for (const bytes of report.handovers) {
      const result = advanceTrust(newest.trusted, bytes, signatureChecks);
      if (result.kind === "refused") return result;
      if (result.kind === "trusted") newest = remember(result.next, newest.agreedAt);
    }
    return undefined;
  }

  return {
    newest: () => newest.trusted,
    isExpired: () => isExpired(newest),
    /** Returns the newest set with the newest block that it has finalized. */
    anchor: (): TrustedSet => ({ ...newest.trusted, ...newest.seen }),
    setOf: (epoch: number) => entries.peek(epoch)?.trusted,
    trustedEpoch: (source: string) => (agreement.reachedBy(source) ?? newest.trusted).config.epoch,
    /** Returns the set that must have signed the report's header; undefined if none is trusted for it. */
    signersOf(header: Header, report: AnchorReport, source: string) {
      const broken = follow(header, report, source);
      const entry = entries.peek(header.epoch);
      if (!entry || isExpired(entry)) return broken;
      if (entry !== newest && header.height > newest.trusted.height)
        return refuse(`its header continues epoch ${header.epoch}, which has ended`);
      return { kind: "trusted", trusted: entry.trusted } as const;
    },
    /** Extends the trust in the set that has finalized this verified header. */
    finalized(header: Header): void {
      const entry = entries.peek(header.epoch);
      if (entry === newest && header.height > entry.seen.height) entry.seen = seenAt(header);
    },
  };
}

/** Follows each pod's path from an expired set separately, until enough of them end at the same keys. */
function createAgreement(sources: TrustOptions["sources"], seatOf = (source: string) => source) {
  /** `fingerprint`: "" until the path has reached the pod's newest header. */
  const paths = new Map<string, { readonly trusted: TrustedSet; readonly fingerprint: string }>();
  return {
    reachedBy: (source: string) => paths.get(source)?.trusted,
    add(source: string, expired: TrustedSet, report: AnchorReport) {
      const result = followReport(paths.get(source)?.trusted ?? expired, report, signatureChecks);
      if (result.kind === "refused") return result;
      const trusted = result.next;
      const fingerprint = result.kind === "reached" ? fingerprintOf(trusted.config) : "";
      paths.set(source, { trusted, fingerprint });
      const all = sources();
      for (const name of paths.keys()) if (!all.includes(name)) paths.delete(name);
      const agreeing = all.filter((name) => paths.get(name)?.fingerprint === fingerprint);
      if (fingerprint === "") return undefined;
      if (!isBelieved(equalTrust(all.map(seatOf)), agreeing.map(seatOf))) return undefined;
      paths.clear();
      return { kind: "agreed", trusted } as const;
    },
  };
}

/** What scans of a bank's blocks take and give. */
import type { KnownPayment, SearchScope, Side } from "./known-payment.ts";

export interface ScanFilter {
  /** Default: both. */
  readonly side?: Side | undefined;
  /** Only received payments of this institution are fetched. */
  readonly sender?: number | undefined;
  readonly messageIdHash?: Uint8Array | undefined;
  /** Only messages with this receipt code, which is not 0, are fetched. */
  readonly withCode?: number | undefined;
  /** Adds what a bank was shown, but can neither return nor recall: files that were refused whole, and holds to it. */
  readonly isForDesk?: boolean | undefined;
  /** Outside these heights, what was booked is not wanted, and its messages are not fetched. */
  readonly bookedWithin?: readonly [first: number, last: number] | undefined;
  readonly isWanted: (payment: KnownPayment) => boolean;
}

export interface Scanned {
  /** Newest first. One that was pending appears once, with its newest receipt. */
  readonly payments: readonly KnownPayment[];
  /** The lowest height that was read. */
  readonly first: number;
  /** The greatest height whose block or personal data is no longer kept; 0 if all was there. */
  readonly unreadUpTo: number;
  /** True if a source has failed below `first`. */
  readonly isStalled: boolean;
}

interface DeepScan {
  /** The same for each resend, and for no other scan of the bank. */
  readonly name: string;
  readonly span: readonly [first: number, last: number];
  /** Only received payments stay as they were found. */
  readonly filter: Omit<ScanFilter, "side">;
  readonly isEnough: (found: readonly KnownPayment[]) => boolean;
}

/** Scans received payments. Resolves with undefined until it has enough, or has read the whole span. */
export type DeepScanner = (scope: SearchScope, scan: DeepScan) => Promise<Scanned | undefined>;

/**
 * The protocol versions: which rules of state transition are in force, and which come next. They are chain state that
 * only governance changes.
 */
import { z } from "zod";

export interface Protocol {
  /** The version in force. */
  readonly version: number;
  /** First height of the version from which peer keys may vote; absent before it, and if the chain began with it. */
  readonly peerVotesFrom?: number | undefined;
  /** The next version, already granted, with its first height. */
  readonly next?: { readonly version: number; readonly height: number } | undefined;
}

/** The part of the governance state that holds the protocol. */
interface ProtocolState {
  readonly protocol?: Protocol | undefined;
}

const number = z.int().min(1);
export const protocolSchema = z.strictObject({
  version: number,
  peerVotesFrom: number.optional(),
  next: z.strictObject({ version: number, height: number }).optional(),
});

/** Protocol of a chain whose governance never changed it. The state does not contain it then. */
const first: Protocol = { version: 1 };

export const protocolOf = ({ protocol = first }: ProtocolState): Protocol => protocol;

/** Returns the protocol version for the block at this height. */
export function versionAt(governance: ProtocolState, height: number): number {
  const { version, next } = protocolOf(governance);
  return next && height >= next.height ? next.version : version;
}

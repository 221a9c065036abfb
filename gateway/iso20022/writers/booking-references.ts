/** The references of a booking, which are the same in its notification and in every statement. */
import { hash } from "node:crypto";
import { memoize } from "../../../lib/memoize.ts";
import type { Booking } from "../../../protocol/ledger/bookings.ts";
import { hubName } from "../../../protocol/ledger/state/links/peer.ts";
import { escapeXml } from "../escape.ts";

/** A reference has 35 characters, too few for a chain's name. The chain's id would change with a restore. */
const prefixOf = memoize((chain: string) => (chain === hubName ? "" : `${hash("sha256", chain).slice(0, 12)}-`));

/** Returns the `AcctSvcrRef` of one side of a booking. It is unique over all linked chains. */
export const entryReference = (
  chain: string,
  { height, index }: Pick<Booking, "height" | "index">,
  isCredit: boolean,
) => `${prefixOf(chain)}${height}-${index}${isCredit ? "C" : "D"}`;

/** Returns the `NtryRef` of an account's entry with this running number. Each shard has a series of its own. */
export const entryNumber = (chain: string, number: number) => `${prefixOf(chain)}${number}`;

const FORM = /^((?:[0-9a-f]{12}-)?)([1-9]\d{0,14})-(\d{1,9})([CD])$/;

/** Reads an `entryReference`; undefined if the text is none of this chain. */
export function parseEntryReference(chain: string, text: string) {
  const [, prefix, height, index, side] = FORM.exec(text) ?? [];
  return prefix === prefixOf(chain)
    ? { height: Number(height), index: Number(index), isCredit: side === "C" }
    : undefined;
}

/**
 * Returns what an entry says of a booking by governance. Its reference may be too long for `EndToEndId`, so the note,
 * which is XML, always has all of it.
 */
export const governedMovement = (kind: Booking["kind"], reference = "") => ({
  note: `Governance: ${kind}${reference && `, reference ${escapeXml(reference)}`}`,
  endToEndId: reference.length <= 35 ? reference : undefined,
});

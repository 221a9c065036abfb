/** Selects among links: the seals that are kept for each change of the seal keys or powers, ascending by epoch. */
import type { ValidatorSet } from "../ledger/state/chain-state.ts";
import { type Seal, sealLength, vouchesFor } from "./seal.ts";

/** Leaves room for the proof and a directory in one response. */
const maxPathBytes = 12 << 20;

/** Returns the newest seals that fit. */
function newestWithin(seals: readonly Seal[], maxBytes: number): readonly Seal[] {
  let bytes = 0;
  const tooOld = seals.findLastIndex((seal) => {
    bytes += sealLength(seal);
    return bytes > maxBytes;
  });
  return seals.slice(tooOld + 1);
}

/** Drops each seal whose successor the set trusted so far vouches for. */
function shorten(from: ValidatorSet, seals: readonly Seal[]): Seal[] {
  const path: Seal[] = [];
  for (const [i, seal] of seals.entries()) {
    const next = seals[i + 1];
    if (!next || !vouchesFor(path.at(-1)?.validators ?? from, next)) path.push(seal);
  }
  return path;
}

/** Returns the newest known set up to an epoch. */
export const linkedSetAt = (genesis: ValidatorSet, links: readonly Seal[], epoch: number): ValidatorSet =>
  links.findLast(({ header }) => header.epoch <= epoch)?.validators ?? genesis;

/** Returns few seals that lead from the set of epoch `from` to `last`, which is included; of too many, the newest. */
export function sealPath(genesis: ValidatorSet, links: readonly Seal[], from: number, last: Seal): readonly Seal[] {
  const between = links.filter(({ header }) => header.epoch > from && header.epoch <= last.header.epoch);
  return newestWithin(shorten(linkedSetAt(genesis, links, from), [...between, last]), maxPathBytes);
}

/** Returns the links that the set before them does not vouch for. */
export const findGaps = (genesis: ValidatorSet, links: readonly Seal[]) =>
  links
    .map((link, i) => ({ before: links[i - 1]?.validators ?? genesis, link }))
    .filter(({ before, link }) => !vouchesFor(before, link));

/** Beyond `maxBytes`, keeps only the path from genesis; if that is too long as well, its newest part. */
export function thinLinks(genesis: ValidatorSet, links: readonly Seal[], maxBytes: number): readonly Seal[] {
  return newestWithin(links, maxBytes).length === links.length
    ? links
    : newestWithin(shorten(genesis, links), maxBytes);
}

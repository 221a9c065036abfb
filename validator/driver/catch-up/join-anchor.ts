/** Decides whether a starting validator may still believe the validator set on its volume, or that of genesis. */
import type { EpochConfig } from "../../../protocol/consensus/types.ts";
import { checkExpiry, fingerprintOf } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import type { TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { DriverOptions } from "../options.ts";

/**
 * Returns the anchor to join by, if the validator's own set has expired and the anchor shows that keys have changed
 * since. Without such an anchor the validator goes on, because a chain that stood still for weeks must start again.
 */
export function chooseJoinAnchor(
  { chain: { anchor }, store, clock, observe }: DriverOptions,
  own: EpochConfig,
): TrustedSet | undefined {
  const now = clock.now().wall;
  const time = Math.max(own.anchor.time, store.recovered.checkpoint?.proof?.block.header.time ?? 0);
  if (!checkExpiry({ time }, { now })) return undefined;
  if (!anchor || checkExpiry(anchor, { now }))
    observe({ kind: "trust-expired", epoch: Math.max(own.epoch, anchor?.config.epoch ?? 0) });
  const isSuperseded = anchor && anchor.config.epoch > own.epoch && fingerprintOf(anchor.config) !== fingerprintOf(own);
  return isSuperseded ? anchor : undefined;
}

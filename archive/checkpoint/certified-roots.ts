/** Finds the newest state of a replay whose root a quorum has signed, following the validator set through its epochs. */

import type { Certificate, Digest, EpochConfig, Header } from "../../protocol/consensus/types.ts";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import type { SettlementLedger } from "../../protocol/ledger/block-execution.ts";
import type { FinalBlock } from "../../protocol/ledger/proofs/final-blocks.ts";
import type { Handover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { finalizes, passTrust, verifyHandover } from "../../protocol/ledger/proofs/validator-set-handover.ts";

export interface ReachedState {
  readonly height: number;
  readonly root: Digest;
  /** Time of the block at that height, ms since the Unix epoch. */
  readonly time: number;
}

/** A certificate for a state, and the set that must have signed it. */
interface Claim {
  readonly state: ReachedState;
  readonly finalization: Certificate;
  readonly signers: EpochConfig;
}

/** `ledger` stands at a verified checkpoint. */
export function trackCertifiedRoots(ledger: SettlementLedger) {
  function present(): ReachedState {
    const { height, root } = ledger.executed;
    return { height, root, time: ledger.stateAt(height)!.position.time };
  }
  let certified = present();
  let trusted: EpochConfig = ledger.epochConfig;
  /** The states above `certified`, by height. */
  const computed = new Map<number, ReachedState>();
  /** The certificates that are not verified yet. Each takes milliseconds to verify. */
  let claims: Claim[] = [];
  /** The handovers that have not been tried yet, ascending by epoch. */
  let offered: Handover[] = [];

  function accept(state: ReachedState): void {
    certified = state;
    for (const height of computed.keys()) if (height <= state.height) computed.delete(height);
    claims = [];
  }

  /** A validator can leave out all but a range's last certificate, whose signers may all be new since the range began. */
  function followHandoversTo(epoch: number): void {
    const later = offered.findIndex(({ header }) => header.epoch > epoch);
    const due = offered.splice(0, later < 0 ? offered.length : later);
    trusted = passTrust(signatureChecks, { config: trusted }, due).trusted.config;
  }

  /** A forged block could install any set, so members of the set before must have signed for the new one. */
  function enterEpoch(header: Header, finalization: Certificate, state: ReachedState): void {
    const proof = ledger.stateProof(state.height, state.height);
    const next = proof && verifyHandover(signatureChecks, trusted, { ...proof, header, finalization });
    if (next?.kind !== "trusted") return;
    trusted = next.config;
    accept(state);
  }

  return {
    /** Takes an archive's handovers, ascending by epoch. Each is verified when the replay reaches its epoch. */
    offer(handovers: readonly Handover[]): void {
      offered = [...handovers];
    },
    /** Call it after each block that the ledger has executed. */
    executed: () => void computed.set(ledger.executed.height, present()),
    /** Takes note of a block's header. Returns a sentence if it names another root than the ledger has computed. */
    compare({ block: { header }, finalization }: FinalBlock): string | undefined {
      const state = computed.get(header.rootHeight);
      if (!state) return undefined;
      if (state.root !== header.root)
        return `the archive's blocks up to ${state.height} do not give the state root that block ${header.height} names: they are forged, or this release executes them differently`;
      if (!finalization || !finalizes(header, finalization)) return undefined;
      followHandoversTo(header.epoch);
      if (header.epoch === trusted.epoch) claims.push({ state, finalization, signers: trusted });
      else enterEpoch(header, finalization, state);
      return undefined;
    },
    /** Returns the newest certified state, and whether a certificate for a later one was invalid. */
    verify(): { readonly certified: ReachedState; readonly sawForgery: boolean } {
      claims.sort((a, b) => a.state.height - b.state.height);
      const good = claims.findLast((each) => signatureChecks.verifyCertificate(each.finalization, each.signers));
      const sawForgery = good !== claims.at(-1);
      if (good) accept(good.state);
      claims = [];
      return { certified, sawForgery };
    },
  };
}

/**
 * Fetches the handovers from genesis to the present epoch, if this validator lacks some. It makes its own only for
 * epochs that it follows live, not for those that it executes while it catches up. Without them, nobody could join the
 * chain or verify it from genesis once every seat has been replaced twice.
 */
import { backoffDelayMs } from "../../../lib/async/backoff.ts";
import { memberKeys } from "../../../protocol/crypto/bls.ts";
import { fingerprintOf } from "../../../protocol/ledger/proofs/trust-anchor.ts";
import { createMemoryIds } from "../../../protocol/ledger/state/remembered-ids/in-memory.ts";
import { ledgerFromGenesis } from "../chain/open-ledger.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { BackfillOptions } from "./backfill.ts";
import { followHandovers, openHandoverSource } from "./handover-transfer.ts";
import { beginTransfer } from "./minimum-rate-transfer.ts";

export interface HandoverBackfillOptions extends BackfillOptions {
  /** Returns whether the stored handovers lead from genesis to this epoch. */
  readonly leadsFromGenesis: (epoch: number) => boolean;
}

/** The interval doubles after each round in which no peer has helped. */
const polling = { initialMs: 5_000, maxMs: 320_000 };
const maxTransferMs = 20_000;

/** `stop` resolves when no write is under way. */
export function createHandoverBackfill(options: HandoverBackfillOptions): { stop(): Promise<void> } {
  const { clock, store, guard, chain, keys } = options;
  let stopped = false;
  /** The newest epoch to which the way is known to be whole. */
  let reached = 0;
  let misses = 0;
  let writing: Promise<void> = Promise.resolve();
  let cancel = clock.after(polling.initialMs, run);

  /** Returns whether the peer has given the way to this validator's own set. */
  async function fetchFrom(peer: PeerName): Promise<boolean> {
    const { config } = keys();
    const source = await openHandoverSource(beginTransfer(options, peer, maxTransferMs));
    if (!source) return false;
    const genesis = memberKeys(ledgerFromGenesis(chain, createMemoryIds()).epochConfig);
    const path = await followHandovers(config.epoch, genesis, source.fetch);
    if (path.kind === "byzantine") options.penalizePeer(peer, path.reason);
    if (path.kind !== "path" || fingerprintOf(path.keys.config) !== fingerprintOf(config)) return false;
    for (const { epoch, bytes } of path.handovers) {
      if (stopped) return false;
      writing = store.saveHandover(epoch, bytes);
      await writing;
    }
    return true;
  }

  async function step(): Promise<void> {
    const { epoch } = keys().config;
    // Its own handover to the present epoch shows that this validator has caught up.
    if (epoch === reached || !store.handovers.has(epoch) || !guard.healthy) return;
    const peers = options.peers();
    const peer = peers[misses % peers.length];
    const isWhole = options.leadsFromGenesis(epoch) || (peer !== undefined && (await fetchFrom(peer)));
    [reached, misses] = isWhole ? [epoch, 0] : [reached, misses + 1];
  }

  function run(): void {
    step()
      .catch((error: unknown) => {
        if (!guard.report(error)) throw error;
      })
      .then(() => {
        const rounds = Math.floor(misses / Math.max(1, options.peers().length));
        if (!stopped) cancel = clock.after(backoffDelayMs(polling, rounds + 1), run);
      }, options.onFatal);
  }

  return {
    stop() {
      stopped = true;
      cancel();
      // The writer handles a failure; here the write only has to be over.
      return writing.catch(() => {});
    },
  };
}

/**
 * Fetches the leaves of the eras that closed before this validator joined, newest first, so that saved proofs can still
 * be refreshed after every seat was replaced. Each era is checked against its root in the ledger's state.
 */
import { createWriter } from "../../../protocol/codec/binary-reader-writer.ts";
import type { History } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import { findMissingEra, saveEra } from "../execution/receipt-history-store.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { BackfillOptions } from "./backfill.ts";
import type { TransferPorts } from "./minimum-rate-transfer.ts";

/** Delay before the first request, ms: catching up goes first. */
const initialDelayMs = 5_000;
/** Delay when nothing is missing, ms. */
const idleDelayMs = 60_000;
/** Delay between two eras, ms: 4 MiB a second. */
const eraDelayMs = 32;
/** Delay after an era that no peer has, ms. Older ones are still asked for, because the gap may be a single era. */
const missDelayMs = 1_000;
/** Number of such eras in a row after which the search begins again at the newest. */
const maxMisses = 8;

/** Returns a closed era's leaves, verified; undefined if the peer does not give them. Wrong ones are penalized. */
export async function requestEraLeaves(
  { network, limits, penalizePeer }: TransferPorts & Pick<BackfillOptions, "penalizePeer">,
  history: History,
  peer: PeerName,
  era: number,
): Promise<Uint8Array | undefined> {
  const request = createWriter(8);
  request.u64(era);
  const reply = await network.request(peer, "fetch-leaves", request.finish(), limits.requestTimeoutMs);
  if (reply.kind !== "ok" || reply.bytes.length === 0) return undefined;
  if (history.hasEra(era, reply.bytes)) return reply.bytes;
  penalizePeer(peer, "leaves that are not those of the era");
  return undefined;
}

/** `stop` resolves when no write is under way. */
export function createEraBackfill(options: BackfillOptions): { stop(): Promise<void> } {
  const { clock, store, guard, ledger } = options;
  let stopped = false;
  let next = Number.POSITIVE_INFINITY;
  let misses = 0;
  /** Position of the peer to ask first. It stays while that peer helps. */
  let turn = 0;
  let writing: Promise<void> = Promise.resolve();
  let cancel = clock.after(initialDelayMs, run);

  async function fetchEra(era: number): Promise<Uint8Array | undefined> {
    const peers = options.peers();
    for (let asked = 0; asked < peers.length && !stopped; asked++, turn++) {
      const peer = peers[turn % peers.length] as string;
      const leaves = await requestEraLeaves(options, ledger().history, peer, era);
      if (leaves) return leaves;
    }
    return undefined;
  }

  /** Returns the delay before the next step. */
  async function step(): Promise<number> {
    const era = findMissingEra(store, ledger(), next);
    if (era < 0 || misses === maxMisses || !guard.healthy || !store.history.hasRoomForLeaves) {
      next = Number.POSITIVE_INFINITY;
      misses = 0;
      return idleDelayMs;
    }
    const leaves = await fetchEra(era);
    next = era - 1;
    misses = leaves ? 0 : misses + 1;
    if (!leaves || stopped) return missDelayMs;
    try {
      writing = saveEra(store, era, leaves);
      await writing;
      return eraDelayMs;
    } catch (error) {
      // A full disk has no room for old eras; any other fault is the volume's.
      const isFull = error instanceof StorageFaultError && error.fault.kind === "no-space";
      if (!isFull && !guard.report(error)) throw error;
      return idleDelayMs;
    }
  }

  function run(): void {
    step().then((delayMs) => {
      if (!stopped) cancel = clock.after(delayMs, run);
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

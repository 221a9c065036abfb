/** A store of audit trails. Each is filled from the validators and has its own cursors, so none waits for another. */

import { isDeepStrictEqual } from "node:util";
import { anySignal } from "../../lib/async/any-signal.ts";
import { readTls } from "../../lib/service/tls-files.ts";
import { type Failure, StoreError } from "../../protocol/checkpoint/errors.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { demandedLock, strongestLock } from "../../protocol/ledger/state/institutions/locks.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import { withLeastLock } from "../stores/least-lock.ts";
import { archiveTrails } from "../trails/trail-archive.ts";
import type { ArchiverConfig } from "./config.ts";
import { openConnections } from "./connections.ts";
import { fetchCurrentControls } from "./current-controls.ts";
import { type Destination, openStore } from "./destination.ts";
import { leastTrailBytes } from "./retention.ts";
import { trimTrails } from "./trail-retention.ts";

const trailIntervalMs = 60_000;
const trailTimeoutMs = 600_000;

interface TrailContext {
  readonly config: () => ArchiverConfig;
  readonly chain: () => FollowedChain;
  /** Returns the destination that says which epoch and controls the chain has. */
  readonly serving: () => Destination;
  readonly signal: AbortSignal;
  readonly log: Log;
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
}

/** `destination`: the archive that the trails belong to. `onProblem` is told of a trail that a validator has rewritten. */
export async function openTrailStore(
  { trails, destination }: Readonly<Record<"trails" | "destination", ArchiverConfig["destination"]>>,
  onProblem: (message: string) => void,
  { config, chain, serving, signal: stopping, log, now }: TrailContext,
) {
  function lock() {
    const { institutions } = serving().snapshot?.directory ?? chain().genesis;
    const isInArchive = isDeepStrictEqual(trails, destination);
    return strongestLock([
      demandedLock(institutions, "backupLock"),
      isInArchive ? demandedLock(institutions, "lock") : null,
    ]);
  }
  function connect() {
    const { tls } = config();
    return openConnections(config(), tls && readTls(tls), stopping);
  }
  const store = withLeastLock(await openStore(trails, stopping), lock);
  let last = { epoch: -1, at: 0 };
  let fault = "";
  return {
    store,
    /** Says why the last pass could not use the store; "" if it could. */
    fault: () => fault,
    /**
     * Files the trails if that is due. Each pass stores partly filled files, so passes are rare, except after a change
     * of epoch: former members wait for one before they are removed.
     */
    async file(): Promise<void> {
      const epoch = serving().snapshot?.newest.header.epoch ?? 0;
      const at = performance.now();
      if (epoch === last.epoch && at < last.at + trailIntervalMs) return;
      const signal = anySignal(stopping, AbortSignal.timeout(trailTimeoutMs));
      const onUnread = ({ message }: Failure) => log("archive-failed", { error: message });
      using connections = connect();
      try {
        const { chainId } = chain();
        await archiveTrails({ store, chainId, trailSources: connections.own(), onProblem: onUnread, signal });
        last = { epoch, at };
        fault = "";
      } catch (error) {
        // A refused trail is the fault of a validator.
        const isRefused = error instanceof StoreError && error.reason === "TrailRefused";
        if (isRefused) onProblem(error.message);
        fault = error instanceof StoreError && !isRefused ? error.message : "";
        throw error;
      }
    },
    /** Deletes the oldest records beyond `trailBytes`, as far as the chain's controls permit. */
    async trim(): Promise<void> {
      const { validators, trailBytes } = config();
      if (trailBytes === undefined) return;
      const archive = serving();
      await archive.refresh();
      if (!archive.snapshot) return;
      using connections = connect();
      const current = await fetchCurrentControls(chain(), connections.own(), archive.snapshot, now);
      if (current.kind === "withheld") return;
      const maxBytes = Math.max(trailBytes, leastTrailBytes(current.banks));
      if (!Number.isFinite(maxBytes)) return;
      for (const { identity } of validators)
        if (!stopping.aborted) await trimTrails(store, `audit/${chain().chainId}/${identity}`, maxBytes);
    },
  };
}

/** Polls validators for the chain's directory, and detects when they have moved to another chain. */

import type { Logger } from "pino";
import type { Validator } from "../../client/validator-pool.ts";
import { anySignal } from "../../lib/async/any-signal.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import type { Directory } from "./participant-directory.ts";
import { confirmPolicies, fetchDirectory } from "./validator-client.ts";

export interface DirectoryWatch {
  /** The newest directory that enough validators agreed on; undefined until then. */
  readonly newest: Directory | undefined;
  /** The same, but undefined once validators are on another chain: what is in memory may be undone there. */
  readonly served: Directory | undefined;
  /** What `chainTime` returned before it was requested. Later blocks may have changed it. */
  readonly asOf: number;
  /** True when enough validators agreed at the last request. */
  readonly isReachable: boolean;
  /** Returns for how long it has been asking without an agreed answer, ms; 0 if it has one. */
  readonly unansweredMs: () => number;
  /** Resolves when the validators are on a different chain than before. */
  readonly outdated: Promise<void>;
  readonly running: Promise<void>;
  /** Asks again soon, because the directory seems to be stale. */
  readonly refresh: () => void;
}

export interface DirectoryWatchOptions {
  readonly validators: readonly Validator[];
  readonly unlistedPower: () => number;
  /** Returns the time of the newest block that the gateway has, ms since the Unix epoch. */
  readonly chainTime: () => number;
  /** Prepares the gateway for its chain. It is called again until it returns true. */
  readonly prepare: (directory: Directory) => Promise<boolean>;
  /** A directory that fails this counts as no answer. */
  readonly isCredible: (directory: Directory) => boolean;
  /** Returns whether callers are admitted by this chain's word now, so that a revocation must be heard of at once. */
  readonly decidesAccess: () => boolean;
  readonly log: Logger;
  /** Timeout of one request, ms. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called after each request. */
  readonly onPoll: () => void;
}

const POLL_INTERVAL_MS = 5_000;
/** Between polls, validators are asked this often whether a policy has changed. */
const CONFIRM_INTERVAL_MS = 1_000;
const RETRY_DELAY_MS = 300;

export function watchDirectory(options: DirectoryWatchOptions): DirectoryWatch {
  const { validators, prepare, log, timeoutMs, signal } = options;
  const outdated = Promise.withResolvers<void>();
  const none = undefined as Directory | undefined;
  const watch = { newest: none, served: none, asOf: 0, isReachable: false };
  let stale = new AbortController();
  let wasCredible = true;
  let askedAt: number | undefined;
  /**
   * How long a poll waits for the policies that validators have reported, ms; 0 if they have reported no others. It
   * begins short and doubles, since correct validators may have answered just before the change while another hangs.
   */
  let patienceMs = 0;

  /** Resolves when the next poll is due, or the directory seems to be stale. */
  async function rest(directory: Directory): Promise<void> {
    const wake = anySignal(signal, stale.signal);
    await sleep(CONFIRM_INTERVAL_MS - RETRY_DELAY_MS, wake);
    for (let rested = CONFIRM_INTERVAL_MS; rested < POLL_INTERVAL_MS; rested += CONFIRM_INTERVAL_MS) {
      if (signal.aborted || (wake.aborted && patienceMs === 0)) return;
      if (options.decidesAccess()) {
        askedAt ??= performance.now();
        const verdict = await confirmPolicies(validators, CONFIRM_INTERVAL_MS, directory);
        if (verdict === "other") patienceMs = Math.min(2 * patienceMs || CONFIRM_INTERVAL_MS, timeoutMs);
        if (verdict !== "same") return;
      }
      askedAt = undefined;
      patienceMs = 0;
      await sleep(CONFIRM_INTERVAL_MS, wake);
    }
  }

  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      const { newest } = watch;
      stale = new AbortController();
      const time = options.chainTime();
      askedAt ??= performance.now();
      const agreed = await fetchDirectory(validators, timeoutMs, options.unlistedPower(), newest, patienceMs);
      const isCredible = agreed && options.isCredible(agreed);
      if (isCredible === false && wasCredible)
        log.error({ claims: agreed?.name }, "the directory has another name, or other banks than the hub's");
      wasCredible = isCredible ?? wasCredible;
      const found = isCredible && (newest || (await prepare(agreed))) ? agreed : undefined;
      if (found && newest && !bytesEqual(found.chainId, newest.chainId)) {
        log.warn({ restored: found.restored?.height }, "the validators are on a different chain than before");
        watch.served = undefined;
        return outdated.resolve();
      }
      if (found && !newest) log.info({ institutions: found.institutions.size }, "directory agreed");
      if (found) watch.asOf = time;
      if (found && found.revision !== newest?.revision) patienceMs = 0;
      // Policies that validators dispute are no answer.
      if (found && patienceMs === 0) askedAt = undefined;
      watch.isReachable = found !== undefined;
      watch.newest = watch.served = found ?? newest;
      options.onPoll();
      await sleep(RETRY_DELAY_MS, signal);
      if (found) await rest(found);
    }
  };
  const unansweredMs = () => (askedAt === undefined ? 0 : performance.now() - askedAt);
  return Object.assign(watch, {
    unansweredMs,
    outdated: outdated.promise,
    refresh: () => stale.abort(),
    running: run(),
  });
}

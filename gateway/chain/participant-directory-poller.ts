/** Polls validators for the chain's directory, and detects when they have moved to another chain. */
import type { Logger } from "pino";
import type { Validator } from "../../client/validator-pool.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import type { Directory } from "./participant-directory.ts";
import { fetchDirectory } from "./validator-client.ts";

export interface DirectoryWatch {
  /** The newest directory that enough validators agreed on; undefined until then. */
  readonly newest: Directory | undefined;
  /** The same, but undefined once validators are on another chain: what is in memory may be undone there. */
  readonly served: Directory | undefined;
  /** What `chainTime` returned before it was requested. Later blocks may have changed it. */
  readonly asOf: number;
  /** True when enough validators agreed at the last request. */
  readonly isReachable: boolean;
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
  readonly log: Logger;
  /** Timeout of one request, ms. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called after each request. */
  readonly onPoll: () => void;
}

const POLL_INTERVAL_MS = 5_000;
const RETRY_DELAY_MS = 300;

export function watchDirectory(options: DirectoryWatchOptions): DirectoryWatch {
  const { validators, prepare, log, timeoutMs, signal } = options;
  const outdated = Promise.withResolvers<void>();
  const none = undefined as Directory | undefined;
  const watch = { newest: none, served: none, asOf: 0, isReachable: false };
  let stale = new AbortController();
  let wasCredible = true;
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      const { newest } = watch;
      stale = new AbortController();
      const time = options.chainTime();
      const agreed = await fetchDirectory(validators, timeoutMs, options.unlistedPower());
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
      watch.isReachable = found !== undefined;
      watch.newest = watch.served = found ?? newest;
      options.onPoll();
      await sleep(RETRY_DELAY_MS, signal);
      if (found) await sleep(POLL_INTERVAL_MS - RETRY_DELAY_MS, AbortSignal.any([signal, stale.signal]));
    }
  };
  return Object.assign(watch, { outdated: outdated.promise, refresh: () => stale.abort(), running: run() });
}

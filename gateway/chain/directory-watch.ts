/** Asks validators for the chain's directory again and again, and notices when they are of another chain. */
import type { Logger } from "pino";
import { pause } from "../../lib/async/sleep.ts";
import type { Records } from "../store/chain-folders.ts";
import { fetchDirectory, type Validator } from "./client.ts";
import type { Directory } from "./directory.ts";

export interface DirectoryWatch {
  /** The newest directory that enough validators agreed on; undefined until then. */
  readonly newest: Directory | undefined;
  /** The same, but undefined once validators are of another chain: nobody is served from this one's records. */
  readonly served: Directory | undefined;
  /** True when enough validators agreed at the last request. */
  readonly isReachable: boolean;
  /** Resolves when the validators are of another chain than the records. */
  readonly outdated: Promise<void>;
  readonly running: Promise<void>;
}

export interface DirectoryWatchOptions {
  readonly validators: readonly Validator[];
  readonly records: Pick<Records, "accept">;
  readonly log: Logger;
  /** Timeout of one request, ms. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called after each request. */
  readonly onLook: () => void;
}

const INTERVAL = 5_000;
const RETRY = 300;

export function watchDirectory(options: DirectoryWatchOptions): DirectoryWatch {
  const { validators, records, log, timeoutMs, signal } = options;
  const outdated = Promise.withResolvers<void>();
  let newest: Directory | undefined;
  let isReachable = false;
  let isOutdated = false;
  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      const found = await fetchDirectory(validators, timeoutMs);
      if (found && !(await records.accept(found))) {
        log.warn({ restored: found.restored?.height }, "the validators are of another chain than the records in use");
        isOutdated = true;
        return outdated.resolve();
      }
      if (found && !newest) log.info({ institutions: found.institutions.size }, "directory agreed");
      isReachable = found !== undefined;
      newest = found ?? newest;
      options.onLook();
      await pause(isReachable ? INTERVAL : RETRY, signal);
    }
  };
  return {
    get newest() {
      return newest;
    },
    get served() {
      return isOutdated ? undefined : newest;
    },
    get isReachable() {
      return isReachable;
    },
    outdated: outdated.promise,
    running: run(),
  };
}

/**
 * Backfills the feeds of institutions that this gateway did not serve when it applied earlier blocks. A second follower
 * replays the chain from the beginning. The institutions join the live dispatcher once caught up, so others do not
 * wait.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { sleep } from "../../lib/async/sleep.ts";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import { type FollowOptions, followSettlements } from "../chain/block-follower.ts";
import { createDispatcher, type DispatcherOptions, type Feeds } from "./feed-dispatcher.ts";
import { StoppedError } from "./message-fetcher.ts";
import { createPendingReports } from "./pending-reports.ts";

/** Options shared by all chain followers of one gateway. */
type StreamOptions = Pick<FollowOptions, "validators" | "institution" | "directory" | "onWarning" | "retryMs">;

interface ServedFeeds extends Feeds {
  /** True if the institution's feeds may lack blocks that the store has applied. */
  readonly isNew: boolean;
}

type BackfillOptions = Omit<DispatcherOptions, "institutions" | "pendingReports"> & {
  readonly institutions: ReadonlyMap<string, ServedFeeds>;
};

/** Maximum unwritten blocks when backfilled feeds join the others, which may then have to wait for them. */
const MAX_BACKLOG_BLOCKS = 100;

const servedListPath = (folder: string) => join(folder, "served.json");

/** Returns which of these institutions are new. */
export async function findNewInstitutions(folder: string, bics: readonly string[]): Promise<readonly string[]> {
  const list = await readFile(servedListPath(folder), "utf8").catch(() => undefined);
  const served = z.array(z.string()).parse(JSON.parse(list ?? "[]"));
  // An institution that is no longer served misses blocks, and counts as new when it returns.
  const known = bics.filter((bic) => served.includes(bic));
  // Writes only on a change, so that a gateway with a full volume still starts and serves reads.
  if (list !== JSON.stringify(known)) await replaceFile(servedListPath(folder), JSON.stringify(known));
  return bics.filter((bic) => !known.includes(bic));
}

/**
 * Starts the backfill. Returns the options for the live dispatcher; its `institutions` grows when the new ones join.
 * `caughtUp` rejects with `StoppedError` if the gateway stops first; the next start begins again.
 */
export function startBackfill(
  folder: string,
  options: BackfillOptions,
  streams: () => StreamOptions,
): Pick<DispatcherOptions, "institutions" | "pendingReports" | "held"> & { readonly caughtUp: Promise<void> } {
  const institutions = new Map<string, Feeds>([...options.institutions].filter(([, { isNew }]) => !isNew));
  const newInstitutions = new Map([...options.institutions].filter(([, { isNew }]) => isNew));
  const pendingReports = createPendingReports(folder, options.store);
  const admit = () => {
    for (const [bic, feeds] of newInstitutions) institutions.set(bic, feeds);
  };
  const caughtUp = runBackfill({ ...options, institutions: newInstitutions, pendingReports }, streams, admit).then(
    async () => {
      if (newInstitutions.size === 0) return;
      await replaceFile(servedListPath(folder), JSON.stringify([...options.institutions.keys()]));
      await pendingReports.clear(newInstitutions.keys());
    },
  );
  const feeds = [...newInstitutions.values()].flatMap(({ feed, reports }) => [feed, reports]);
  return { institutions, pendingReports, held: new Map(feeds.map((feed) => [feed, caughtUp])), caughtUp };
}

async function runBackfill(options: DispatcherOptions, streams: () => StreamOptions, admit: () => void): Promise<void> {
  const { institutions, store, directory, log, signal } = options;
  // With an empty store, every institution gets all blocks anyway.
  if (institutions.size === 0 || store.height === 0) return admit();
  while (directory() === undefined && !signal.aborted) await sleep(50, signal);
  if (signal.aborted) throw new StoppedError();
  const dispatcher = createDispatcher(options);
  const finished = new AbortController();
  /** The feeds have every block up to this height, and perhaps more. */
  let written = Number.NEGATIVE_INFINITY;
  const following = followSettlements({
    ...streams(),
    height: 0,
    async onBlock(block) {
      const height = Number(block.height);
      while (height > store.appliedHeight && !signal.aborted) await sleep(50, signal);
      if (signal.aborted) return;
      await dispatcher.replayBlock(block);
      // An old message blocks for as long as no validator serves it. Other institutions must not wait for that.
      if (height === store.appliedHeight && height - written > MAX_BACKLOG_BLOCKS) {
        await dispatcher.awaitIdle();
        written = height;
      }
      if (height < store.appliedHeight) return;
      // No await since the comparison: the next block that the store applies is the first that these feeds lack.
      admit();
      finished.abort();
    },
    onStream: () => {},
    async onGap(first, to) {
      const bics = [...institutions.keys()];
      log.error({ first, last: to, institutions: bics }, "no validator keeps these blocks: new feeds lack them");
      // A returning institution resumes from an old cursor, and would otherwise miss these blocks silently.
      for (const { feed, reports } of institutions.values())
        for (const each of [feed, reports]) await each.recordGap(first, to);
    },
    signal: AbortSignal.any([signal, finished.signal]),
  });
  let failure: unknown;
  dispatcher.failed.catch((error: unknown) => {
    failure = error;
    finished.abort();
  });
  await following;
  await dispatcher.awaitIdle();
  // The feeds must get no later blocks then: these would hide the missing ones.
  if (signal.aborted) throw new StoppedError();
  if (failure !== undefined) throw failure;
}

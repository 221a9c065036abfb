/**
 * Institutions that this gateway did not serve while it took the blocks of its record. For their feeds it follows the
 * chain a second time, from the beginning. They join the others once they are as far, so nobody waits for that.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { pause } from "../../lib/async/sleep.ts";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import { type FollowOptions, followSettlements } from "../chain/follower.ts";
import { createSettling, type Feeds, type SettlingOptions } from "./dispatcher.ts";
import { Stopped } from "./message-fetcher.ts";
import { createOwed } from "./pending-reports.ts";

/** What all followers of the chain in one gateway have in common. */
type Streams = Pick<FollowOptions, "validators" | "institution" | "directory" | "onWarning" | "retryMs">;

interface Served extends Feeds {
  /** True if the institution's feeds may lack blocks of the record. */
  readonly isNew: boolean;
}

type AdmitOptions = Omit<SettlingOptions, "institutions" | "owed"> & {
  readonly institutions: ReadonlyMap<string, Served>;
};

/** Most blocks that may still have to be written into feeds when they join the others, who may then wait for them. */
const MOST_LEFT = 100;

const listIn = (folder: string) => join(folder, "served.json");

/** Returns which of these institutions are new. Call it before their feeds are opened, which makes their folders. */
export async function newcomersAmong(folder: string, bics: readonly string[]): Promise<readonly string[]> {
  const list = await readFile(listIn(folder), "utf8").catch(() => undefined);
  // Earlier releases kept no list, but a folder for each institution.
  const served =
    list === undefined
      ? await readdir(join(folder, "feeds")).catch(() => [])
      : z.array(z.string()).parse(JSON.parse(list));
  // Who is served no more misses blocks, and is new when it comes back.
  const known = bics.filter((bic) => served.includes(bic));
  // A start that changes nothing writes nothing: with a full volume, banks still read what there is.
  if (list !== JSON.stringify(known)) await replaceFile(listIn(folder), JSON.stringify(known));
  return bics.filter((bic) => !known.includes(bic));
}

/**
 * Gives new institutions the earlier blocks. Returns what the settling of new blocks needs; its `institutions` become
 * more when these join. `caughtUp` rejects with `Stopped` if the gateway stops first; the next start begins again.
 */
export function admitNewcomers(
  folder: string,
  options: AdmitOptions,
  streams: () => Streams,
): Pick<SettlingOptions, "institutions" | "owed" | "held"> & { readonly caughtUp: Promise<void> } {
  const institutions = new Map<string, Feeds>([...options.institutions].filter(([, { isNew }]) => !isNew));
  const newcomers = new Map([...options.institutions].filter(([, { isNew }]) => isNew));
  const owed = createOwed(folder, options.intake);
  const admit = () => {
    for (const [bic, feeds] of newcomers) institutions.set(bic, feeds);
  };
  const caughtUp = catchUp({ ...options, institutions: newcomers, owed }, streams, admit).then(async () => {
    if (newcomers.size === 0) return;
    await replaceFile(listIn(folder), JSON.stringify([...options.institutions.keys()]));
    await owed.forget(newcomers.keys());
  });
  const feeds = [...newcomers.values()].flatMap(({ feed, reports }) => [feed, reports]);
  return { institutions, owed, held: new Map(feeds.map((feed) => [feed, caughtUp])), caughtUp };
}

async function catchUp(options: SettlingOptions, streams: () => Streams, admit: () => void): Promise<void> {
  const { institutions, intake, directory, log, signal } = options;
  // Without a record everybody gets all blocks.
  if (institutions.size === 0 || intake.height === 0) return admit();
  while (directory() === undefined && !signal.aborted) await pause(50, signal);
  if (signal.aborted) throw new Stopped();
  const settling = createSettling(options);
  const isThere = new AbortController();
  /** The feeds have every block up to this height, and perhaps more. */
  let written = Number.NEGATIVE_INFINITY;
  const following = followSettlements({
    ...streams(),
    height: 0,
    async onBlock(block) {
      const height = Number(block.height);
      while (height > intake.taken && !signal.aborted) await pause(50, signal);
      if (signal.aborted) return;
      await settling.repeat(block);
      // An old message takes any time as long as no validator serves it. The others must not wait for that.
      if (height === intake.taken && height - written > MOST_LEFT) {
        await settling.ended();
        written = height;
      }
      if (height < intake.taken) return;
      // Nothing else runs since this comparison: the next block that the intake takes is the first that they lack.
      admit();
      isThere.abort();
    },
    onStream: () => {},
    async onGap(first, to) {
      const bics = [...institutions.keys()];
      log.error({ first, last: to, institutions: bics }, "no validator keeps these blocks: new feeds lack them");
      // Who was served before goes on from an old cursor, and would miss them without a word.
      for (const { feed, reports } of institutions.values())
        for (const each of [feed, reports]) await each.leaveOut(first, to);
    },
    signal: AbortSignal.any([signal, isThere.signal]),
  });
  let failure: unknown;
  settling.failed.catch((error: unknown) => {
    failure = error;
    isThere.abort();
  });
  await following;
  await settling.ended();
  // The feeds must get no later blocks then: these would hide the missing ones.
  if (signal.aborted) throw new Stopped();
  if (failure !== undefined) throw failure;
}

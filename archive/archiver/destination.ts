/** One destination of an archiver: a complete archive with its own heads and keys, and what is known of its state. */

import { isDeepStrictEqual } from "node:util";
import { Code, ConnectError } from "@connectrpc/connect";
import { createMutex } from "../../lib/async/mutex.ts";
import { createWrappingKeyReader } from "../../lib/keys/wrapping-key-file.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { type FollowedChain, timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { demandedLock, type Lock } from "../../protocol/ledger/state/institutions/locks.ts";
import { retryLater } from "../../validator/rpc/errors.ts";
import type { Log } from "../../validator/rpc/monitoring/logging.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import { withLeastLock } from "../stores/least-lock.ts";
import { ArchiveDamageError, createBlobReader } from "./blobs.ts";
import type { ArchiverConfig } from "./config.ts";
import { fetchCurrentControls, honourEarlierChains, type Withheld } from "./current-controls.ts";
import { destroyDue, findDestroyed } from "./expiry.ts";
import { headKey, openHeads } from "./head.ts";
import { KeyRing } from "./key-ring.ts";
import { openDataKeys } from "./personal-data.ts";
import { type Banks, type Due, findDue, hasEnded, hasExpired, nothingDue } from "./retention.ts";
import { type ArchiveSnapshot, checkTrust, openSnapshot } from "./snapshot.ts";
import type { KeyStore } from "./stored-secrets.ts";
import { countRecentlyMissing, createSupplementer } from "./supplements.ts";
import { extendArchive, type WriterContext } from "./writer.ts";

/** Time for which a fault that did not stop a round is reported, ms. */
const problemMs = 3_600_000;
/** Time for which readers avoid a destination after a read has failed, ms. */
const avoidMs = 60_000;
/** Block time by which one destination may trail the other, ms. */
const maxLagMs = 900_000;
const retryMs = 5_000;

export const textOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** The S3 client is large, so it is loaded only when needed. */
export const openStore = async (where: ArchiverConfig["destination"], signal?: AbortSignal) =>
  where.directory === undefined
    ? (await import("../stores/destination.ts")).openDestination({ destination: where }, signal)
    : openDirectoryStore(where.directory);

/** Opens a store of keys in a directory. Nothing is read or written before its first use. */
export function openKeyDirectory(
  directory: string,
  wrappingKeyFile?: string,
  log: Log = () => {},
): KeyStore & Pick<Required<KeyStore>, "ring"> {
  if (wrappingKeyFile === undefined) log("volume-keys-unprotected", {});
  const store = openDirectoryStore(directory);
  return { ...store, ring: new KeyRing(store, createWrappingKeyReader(wrappingKeyFile), log) };
}

interface Stores extends Pick<WriterContext, "blobs" | "unlocked" | "keys" | "heads" | "followLock"> {
  readonly ring: KeyRing | undefined;
}

/** Opens the stores of the first destination, and of the second if there is one. */
export function openArchiveStores(config: ArchiverConfig, signal?: AbortSignal, log?: Log): Promise<Stores[]> {
  async function open({ destination, keys }: Pick<ArchiverConfig, "destination" | "keys">): Promise<Stores> {
    const { s3 } = destination;
    let lock: Lock = null;
    const store = withLeastLock(await openStore(destination, signal), () => lock);
    const keyStore: KeyStore =
      keys.directory === undefined
        ? await openStore(keys, signal)
        : openKeyDirectory(keys.directory, config.wrappingKeyFile, log);
    return {
      blobs: createBlobReader(store),
      unlocked: await openStore(s3 ? { s3: { ...s3, objectLock: undefined } } : destination, signal),
      keys: (head) => openDataKeys(keyStore, head),
      followLock(banks) {
        lock = demandedLock(banks, "lock");
      },
      heads: openHeads(store, keyStore),
      ring: keyStore.ring,
    };
  }
  return Promise.all((config.second ? [config, config.second] : [config]).map(open));
}

type Round = Pick<WriterContext, "config" | "sources" | "mainArchivers" | "otherSites">;

interface Surroundings {
  readonly chain: () => FollowedChain;
  /** The archiver's residency zone. */
  readonly zone: string;
  /** False if another archiver writes the destination. */
  readonly isWritten: boolean;
  /** Returns ms since the Unix epoch. */
  readonly now: () => number;
  readonly log: Log;
}

export class Destination {
  readonly stores: Stores;
  readonly isWritten: boolean;
  other: Destination | undefined;
  /** The newest snapshot that follows from the anchor. */
  snapshot: ArchiveSnapshot | undefined;
  /** What validators may delete; undefined until the stores have been read. */
  progress: (Awaited<ReturnType<typeof findDestroyed>> & { readonly height: number }) | undefined;
  missingPayloads = 0;
  /** Why the last round could not use a store; "" if it could. */
  storeFault = "";
  private readonly chain: () => FollowedChain;
  private readonly zone: string;
  private readonly now: () => number;
  private readonly log: Log;
  /** What this process has last destroyed in full. */
  private destroyed = nothingDue;
  private hasHonoured = false;
  /** Why records that are due are kept; "" if none is. */
  private whyKept = "";
  /** Owners that only the other destination has erased, and of which this one has no key. */
  private readonly neverHad = new Set<string>();
  private readonly loads = createMutex();
  private readonly supplement = createSupplementer();
  private whyNoSnapshot = retryLater(Code.Unavailable, "the archive has no block yet", retryMs);
  private roundFailure = "";
  private fault = { message: "", until: 0 };
  private avoidedUntil = 0;

  constructor(stores: Stores, { chain, zone, isWritten, now, log }: Surroundings) {
    this.isWritten = isWritten;
    this.stores = stores;
    this.chain = chain;
    this.zone = zone;
    this.now = now;
    this.log = log;
  }

  get height(): number {
    return this.snapshot?.head.height ?? 0;
  }

  /** False while the other destination may have earlier blocks, which an answer from this one would deny. */
  get isComplete(): boolean {
    const head = this.snapshot?.head;
    return !head?.beganAlone || !this.other || head.from <= (this.other.snapshot?.head.from ?? 0);
  }

  get isLagging(): boolean {
    const theirs = this.other?.snapshot;
    if (!theirs || this.height >= theirs.head.height) return false;
    // A head's time is only its archiver's word. The header's is certified, but is the chain's while an archive catches up.
    const time = Math.min(theirs.head.time, theirs.newest.header.time);
    return time - (this.snapshot?.head.time ?? 0) > maxLagMs;
  }

  get isAvoided(): boolean {
    return performance.now() < this.avoidedUntil;
  }

  /** The height that both the index and the banks' lists have reached. It is below `height` while they are rebuilt. */
  get indexed(): number {
    return Math.min(this.snapshot?.head.indexed ?? 0, this.snapshot?.head.lists.height ?? 0);
  }

  /** The last round's failure or a recent fault, and how far a rebuilding has got; "" if all is well. */
  get problem(): string {
    const { indexed, height } = this;
    const fault = this.roundFailure || this.whyKept || (performance.now() < this.fault.until && this.fault.message);
    const rebuilding =
      indexed < height && `statements wait for the index and the lists, at block ${indexed} of ${height}`;
    return [fault, rebuilding].filter(Boolean).join("; ");
  }

  /** Notes a fault that does not stop the archiving. */
  readonly onProblem = (message: string): void => {
    this.log("archive-failed", { error: message });
    this.fault = { message, until: performance.now() + problemMs };
  };

  /** An erasure counts as soon as either destination has carried it out. `owner`: `YYYY-MM-DD/BIC`. */
  readonly isErased = (owner: string): boolean =>
    [this.progress, this.other?.progress].some(
      (each) => each && (hasExpired(each.expiredBefore, owner) || each.erased.includes(owner)),
    );

  /** Sends readers to the other destination for a while. */
  avoid(): void {
    this.avoidedUntil = performance.now() + avoidMs;
  }

  /** Returns the snapshot. Throws the reason while there is none. */
  current(): ArchiveSnapshot {
    if (!this.snapshot) throw this.whyNoSnapshot;
    return this.snapshot;
  }

  /** Loads the newest head. */
  async refresh(): Promise<void> {
    try {
      await this.loads(() => this.load());
    } catch (error) {
      const code = error instanceof ArchiveDamageError ? Code.DataLoss : Code.Unavailable;
      this.whyNoSnapshot = new ConnectError(textOf(error), code);
      this.avoid();
      throw error;
    }
  }

  private async load(): Promise<void> {
    const { chainId, anchor } = this.chain();
    const known = this.snapshot?.head.sequence ?? -1;
    const head = await this.stores.heads.load(chainId);
    if ((head?.sequence ?? -1) < known) throw new ArchiveDamageError(headKey(chainId, known), "is missing");
    // Validators would count its blocks as archived, and delete the payloads that it lacks.
    if (head && head.zone !== this.zone)
      throw new StoreError(
        `${this.stores.blobs.store.name} has the archive of ${head.zone ? `zone ${head.zone}` : "the main archiver"}: name another bucket or prefix`,
      );
    const next = head && head.sequence > known && (await openSnapshot(this.stores.blobs, head));
    if (!next) return;
    const untrusted = checkTrust(next, anchor, timelessClock);
    if (untrusted === undefined) {
      this.snapshot = next;
      this.stores.followLock(next.directory.institutions);
    } else
      this.whyNoSnapshot = retryLater(
        Code.Unavailable,
        `the archive's newest header is not trusted: ${untrusted}`,
        retryMs,
      );
  }

  /** Adds a segment, deletes what is due, and fills gaps. Returns whether more is waiting; rejects with the first failure. */
  async step({ config, sources, mainArchivers, otherSites }: Round): Promise<boolean> {
    const other = this.other && { ...this.other.stores, snapshot: this.other.snapshot };
    const context = {
      ...this.stores,
      chain: this.chain(),
      config,
      sources,
      mainArchivers,
      otherSites,
      other,
      // After a long absence the other's archive is the better source: it lacks what has been erased since.
      prefersValidators: this.other?.isWritten === false && !this.isLagging,
      onProblem: this.onProblem,
    };
    const failures: unknown[] = [];
    const note = (error: unknown) => void failures.push(error);
    let hadGaps = false;
    const isBehind = await Promise.resolve(this.stores.ring?.refresh())
      .then(() => this.refresh())
      .then(() => {
        // A gap that this step leaves has just been tried.
        hadGaps = this.snapshot?.head.catalog.some(({ missing }) => missing > 0) ?? false;
        return extendArchive(context);
      })
      .catch(note);
    // A destination that is full may need a deletion before it can go on.
    if (isBehind !== true) await this.deleteDue(context).catch(note);
    await this.readProgress().catch(note);
    await this.fillGaps(context, hadGaps && !isBehind).catch(note);
    this.endRound(failures);
    return isBehind === true;
  }

  /** Reads how far the archiver that writes this destination has got. Rejects if that fails. */
  async follow(): Promise<void> {
    const failures: unknown[] = [];
    this.whyKept = "";
    await this.readProgress().catch((error: unknown) => failures.push(error));
    this.endRound(failures);
  }

  private endRound(failures: readonly unknown[]): void {
    this.roundFailure = failures.length > 0 ? textOf(failures[0]) : "";
    this.storeFault = failures.find((each) => each instanceof StoreError)?.message ?? "";
    if (failures.length > 0) throw failures[0];
  }

  private dueUnder(banks: Banks, { head }: ArchiveSnapshot): Due {
    const { restored, time } = this.chain().genesis;
    return findDue(banks, head.time, restored ? 0 : time);
  }

  private async deleteDue({ chain, sources, other, blobs }: WriterContext): Promise<void> {
    await this.refresh();
    const { snapshot } = this;
    if (!snapshot) return;
    const expected = this.dueUnder(snapshot.directory.institutions, snapshot);
    const isSettled = [nothingDue, this.destroyed].some((each) => isDeepStrictEqual(each, expected));
    this.whyKept = "";
    // A hold that a restored chain has repeated leaves nothing due, and must be noted before it is lifted.
    const awaitsHonour = snapshot.head.earlierChains.length > snapshot.head.honoured.length && !this.hasHonoured;
    // An archiver without validators only serves.
    if ((isSettled && !awaitsHonour) || [...sources].length === 0) return;
    const keep = ({ reason }: Withheld) => {
      if (isSettled) return;
      this.whyKept = `nothing expires or is erased, because ${reason}`;
      this.log("archive-failed", { error: this.whyKept });
    };
    const current = await fetchCurrentControls(chain, sources, snapshot, this.now);
    if (current.kind === "withheld") return keep(current);
    const earlier = await honourEarlierChains(other ? [blobs, other.blobs] : [blobs], snapshot.head, current.banks);
    if (earlier.kind === "withheld") return keep(earlier);
    const due = this.dueUnder(current.banks, snapshot);
    if (!(await destroyDue(this.stores, chain.chainId, snapshot.head, due, earlier.honoured))) return;
    this.destroyed = due;
    this.hasHonoured = true;
  }

  private async readProgress(): Promise<void> {
    await this.refresh();
    const { snapshot } = this;
    if (!snapshot) return;
    const { head, blobs, directory } = snapshot;
    const keys = this.stores.keys(head);
    this.progress = { ...(await findDestroyed(blobs, keys, head)), height: head.height };
    // The other's tombstones are no order: whoever can write one store of keys must not be able to empty both.
    const own = new Set([...this.progress.erased, ...this.neverHad]);
    for (const owner of this.other?.progress?.erased ?? []) {
      const isOrdered = () =>
        directory.institutions.some(({ bic, controls }) =>
          controls?.erasures?.some((day) => `${day}/${bic}` === owner),
        );
      if (own.has(owner) || !hasEnded(owner, head.time) || isOrdered()) continue;
      if (!(await keys.has(owner))) this.neverHad.add(owner);
      else this.whyKept ||= `only the other destination has erased ${owner}, which the bank's erasures do not list`;
    }
  }

  private async fillGaps(context: WriterContext, isDue: boolean): Promise<void> {
    if (!this.snapshot) return;
    if (isDue) {
      // A destination that hangs must not hold up this one.
      const other = this.other?.roundFailure === "" ? context.other : undefined;
      const failed = await this.supplement({ ...context, other, isErased: this.isErased }, this.snapshot);
      if (failed !== "") this.log("archive-failed", { error: `private payloads are missing (${failed})` });
      await this.refresh();
    }
    this.missingPayloads = await countRecentlyMissing(this.snapshot);
  }
}

/** Returns the destination to read from: of those that are complete, current and work, the one that has indexed most. */
export function chooseForReading(destinations: readonly Destination[]): Destination {
  const ranked = destinations.toSorted(
    (a, b) =>
      Number(b.isComplete) - Number(a.isComplete) ||
      Number(a.isLagging) - Number(b.isLagging) ||
      Number(a.isAvoided) - Number(b.isAvoided) ||
      b.indexed - a.indexed,
  );
  return ranked[0]!;
}

function problemOf({ problem, other, stores, snapshot, height, isComplete, isLagging }: Destination): string {
  if (!other) return problem;
  const { name } = stores.blobs.store;
  if (problem !== "") return problem.startsWith(name) ? problem : `${name}: ${problem}`;
  if (!other.snapshot) return "";
  if (!isComplete) return `${name} lacks the blocks before ${snapshot?.head.from}: give it a new prefix to copy all`;
  return isLagging ? `${name} has reached block ${height} of ${other.height}` : "";
}

/** Returns "" unless one wrapping key is known to wrap all key rings. */
function wrappingKeyIdOf(destinations: readonly Destination[]): string {
  const ids = destinations.flatMap(({ stores }) => stores.ring?.wrappingKeyId ?? []);
  return new Set(ids).size === 1 ? ids[0]! : "";
}

/**
 * Returns what validators are told. They may delete a block as soon as one destination has it. An archiver vouches only
 * for what it writes, but names the other's faults too, because one that has died says nothing.
 */
export function summarize(all: readonly Destination[]) {
  const destinations = all.filter(({ isWritten }) => isWritten);
  const known = destinations.flatMap(({ progress }) => progress ?? []);
  const highest = (values: readonly number[]) => BigInt(Math.max(0, ...values));
  const [furthest] = destinations.toSorted((a, b) => b.height - a.height);
  const { from = 0, replayableFrom = 0 } = furthest?.snapshot?.head ?? {};
  return {
    isSecond: !all[0]!.isWritten,
    hasSecond: all[1]?.isWritten === false,
    firstHeight: highest([from, replayableFrom]),
    height: highest(known.map(({ height }) => height)),
    dropUpTo: highest(known.map(({ dropUpTo }) => dropUpTo)),
    // Sorted by day, so that a bank's latest one prevails.
    expiredBefore: Object.fromEntries(
      known.flatMap(({ expiredBefore }) => Object.entries(expiredBefore)).sort(([, a], [, b]) => a.localeCompare(b)),
    ),
    erased: [...new Set(known.flatMap(({ erased }) => erased))],
    time: highest(destinations.map(({ snapshot }) => snapshot?.head.time ?? 0)),
    missingPayloads: BigInt(chooseForReading(destinations).missingPayloads),
    signers: destinations.flatMap(({ stores }) => stores.heads.publicKey() ?? []),
    wrappingKeyId: wrappingKeyIdOf(destinations),
    problem: all.map(problemOf).filter(Boolean).join("; "),
  };
}

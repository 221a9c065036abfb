/** Rebuilds the core from its durable record after a restart, or moves it forward to a checkpoint. */
import { withoutCarriers } from "../../../protocol/consensus/block-tree.ts";
import { recover } from "../../../protocol/consensus/restart-recovery.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import {
  type Block,
  type Certificate,
  type Digest,
  type DurableRecord,
  type Epoch,
  type EpochConfig,
  type ExecutedState,
  type Height,
  type SeatIndex,
  height as toHeight,
  type Verified,
} from "../../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../../protocol/crypto/bls.ts";
import { verifyCertificate, verifyCertificates } from "../../../protocol/crypto/quorum-certificate-verification.ts";
import type { SigningGuard } from "../../signing/double-sign-guard.ts";
import type { Recovered, Store } from "../../storage/types.ts";

/** Returns an epoch's newest final block in the log, searched from one of its heights; undefined if none is there. */
async function newestFinalOf(store: Store, epoch: Epoch, from: Height): Promise<Recovered["finalized"]> {
  const { finalized } = store.recovered;
  if (!finalized || finalized.block.header.epoch === epoch) return finalized;
  let newest: Recovered["finalized"];
  for (let at = Math.max(from, 1); ; at++) {
    const final = await store.finalBlock(toHeight(at));
    if (!final || final.block.header.epoch > epoch) return newest;
    if (final.block.header.epoch === epoch) newest = final;
  }
}

/** Returns whether this member signed or finalized anything in the epoch. The core then starts from the record. */
export function hasRecord({ ballots, proposals, finalized }: Recovered, epoch: Epoch): boolean {
  return (
    ballots.some((ballot) => ballot.epoch === epoch) ||
    proposals.some(({ block }) => block.header.epoch === epoch) ||
    (finalized?.block.header.epoch ?? -1) >= epoch
  );
}

/**
 * Rebuilds the core from its durable record, in the ledger's current epoch. `settled`: height up to which every block is
 * executed here and settled.
 */
export async function recoverCore(
  store: Store,
  keys: MemberKeys,
  self: SeatIndex | undefined,
  signingGuard: SigningGuard,
  executed: readonly ExecutedState[],
  settled: Height,
): Promise<State> {
  const { config } = keys;
  const { recovered } = store;
  const finalized = await newestFinalOf(store, config.epoch, executed.at(-1)?.height ?? config.anchor.height);
  const finalizedView = finalized?.block.header.view ?? 0;
  const finalizedHeight = finalized?.block.header.height ?? config.anchor.height;
  const unsettled = await loadBlocksAfter(store, settled, finalizedHeight);
  const record: DurableRecord = {
    ...ownVotesOf(signingGuard, config, self),
    proposals: recovered.proposals
      .filter(({ block }) => block.header.epoch === config.epoch && block.header.view > finalizedView)
      .flatMap((proposal) => {
        const again = signingGuard.proposal(keys, proposal);
        return again.kind === "admitted" ? (again.sign() ?? []) : [];
      }),
    blocks: recovered.blocks.filter(({ header }) => header.epoch === config.epoch),
    certificates: filterValidCertificates(
      keys,
      recovered.certificates.filter(({ epoch, view }) => epoch === config.epoch && view >= finalizedView),
    ),
    finalized: finalized && {
      block: finalized.block,
      finalization: verifyStoredCertificate(keys, finalized.finalization),
    },
    settled,
    unsettled,
    executed,
  };
  return recover(config, self, record);
}

/** After a long time without blocks there are thousands. They are checked one by one only if any is bad. */
function filterValidCertificates(
  keys: MemberKeys,
  certificates: readonly Certificate[],
): readonly Verified<Certificate>[] {
  const all = verifyCertificates(keys, certificates);
  return all ?? certificates.flatMap((certificate) => verifyCertificate(keys, certificate) ?? []);
}

/** Returns what this member signed in the epoch. The signing guard knows it, whatever else was lost. */
function ownVotesOf(
  signingGuard: SigningGuard,
  config: EpochConfig,
  self: SeatIndex | undefined,
): Pick<DurableRecord, "votes" | "statements"> {
  return self === undefined
    ? { votes: [], statements: [] }
    : { votes: signingGuard.votes(config, self), statements: signingGuard.admitted(config) };
}

/**
 * Moves the core to a later point of the same epoch: final up to the last of `blocks`, executed up to the first. This
 * member's own votes stay in its state (rule 5).
 */
export function fastForwardCore(
  before: State,
  signingGuard: SigningGuard,
  to: {
    readonly finalized: { readonly blocks: readonly Block[]; readonly finalization: Verified<Certificate> };
    readonly executed: readonly ExecutedState[];
    /** Held batches that a block below the new point has ordered. */
    readonly ordered: ReadonlySet<Digest>;
  },
): State {
  const { blocks, finalization } = to.finalized;
  const last = blocks.at(-1);
  if (!last) throw new Error("a checkpoint comes with its block");
  const { self } = before;
  const rounds = [...before.rounds.values()].filter(({ view }) => view >= last.header.view);
  signingGuard.finalized(last.header);
  const moved = recover(before.config, self, {
    ...ownVotesOf(signingGuard, before.config, self),
    proposals: rounds.flatMap((round) => (round.own.proposed && round.proposal ? [round.proposal] : [])),
    blocks: [...blocks, ...before.blocks.values()],
    certificates: rounds.flatMap(({ notarization, nullification, finalization: final }) =>
      [notarization, nullification, final].filter((certificate) => certificate !== undefined),
    ),
    finalized: { block: last, finalization },
    settled: before.coverage.settled,
    unsettled: withoutCarriers(blocks).slice(1),
    executed: to.executed,
  });
  const isOrdered = (digest: Digest) => to.ordered.has(digest) || moved.finalBatches.has(digest);
  const payload = new Map([...before.payload].filter(([digest]) => !isOrdered(digest)));
  const awaitedBatches = new Map([...moved.awaitedBatches].filter(([digest]) => !before.payload.has(digest)));
  return { ...carryOverLocalState({ ...before, payload }, moved), awaitedBatches };
}

/** Copies the state that does not depend on the chain to the core that replaces this one. */
export function carryOverLocalState(before: State, next: State): State {
  const { payload, governance, diskHealthy, quarantined, pacemaker, needs, confirmedDate } = before;
  return { ...next, payload, governance, diskHealthy, quarantined, pacemaker, needs, confirmedDate };
}

function verifyStoredCertificate(keys: MemberKeys, certificate: Certificate): Verified<Certificate> {
  const verified = verifyCertificate(keys, certificate);
  if (!verified) throw new Error(`the finalization of view ${certificate.view} in the log does not verify`);
  return verified;
}

/** Returns the final blocks above a height that follow each other without a gap up to the newest, ascending. */
async function loadBlocksAfter(store: Store, done: number, finalized: Height): Promise<readonly Block[]> {
  const blocks: Block[] = [];
  for (let at = finalized; at > done && at >= store.lowestHeight; at = toHeight(at - 1)) {
    const final = await store.finalBlock(at);
    // A checkpoint took the place of earlier blocks.
    if (!final) break;
    blocks.push(final.block);
  }
  return blocks.reverse();
}

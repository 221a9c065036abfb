/**
 * Keeps the chain from resting while this validator or one of its clients counts on blocks. Reasons that follow from
 * the chain need no message: every member knows them (`protocol/ledger/next-block.ts`).
 */
import { encodeGossip } from "../../protocol/codec/gossip.ts";
import { awakeMs, mayRest } from "../../protocol/consensus/idling.ts";
import { maySign, roundOf } from "../../protocol/consensus/state.ts";
import { versionToDeclare } from "../../protocol/ledger/rules-by-version.ts";
import type { DriverContext } from "./options.ts";

export interface BlockDemand {
  /** Has the chain tick for at least `awakeMs`. */
  request(): void;
  /** Asks the members for blocks if there is a reason. Must be called about once a second. */
  check(): void;
}

/** Time between two requests to the members, ms. However often clients ask, members get no more. */
const repeatMs = awakeMs - 2_000;
/** Checkpoint intervals after which the log has no erased payloads any more (docs/operations/archive.md). */
const erasureIntervals = 5;

/** Returns whether this validator waits for something that only blocks bring about. */
function hasReason({ state, ledger, chain }: DriverContext): boolean {
  const core = state();
  const { config, self = 0 } = core;
  // Only blocks show the others that it does not vote, and only after one does it measure its volume again.
  if (!maySign(core) || core.reserveOnly) return true;
  // A member that gives up on a view alone sees a stall until the next block. It may hold a batch that the others know
  // from an old block, and do not propose.
  if (roundOf(core, core.view).giveUp !== undefined) return true;
  // A leader declares the protocol version that it knows in its own blocks.
  const { version, declared } = ledger().state.governance.protocol;
  return versionToDeclare(version, chain.rules) !== declared?.[config.members[self]?.blsKey ?? ""];
}

/** Returns a function that says whether the log may still have erased payloads. */
function watchErasures({ state, store }: DriverContext): () => boolean {
  let known = store.archive.dropUpTo;
  let from = known;
  return () => {
    const { finalized, config } = state();
    const { dropUpTo } = store.archive;
    // However old the payloads are, their segment may stay until the newest blocks in it are pruned.
    if (dropUpTo > known) [known, from] = [dropUpTo, Math.max(dropUpTo, finalized.height)];
    return known > 0 && finalized.height < from + erasureIntervals * config.parameters.checkpointInterval;
  };
}

/** Returns a function that says whether the trail waits for its first anchor, which only an own block gives it. */
function watchAnchor({ state, store }: DriverContext): () => boolean {
  let isAnchored = false;
  return () => {
    const { config, self, rounds } = state();
    if (isAnchored || self === undefined || !store.trail?.head) return false;
    isAnchored = rounds
      .values()
      .some(({ leader, finalization, proposal }) => leader === self && finalization && proposal?.block.header.trail);
    const mayLead = (config.members[self]?.power ?? 0) > 0 && !config.convicted?.includes(self);
    return mayLead && !isAnchored;
  };
}

/** `hasDeferred`: returns whether a governance transaction waits for a later block time. */
export function createBlockDemand(context: DriverContext, hasDeferred: () => boolean): BlockDemand {
  const { clock, network, state, feed } = context;
  const reasons = [hasDeferred, watchErasures(context), watchAnchor(context), () => hasReason(context)];
  let requestedAt = Number.NEGATIVE_INFINITY;
  let sentAt = Number.NEGATIVE_INFINITY;

  function check(): void {
    const { self } = state();
    const now = clock.now().monotonic;
    if (self === undefined || !mayRest(state()) || now - sentAt < repeatMs) return;
    if (requestedAt <= sentAt && !reasons.some((applies) => applies())) return;
    sentAt = now;
    network.broadcast(encodeGossip({ kind: "wake" }));
    feed({ kind: "wake", from: self });
  }

  return {
    check,
    request() {
      requestedAt = clock.now().monotonic;
      check();
    },
  };
}

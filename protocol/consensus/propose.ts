/** The leader's turn (rule 0): what to propose on which parent, and how long to wait for something to propose. */

import { assert } from "../../lib/assert.ts";
import { selectBatches, unorderedBatches, withinQuota } from "./batch-index.ts";
import { ancestry, justifiedParent, mustClose, type Parent } from "./block-tree.ts";
import { fetchBlock, fetchViews } from "./certificate-handling.ts";
import { minFullTimeoutMs } from "./full-timeout.ts";
import { isOrder } from "./governance/transaction-header.ts";
import { areGovernorsWaiting, selectGovernance } from "./governance-selection.ts";
import { emptyBlockAt } from "./idling.ts";
import { paceWaitMs } from "./pacing.ts";
import { regionsIn } from "./regions/bitmap.ts";
import { isRegionPresent } from "./regions/coverage.ts";
import { type Draft, maySign, newestExecuted, roundOf, type State, updateRound } from "./state.ts";
import { mayReach } from "./time-gap.ts";
import { reportTurn } from "./turn-timing.ts";
import type { Block, Body, CoverageChange, Header, Time } from "./types.ts";
import { height as toHeight, view as toView } from "./types.ts";
import { currentTimeout, followsFailedView } from "./view-timers.ts";
import { powerOf } from "./voting-power.ts";

/** Proposes in the current view if this member leads it and has reason to. Otherwise sets the idle timer. */
export function proposeCurrent(draft: Draft): void {
  const { state, time, effects } = draft;
  const round = roundOf(state, state.view);
  if (round.leader !== state.self || round.own.proposed || round.own.nullify || !maySign(state)) return;
  const justified = justifiedParent(state, state.view);
  if (justified.kind === "unjustified") {
    if (justified.missing === undefined) fetchViews(draft, round.leader);
    else fetchBlock(draft, justified.missing, []);
    return;
  }
  const { parent } = justified;
  if (!mayReach(state, parent, time.wall)) return;
  const chain = ancestry(state, parent.hash);
  if (chain.kind !== "whole") {
    if (chain.kind === "missing") fetchBlock(draft, chain.hash, []);
    return;
  }

  const pair = selectStateRoot(state, parent);
  const lagging = parent.height - pair.rootHeight > state.config.parameters.maxExecutionLag;
  const full = parent.closing ? emptyBody : fillBody(state, parent, chain.blocks, lagging, time.monotonic);
  const isStalled = areBlocksRefused(state) && time.wall - parent.time > stalledAfterMs;
  const body = isStalled ? governanceFirst(full) : full;
  const wanted = body.batches.length > 0 || body.governance.length > 0 || body.coverage.length > 0;
  if (!wanted) {
    const wait = payloadWaitMs(state, parent, lagging, time);
    if (wait > 0) return setIdleTimer(draft, wait);
  } else {
    const wait = paceWaitMs(state, parent, body, time.monotonic) || parentWaitMs(state, parent, body, time.monotonic);
    if (wait > 0) return setIdleTimer(draft, wait);
  }

  const { config } = state;
  const height = parent.closing ? parent.height : toHeight(parent.height + 1);
  const closing = parent.closing || mustClose(state, parent, pair.rootHeight, body);
  const header: Omit<Header, "bodyHash" | "reveal"> = {
    chainId: config.chainId,
    epoch: config.epoch,
    view: state.view,
    height,
    parentView: parent.view,
    parent: parent.hash,
    time: Math.max(parent.time + 1, Math.floor(time.wall)),
    proposer: round.leader,
    closing,
    ...pair,
    ...reportTurn(state),
  };
  assert(parent.view < header.view, "a parent is of an earlier view");
  assert(header.rootHeight >= parent.rootHeight, "the named root never goes back");
  assert(body.batches.length <= config.parameters.maxBlockBatches, "a leader keeps the limit that it is judged by");
  updateRound(draft, state.view, { own: { ...round.own, proposed: true } });
  state.idleDeadline = undefined;
  state.isQuotaInDoubt = false;
  effects.push({
    kind: "propose",
    header,
    body,
    reveal: state.view % config.parameters.revealInterval === 0,
    finalization: pair.rootHeight > config.anchor.height ? state.finalized.certificate : undefined,
  });
}

/**
 * Returns whether the last view had a block and ended without it, and a correct leader has failed since the last final
 * block. Faulty leaders could otherwise take the payments out of the next block by failing themselves.
 */
function areBlocksRefused({ config, totals, rounds, finalized, view }: State): boolean {
  const last = rounds.get(toView(view - 1));
  if (last?.proposal === undefined || last.nullification === undefined || last.notarization !== undefined) return false;
  const failed = rounds.values().filter((round) => round.view > finalized.view && round.nullification !== undefined);
  return powerOf(config, new Set(failed.map(({ leader }) => leader))) > totals.fault;
}

/** Age of the parent from which a refused block is followed by one with governance alone. */
const stalledAfterMs = 2_000;

/**
 * Leaves out what has a deadline, so that governance goes on although members disagree about the time. Without
 * governance the payments stay: an empty block would waste the turn, and reset the timeouts that they may need.
 */
function governanceFirst(body: Body): Body {
  const governance = body.governance.filter(({ bytes }) => !isOrder(bytes));
  return governance.length + body.coverage.length > 0 ? { ...body, batches: [], governance } : body;
}

const emptyBody: Body = { batches: [], governance: [], coverage: [] };

/**
 * Returns the newest executed root that the finalization sent along proves final, never below the parent's. It does not
 * skip a checkpoint: only a root named in a header can be served with its certificate.
 */
function selectStateRoot(state: State, parent: Parent): Pick<Header, "rootHeight" | "root"> {
  const interval = state.config.parameters.checkpointInterval;
  const checkpoint = (Math.floor(parent.rootHeight / interval) + 1) * interval;
  const known = state.executed.filter(
    ({ height }) => height > parent.rootHeight && height <= Math.min(state.finalized.height, parent.height),
  );
  const next = known.find(({ height }) => height === checkpoint) ?? known.at(-1);
  return next ? { rootHeight: next.height, root: next.root } : { rootHeight: parent.rootHeight, root: parent.root };
}

/** More names of regions may not fit into a body that is full of batches and governance. */
const maxRegionsBesideGovernance = 64;

function fillBody(state: State, parent: Parent, chain: readonly Block[], lagging: boolean, now: number): Body {
  const { parameters } = state.config;
  const batches = lagging
    ? []
    : selectBatches(
        withinQuota(
          state,
          unorderedBatches(state, parent.hash).filter((entry) => entry.readyAt <= now),
        ),
        parameters.maxBlockBatches,
      ).map((entry) => entry.batch);
  const coverage = coverageChanges(state, chain);
  const hasRoom = coverage.every(({ regions }) => regions.length <= maxRegionsBesideGovernance);
  return { batches, governance: hasRoom ? selectGovernance(state, parent.hash, chain) : [], coverage };
}

/**
 * Returns the largest change that a quorum asks for in the current mode, unless a block of this chain carries one.
 */
function coverageChanges(state: State, chain: readonly Block[]): readonly CoverageChange[] {
  const current = newestExecuted(state)?.coverage;
  if (!current || chain.some((block) => block.body.coverage.length > 0)) return [];
  const isDegraded = (region: string) => current.degraded.includes(region);
  const isSilent = (region: string) => !isDegraded(region) && !isRegionPresent(state.coverage, state.config, region);
  const changes = state.coverage.proven.flatMap((certificate): CoverageChange[] => {
    if (certificate.modeSeq !== current.modeSeq || certificate.epoch !== state.config.epoch) return [];
    const regions = regionsIn(state.config, certificate.regions);
    if (certificate.kind === "suspect" && regions.every(isSilent))
      return [{ kind: "degrade-region", regions, certificate }];
    return certificate.kind === "sight" && regions.every(isDegraded)
      ? [{ kind: "restore-region", regions, certificate }]
      : [];
  });
  return changes.sort((a, b) => b.regions.length - a.regions.length).slice(0, 1);
}

/** Returns how long to wait for batches before an empty block, in milliseconds; 0 when an empty block is due. */
function payloadWaitMs(state: State, parent: Parent, lagging: boolean, time: Time): number {
  const { minTimeout } = state.config.parameters;
  const now = time.monotonic;
  // Beyond the execution lag batches are no reason to propose: rapid empty blocks would only add to the lag.
  const ready = lagging
    ? Number.POSITIVE_INFINITY
    : Math.min(...unorderedBatches(state, parent.hash).map((entry) => entry.readyAt));
  // An unfinalized parent normally becomes final one message delay later, so wait a part of the timeout before adding a
  // block to push it. Beyond the lag this would happen in each view, and timeouts would grow with their own parts.
  const pushing = parent.hash !== state.finalized.hash;
  const isSteady = lagging || followsFailedView(state, parent) || (pushing && isStuck(state, parent));
  let maxWaitMs: number;
  // Faulty leaders' quick blocks would keep payments out for good, if execution were not given the time to catch up.
  if (lagging && state.isPatient) maxWaitMs = minFullTimeoutMs / 3;
  else if (isSteady) maxWaitMs = minTimeout / 3;
  else if (pushing) maxWaitMs = currentTimeout(state) / 3;
  else if (areGovernorsWaiting(state)) maxWaitMs = 0;
  else maxWaitMs = emptyBlockAt(state, parent, time) - state.enteredAt;
  return Math.max(0, Math.min(state.enteredAt + maxWaitMs, Math.max(ready, now)) - now);
}

/**
 * Returns whether only a later block will make the parent final. A leader must not wait for it then: its own timeout
 * may be many times that of the others.
 */
function isStuck(state: State, parent: Parent): boolean {
  const gaveUp = powerOf(state.config, roundOf(state, parent.view).votes.nullify.keys());
  return state.view > parent.view + 1 || gaveUp > state.totals.fault;
}

/**
 * Longest wait for the parent to be final, ms. On a busy machine, or with few messages, one later block is cheaper than
 * two small ones at once. Compared with a distant region's round trip the wait is short.
 */
export const maxParentWaitMs = 20;
/** Size of a block's batches from which it does not wait for its parent, bytes. */
const paceBytes = 1024 * 1024;

/** Returns how long a small block waits for its parent to be final, in milliseconds. */
function parentWaitMs(state: State, parent: Parent, body: Body, now: number): number {
  if (parent.hash === state.finalized.hash) return 0;
  const bytes = body.batches.reduce((sum, batch) => sum + batch.bytes, 0);
  return bytes >= paceBytes ? 0 : Math.max(0, state.enteredAt + maxParentWaitMs - now);
}

function setIdleTimer(draft: Draft, milliseconds: number): void {
  const { state, time, effects } = draft;
  const deadline = time.monotonic + milliseconds;
  if (state.idleDeadline !== undefined && Math.abs(state.idleDeadline - deadline) < 1) return;
  state.idleDeadline = deadline;
  effects.push({ kind: "set-timer", timer: "idle", view: state.view, milliseconds });
}

/** Records what correct members execute, settle and keep, according to their own services. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeBatchPush } from "../../protocol/codec/peer-requests.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { outcomesOf } from "../../protocol/ledger/payments/bundle-execution.ts";
import type { SettledBlock } from "../driver/service-interfaces.ts";
import { type Swarm, watchProcess } from "../driver/testing/swarm.ts";
import type { SigningGuard } from "../signing/double-sign-guard.ts";
import { type DurabilityTracker, listPrivateMessages } from "./durability-tracker.ts";
import { nodeOfSeat } from "./parties.ts";
import type { Recorder } from "./run-history-recorder.ts";
import { zoneName } from "./scenario.ts";

/** Shortest time without all payments until votes may lack them, ms: the core's second, less the steps between. */
const minPayloadWaitMs = 900;

export interface MemberMonitorOptions {
  readonly swarm: Swarm;
  readonly recorder: Recorder;
  readonly written: Pick<DurabilityTracker, "privatesOf">;
}

/**
 * Returns the batches that the member lacks for executing this block, and whether it lacks private payloads of its zone.
 * Execution needs none of these, so they may be missing from any earlier block.
 */
function missingUpTo({ swarm, recorder, written }: MemberMonitorOptions, node: number, tip: Digest) {
  const missing: { readonly block: Digest; readonly batch: Digest }[] = [];
  let isPrivate = false;
  const { driver, store } = swarm.nodes[node] ?? {};
  if (!driver || !store) return { missing, isPrivate };
  const { executedHeight } = driver.services.status();
  const isInside = isInZone(swarm, node);
  for (let block = recorder.blocks.get(tip); block; block = recorder.blocks.get(block.header.parent))
    for (const { digest: batch } of block.body.batches) {
      if (block.header.height > executedHeight && !store.hasBatch(batch)) missing.push({ block: block.hash, batch });
      isPrivate ||= isInside && !written.privatesOf(batch).every(store.hasPrivate);
    }
  return { missing, isPrivate };
}

export function createMemberMonitor(options: MemberMonitorOptions) {
  const { swarm, recorder } = options;

  function recordExecuted(node: number): void {
    const { driver } = swarm.nodes[node] ?? {};
    if (!driver) return;
    const { executedHeight: height, stateRoot: root } = driver.services.status();
    recorder.record({ kind: "executed", node, height, root });
  }

  /** Each member's finalize votes by block, and the time of the last one that lacked nothing. Votes are repeated. */
  const finalized = new Map<number, { readonly blocks: Set<Digest>; at: number }>();

  /**
   * Checks at a finalize vote that the member has the payments of every block up to this one, because its region then
   * counts as having them. Once some have been missing for a second it may sign without them.
   */
  function checkCovered(node: number, voted: Digest): void {
    const before = finalized.get(node) ?? { blocks: new Set(), at: Number.NEGATIVE_INFINITY };
    finalized.set(node, before);
    if (before.blocks.has(voted)) return;
    before.blocks.add(voted);
    const { missing, isPrivate } = missingUpTo(options, node, voted);
    if (missing.length === 0) before.at = isPrivate ? before.at : swarm.world.now();
    else if (swarm.world.now() - before.at <= minPayloadWaitMs)
      for (const each of missing) recorder.record({ kind: "payload-missing", node, ...each });
  }

  /** Newest settled height recorded for each member. */
  const recordedHeights = new Map<number, number>();
  async function follow(node: number): Promise<void> {
    const { driver, store } = swarm.nodes[node] ?? {};
    if (!driver || !store) return;
    const alive = watchProcess(swarm, node);
    let from = Math.max((recordedHeights.get(node) ?? 0) + 1, store.lowestHeight, 1);
    while (alive()) {
      try {
        for await (const block of driver.services.settlements(from, new AbortController().signal)) {
          if (!alive()) return;
          from = block.height + 1;
          recordedHeights.set(node, block.height);
          // A block without messages is recorded too: it may have batches, and then the checker waits for it to settle.
          recorder.record({ kind: "settled", node, ...describeBlock(block) });
        }
        return;
      } catch (error) {
        if (!alive()) return;
        if (!(error instanceof RangeError)) throw error;
        // A member that took a checkpoint lacks the blocks below it.
        from = Math.max(from + 1, store.lowestHeight);
      }
    }
  }

  return { recordExecuted, follow, watchSigning: createSigningWatch(options, checkCovered) };
}

/** Returns a wrapper of signing guards that looks at a member when it decides to sign: a slow disk may delay the rest. */
function createSigningWatch(
  { swarm, recorder, written }: MemberMonitorOptions,
  onFinalize: (node: number, block: Digest) => void,
) {
  return (node: number, guard: SigningGuard): SigningGuard => ({
    ...guard,
    vote(config, seat, ballot) {
      const { kind, block } = ballot;
      if (kind === "finalize") onFinalize(node, block);
      if (kind === "notarize" && recorder.blocks.get(block)?.body.batches.some(({ zone }) => zone !== "")) {
        const zone = config.members.map(({ power, zones }) => (zones.includes(zoneName) ? power : 0));
        recorder.record({ kind: "notarized-in-zone", node, block, zone, nodes: recorder.nodesIn(config.epoch) });
      }
      return guard.vote(config, seat, ballot);
    },
    attest(chainId, batch) {
      const store = swarm.nodes[node]?.store;
      const isHeld = store?.hasBatch(batch) === true && written.privatesOf(batch).every(store.hasPrivate);
      if (store) recorder.record({ kind: "attested", node, batch, isHeld });
      return guard.attest(chainId, batch);
    },
  });
}

/** Checks, when a member answers a push, that it has those private payloads of the batch that the push brought. */
export function checkPushStored(swarm: Swarm, recorder: Recorder, node: number, bytes: Uint8Array): void {
  const push = decodeBatchPush(bytes);
  const store = swarm.nodes[node]?.store;
  if (!store || push.kind === "refused") return;
  const lacking = push.value.privates.map(({ message }) => toHex(message)).filter((name) => !store.hasPrivate(name));
  const needed = lacking.length > 0 ? listPrivateMessages(push.value.batch) : [];
  for (const message of lacking)
    if (needed.includes(message)) recorder.record({ kind: "private-dropped", node, message });
}

/** Returns whether the node is a member of the zone, as far as it knows. */
export const isInZone = (swarm: Swarm, node: number): boolean =>
  swarm.nodes[node]?.driver?.services
    .directory()
    .members.some(({ seat, zones }) => nodeOfSeat(seat) === node && zones.includes(zoneName)) === true;

/** Checks a disk that was just opened for the batches of all blocks with a vote that are not final. */
export function checkPayloadStored(swarm: Swarm, recorder: Recorder, node: number): void {
  const store = swarm.nodes[node]?.store;
  if (!store) return;
  const finalHeight = store.recovered.finalized?.block.header.height ?? 0;
  const voted = new Set<string>();
  for (const fact of recorder.facts) if (fact.kind === "sent-vote" && fact.node === node) voted.add(fact.ballot.block);
  for (const [hash, { header, body }] of recorder.blocks) {
    if (!voted.has(hash) || header.height <= finalHeight) continue;
    for (const { digest: batch } of body.batches)
      if (!store.hasBatch(batch)) recorder.record({ kind: "payload-missing", node, block: hash, batch });
  }
}

const describeBlock = ({
  height,
  time,
  receiptsRoot,
  messages,
  resolutions = [],
  notifications = [],
}: SettledBlock) => ({
  crossings: notifications
    .filter(({ kind }) => kind === "floor" || kind === "ceiling")
    .map(({ kind, account, amount: balance }) => ({ kind, account, balance })),
  height,
  time,
  receipts: toHex(receiptsRoot),
  messages: messages
    .flatMap(outcomesOf)
    .map(({ messageHash, codes }) => ({ hash: toHex(messageHash), codes: [...codes] })),
  resolutions: resolutions.map(({ payment: { origin, reason, priority }, code }) => ({
    waitedAs: reason,
    priority,
    hash: toHex(origin.message),
    index: origin.index,
    code,
  })),
});

/**
 * Fetches what this member missed.
 *
 * In: the core's requests, and members' claims to be ahead. Out: certified blocks for the core, or a peer's checkpoint
 * in place of ledger and core, and then the blocks from before that checkpoint. No single member is trusted: only
 * hashes, certificates, or members with more than F power.
 */

import type { Block, Certificate } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { Execution } from "../execution/execution.ts";
import type { PeerName } from "../io-interfaces.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";
import type { Peers } from "../peers/connections.ts";
import { createBackfill } from "./backfill.ts";
import { createBlockSync } from "./block-sync.ts";
import { createCheckpointSync } from "./checkpoint-sync.ts";
import { createEraBackfill } from "./era-backfill.ts";
import { createHandoverBackfill } from "./handover-backfill.ts";
import { createMemberDiscovery } from "./member-discovery.ts";
import { createPayloadRetention } from "./payload-retention.ts";
import type { PayloadSource } from "./payload-transfer.ts";
import { createViewSync } from "./view-sync.ts";

export interface CatchUpOptions {
  readonly messaging: Pick<Messaging, "guard" | "voting" | "shadow" | "outbox">;
  readonly mempool: Pick<Mempool, "batches" | "index" | "submissions" | "ordered">;
  readonly execution: Pick<Execution, "executor" | "settlement" | "checkpoints" | "neededPayloads">;
  /** Takes a final block, as if the core had committed it. */
  readonly commits: { commit(block: Block, finalization: Certificate): void };
  /** Called when the ledger has been replaced by a peer's checkpoint. */
  readonly onJumped: () => void;
  readonly answers: PayloadSource & {
    readonly proofs: { handoversBetween(from: number, to: number): readonly Uint8Array[] | undefined };
  };
  readonly peers: () => Peers;
}

export type CatchUp = ReturnType<typeof createCatchUp>;

export function createCatchUp(context: DriverContext, options: CatchUpOptions) {
  const { clock, network, limits, observe, signingGuard, onFatal, peerName, addressesOf, penalizePeer } = context;
  const { joinAnchor, needsCheckpoint, keys, membership, ledger, state, feed } = context;
  const { guard, voting } = options.messaging;
  const { executor, neededPayloads } = options.execution;
  const { answers, peers } = options;
  const memberDiscovery = createMemberDiscovery({
    clock,
    network,
    limits,
    signingGuard,
    peerName,
    addressesOf,
    penalizePeer,
    joinAnchor,
    keys,
    membership,
    isConnected: (peer) => peers().isConnected(peer),
    onFound: () => peers().dial(),
  });
  const members = () => memberDiscovery.membership().others.map(({ peer }) => peer);
  const { restore, describe } = createRestore(context, options, members);
  const blocks = createBlockSync({
    clock,
    network,
    limits,
    observe,
    onFatal,
    penalizePeer,
    needsCheckpoint,
    keys,
    state,
    feed,
    membership: memberDiscovery.membership,
    peerAt: (seat) => membership().others.find((other) => other.seat === seat)?.peer,
    backlog: () => executor.backlog,
    executed: () => ledger().executed.height,
    // A validator that diverged, or that lacks the chain's rules, must not take over a state that others computed.
    checkpoint: async (peer, above) => !voting.ended && (await restore(peer, above)),
  });
  let backfills: readonly { stop(): Promise<void> }[] = [];
  return {
    blocks,
    describeJoin: describe,
    memberDiscovery,
    fetchViews: createViewSync({ clock, network, limits, penalizePeer, keys, membership, state, feed }),
    /** Starts to fetch blocks, eras, handovers and payloads older than those on the volume. */
    startBackfill() {
      const leadsFromGenesis = (epoch: number) => answers.proofs.handoversBetween(0, epoch) !== undefined;
      backfills = [createBackfill, createEraBackfill, createHandoverBackfill, createPayloadRetention].map((create) =>
        create({ ...context, guard, neededPayloads, leadsFromGenesis, queries: answers.queries, peers: peers().all }),
      );
    },
    async stop() {
      blocks.stop();
      memberDiscovery.stop();
      await Promise.all(backfills.map((each) => each.stop()));
    },
  };
}

/** Returns what puts a peer's checkpoint in place of ledger and core. */
function createRestore(
  context: DriverContext,
  { messaging, mempool, execution, commits, onJumped }: CatchUpOptions,
  peers: () => readonly PeerName[],
) {
  const { guard, voting, shadow, outbox } = messaging;
  const { batches, index, submissions, ordered } = mempool;
  const { executor, settlement, checkpoints } = execution;
  return createCheckpointSync({
    ...context,
    peers,
    guard,
    outbox,
    batches,
    index,
    submissions,
    ordered,
    executor,
    settlement,
    checkpoints,
    commit: commits.commit,
    replaceLedger(restored: SettlementLedger, time: number) {
      shadow.resetComputed();
      context.jump(restored, time);
      onJumped();
      voting.checkProtocolSupport(restored);
    },
  });
}

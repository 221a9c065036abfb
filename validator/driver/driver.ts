/**
 * Runs one validator: feeds the core, performs its effects, and owns every timer and queue. It makes no decision about
 * the protocol. Clock, network and disk are ports, so that the simulator runs the same code.
 */

import { createCooperativeScheduler } from "../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { createSigningGuard } from "../signing/double-sign-guard.ts";
import { createAuditLogger } from "./audit-logger.ts";
import { createCostMeter } from "./block-cost.ts";
import { type CatchUp, createCatchUp } from "./catch-up/catch-up.ts";
import { recoverCore } from "./catch-up/crash-recovery.ts";
import { chooseJoinAnchor } from "./catch-up/join-anchor.ts";
import { openChainPosition } from "./chain/chain-position.ts";
import { baseHeight } from "./chain/open-ledger.ts";
import { type CoreLoop, createCoreLoop } from "./core-loop.ts";
import { createEffectDispatcher } from "./effect-dispatcher.ts";
import { beginNextEpoch } from "./epoch-transition.ts";
import { createExecution, type Execution } from "./execution/execution.ts";
import { createCommits } from "./final-block-handler.ts";
import type { PeerName } from "./io-interfaces.ts";
import { createGuardedClock } from "./jump-resistant-clock.ts";
import { defaultLimits } from "./limits.ts";
import { withHeldBatches } from "./mempool/batches/store.ts";
import { createMempool, type Mempool } from "./mempool/mempool.ts";
import { createMessaging, type Messaging } from "./messages/consensus-messaging.ts";
import type { DriverContext, DriverOptions } from "./options.ts";
import { withPatience } from "./patience.ts";
import { publishedAddresses } from "./peers/addresses.ts";
import { createPeers, type Peers } from "./peers/connections.ts";
import { createQueryLayer, type QueryLayer } from "./queries/query-layer.ts";
import { createSealer } from "./seals/sealer.ts";
import type { ValidatorServices } from "./service-interfaces.ts";
import { createReleaseChecker } from "./shadow/release-checks.ts";

export interface Driver {
  readonly services: ValidatorServices;
  /** Applies a change of what `addressesOf` returns. */
  redial(): void;
  stop(): Promise<void>;
}

/** Reads the volume, replays blocks above the checkpoint, and joins the swarm. The store must be open and unused. */
export async function startDriver({ clock, ...rest }: DriverOptions): Promise<Driver> {
  const options = { ...rest, clock: createGuardedClock(clock, rest.observe) };
  let stopped = false;
  const core = createCoreLoop(options);
  const shared = createDriverContext(options, core, () => stopped);
  const context = options.wrapContext?.(shared) ?? shared;
  const { network, store, signingGuard, auditLogger, observe, ledger, keys, membership, state, feed } = context;

  const messaging = createMessaging(context, {
    onVoting(allowed) {
      if (!core.hasStarted) return;
      feed({ kind: "disk", healthy: allowed });
      answers.status.voting(allowed);
    },
    onEnd: () => execution.executor.stop(),
    announced: (by, digest, holders) => mempool.batchFetcher.announced(by, digest, holders),
    offered: (by, digests) => mempool.takeOffer(by, digests),
    attested: (by, message) => mempool.zoneCertifier.receive(by, message),
    ahead(seat) {
      catchUp.blocks.probePeer(seat);
      catchUp.memberDiscovery.onLaterEpoch(seat);
    },
  });
  const { guard, voting, shadow } = messaging;
  const mempool: Mempool = createMempool(context, { guard, answers: () => answers, catchUp: () => catchUp });
  const sealing = { ...context, guard, voting, hasStopped: () => stopped, settled: (): number => settlement.height };
  const sealer = options.signers.seal && (await createSealer({ ...sealing, onLink: () => answers.status.changed() }));
  const cost = createCostMeter(context);
  const checker = createReleaseChecker(context, {
    shadow,
    isCaughtUp: () => catchUp.blocks.target > 0 && ledger().executed.height >= catchUp.blocks.target,
    hasStopped: () => stopped,
    onChange: () => answers.status.changed(),
  });
  const execution: Execution = await createExecution(context, {
    messaging,
    mempool,
    advanceEpoch: (closing, executed) =>
      beginNextEpoch(context, { messaging, mempool, execution, answers, peers }, closing, executed),
    onExecuted(block) {
      cost.executed(block);
      sealer?.executed(block.header);
      checker.executed();
      answers.status.changed();
    },
  });
  voting.checkProtocolSupport(ledger());
  const { executor, replayed, settlement, checkpoints, spaceWatch } = execution;
  const { self } = membership();
  const recovered = await recoverCore(store, keys(), self, signingGuard, replayed.executed, settlement.height);
  core.replace(withHeldBatches(recovered, mempool.batches));
  auditLogger.logRecovered(core.state, signingGuard);
  const target = () => catchUp.blocks.target;
  const joining = () => catchUp.describeJoin();
  const sources = { messaging, mempool, execution, target, joining, sealer, releaseChecks: checker.current };
  const answers: QueryLayer = createQueryLayer(context, sources);
  const { proofs, status } = answers;
  const { ordered } = mempool;
  const commits = createCommits({ store, observe, state, shadow, ordered, executor, checkpoints, proofs, status });
  const catchUp: CatchUp = createCatchUp(withPatience(context), {
    messaging,
    mempool,
    execution,
    answers,
    commits,
    onJumped: checker.jumped,
    peers: () => peers,
  });
  const parts = { messaging, mempool, execution, answers, catchUp, commits, cost, timers: core.timers };
  core.start(createEffectDispatcher(context, parts), (error) =>
    messaging.equivocationDetector.relayBeforeExit(error, context.onFatal),
  );

  const peers: Peers = connectPeers(context, messaging, mempool, catchUp, status);
  messaging.listen();
  network.onRequest(answers.serve);
  peers.dial();
  if (!voting.allowed) feed({ kind: "disk", healthy: false });
  mempool.batchFetcher.begin();
  feed({ kind: "start" });
  for (const block of replayed.rest) executor.enqueue(block);
  await messaging.governance.reloadEvidence();
  await mempool.reofferBatches();
  catchUp.startBackfill();

  return {
    services: answers.services,
    redial: peers.dial,
    async stop() {
      stopped = true;
      for (const part of [core, messaging, mempool, executor, settlement, spaceWatch, answers.status, sealer])
        part?.stop();
      await catchUp.stop();
    },
  };
}

/** Keeps the connections to members and learners, and tells each component that has something for a new one. */
function connectPeers(
  context: DriverContext,
  messaging: Messaging,
  mempool: Mempool,
  catchUp: CatchUp,
  status: QueryLayer["status"],
): Peers {
  const { network, observe, peerName, addressesOf, signingGuard, membership, ledger, feed } = context;
  return createPeers({
    network,
    observe,
    peerName,
    addressesOf,
    membership,
    feed,
    status,
    learners: () => ledger().state.set.learners,
    newest: catchUp.memberDiscovery.membership,
    ownKey: toHex(signingGuard.keys.peer),
    connected(seat) {
      messaging.staleStateCheck.connected(seat);
      mempool.dissemination.connected(seat);
      catchUp.blocks.probePeer(seat);
    },
  });
}

/**
 * Time slice for verification per iteration of a busy event loop. With less, pushed batches wait so long that they are
 * also fetched.
 */
const verificationSliceMs = 2;

function createDriverContext(options: DriverOptions, core: CoreLoop, hasStopped: () => boolean): DriverContext {
  const { signers, createSigningGuard: open = createSigningGuard, ...rest } = options;
  const { clock, network, store, observe } = rest;
  // From here on only the signing guard has the keys.
  const signingGuard = open(signers, store.recovered);
  const position = openChainPosition(options, toHex(signingGuard.keys.peer));
  const { membership } = position;
  const joinAnchor = chooseJoinAnchor(options, position.keys().config);
  const needsCheckpoint = joinAnchor !== undefined || position.ledger().executed.height < baseHeight(options.chain);
  const state = () => core.state;
  const penalizePeer = (peer: PeerName, reason: string) => {
    observe({ kind: "peer-penalized", peer, reason });
    network.penalize(peer, reason);
  };
  return {
    ...rest,
    ...position,
    addressesOf: (id) => [...new Set([...rest.addressesOf(id), ...publishedAddresses(position.ledger().state, id)])],
    limits: { ...defaultLimits, ...options.limits },
    signingGuard,
    auditLogger: createAuditLogger({ clock, store, membership, state }),
    runCooperatively: createCooperativeScheduler(clock, verificationSliceMs),
    state,
    joinAnchor,
    needsCheckpoint,
    // Retired keys could make the core finalize anything.
    feed: needsCheckpoint ? () => {} : core.feed,
    slowdown: core.slowdown,
    replaceCore: core.replace,
    penalizePeer,
    penalize(seat, reason) {
      const peer = membership().peerOf(seat);
      if (peer !== undefined && seat !== membership().self) penalizePeer(peer, reason);
    },
    onFatal: (error) => hasStopped() || options.onFatal(error),
    onMoved: () => hasStopped() || options.onMoved(),
  };
}

/**
 * Runs one validator: feeds the core, performs its effects, and owns every timer and queue. It makes no decision about
 * the protocol. Clock, network and disk are ports, so that the simulator runs the same code.
 */
import { createTurns } from "../../lib/async/cooperative-scheduler.ts";
import { toHex } from "../../protocol/codec/bytes.ts";
import { createGate } from "../signing/gate.ts";
import { type CatchUp, createCatchUp } from "./catch-up/catch-up.ts";
import { recoverCore } from "./catch-up/recovery.ts";
import { createCommits } from "./commits.ts";
import { type CoreLoop, createCoreLoop } from "./core-loop.ts";
import { createEffects } from "./effects.ts";
import { createExecution, type Execution } from "./execution/execution.ts";
import { createGuardedClock } from "./guarded-clock.ts";
import { defaultLimits } from "./limits.ts";
import { withHeld } from "./mempool/batches.ts";
import { createIntake, type Intake } from "./mempool/intake.ts";
import { beginNextEpoch } from "./next-epoch.ts";
import { createNoting } from "./noting.ts";
import type { Common, DriverOptions } from "./options.ts";
import { createPeers, type Peers } from "./peers.ts";
import type { PeerName } from "./ports.ts";
import { openPosition } from "./position.ts";
import { type Answers, createAnswers } from "./queries/answers.ts";
import type { ValidatorServices } from "./services.ts";
import { createSigning } from "./signing/signing.ts";

export interface Driver {
  readonly services: ValidatorServices;
  stop(): Promise<void>;
}

/** Reads the volume, replays blocks above the checkpoint, and joins the swarm. The store must be open and unused. */
export async function startDriver({ clock, ...given }: DriverOptions): Promise<Driver> {
  const options = { ...given, clock: createGuardedClock(clock, given.observe) };
  let stopped = false;
  const core = createCoreLoop(options);
  const common = commonOf(options, core, () => stopped);
  const { network, store, gate, noting, ledger, keys, membership, feed } = common;

  const signing = createSigning({
    ...common,
    onVoting(allowed) {
      if (!core.hasStarted) return;
      feed({ kind: "disk", healthy: allowed });
      answers.status.voting(allowed);
    },
    onEnd: () => execution.executor.stop(),
    announced: (by, digest, holders) => intake.fetching.announced(by, digest, holders),
    ahead(seat) {
      catchUp.blocks.ask(seat);
      catchUp.successors.mentioned(seat);
    },
  });
  const intake: Intake = createIntake({ ...common, ...signing, answers: () => answers, catchUp: () => catchUp });
  const execution: Execution = await createExecution({
    ...common,
    ...signing,
    ...intake,
    turnEpoch: (closing, executed) => beginNextEpoch({ ...rooms, peers }, closing, executed),
    onExecuted: () => answers.status.changed(),
  });
  signing.voting.lookAtRules(ledger());
  const { replayed, settlement } = execution;
  const recovered = await recoverCore(store, keys(), membership().self, gate, replayed.executed, settlement.height);
  core.replace(withHeld(recovered, recovered.blocks, intake.batches));
  noting.again(core.state, gate);
  const target = () => catchUp.blocks.target;
  const answers: Answers = createAnswers({ ...common, ...signing, ...intake, ...execution, target });
  const rooms = { ...common, ...signing, ...intake, ...execution, ...answers };
  const commits = createCommits(rooms);
  const catchUp: CatchUp = createCatchUp({ ...rooms, commit: commits.commit, peers: () => peers });
  const perform = createEffects({ ...rooms, ...catchUp, commits, timers: core.timers });
  core.start(perform, (error) => signing.comparing.lastWord(error, common.onFatal));

  const peers: Peers = createPeers({
    ...rooms,
    learners: () => ledger().state.set.learners,
    newest: catchUp.successors.membership,
    ownKey: toHex(gate.keys.peer),
    connected(seat) {
      signing.witnesses.connected(seat);
      intake.dissemination.connected(seat);
      catchUp.blocks.ask(seat);
    },
  });
  signing.listen();
  network.onRequest(answers.serve);
  peers.dial();
  if (!signing.voting.allowed) feed({ kind: "disk", healthy: false });
  intake.fetching.begin();
  feed({ kind: "start" });
  for (const block of replayed.rest) execution.executor.enqueue(block);
  await signing.governance.recall();
  await intake.offerAgain();
  catchUp.fillBack();

  return {
    services: answers.services,
    async stop() {
      stopped = true;
      for (const part of [core, signing, intake.fetching, execution.executor, execution.settlement, answers.status])
        part.stop();
      await catchUp.stop();
    },
  };
}

/** Most time for checks in a turn of a busy loop, ms. With less, pushed batches wait so long that they are fetched too. */
const checksPerTurnMs = 2;

function commonOf(options: DriverOptions, core: CoreLoop, hasStopped: () => boolean): Common {
  const { signers, createGate: open = createGate, ...given } = options;
  const { clock, network, store, observe } = given;
  // From here on only the gate has the keys.
  const gate = open(signers, store.recovered);
  const position = openPosition(options, toHex(gate.keys.peer));
  const { membership } = position;
  const state = () => core.state;
  const penalizePeer = (peer: PeerName, reason: string) => {
    observe({ kind: "peer-penalized", peer, reason });
    network.penalize(peer, reason);
  };
  return {
    ...given,
    ...position,
    limits: { ...defaultLimits, ...options.limits },
    gate,
    noting: createNoting({ clock, store, membership, state }),
    inTurns: createTurns(clock, checksPerTurnMs),
    state,
    feed: core.feed,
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

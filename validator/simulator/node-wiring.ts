/** Connects a node's driver to its world: a correct one to the recorder, a faulty one to its strategy. */

import { type SeatIndex, seatIndex } from "../../protocol/consensus/types.ts";
import { maxPeerVoters } from "../../protocol/ledger/block-execution.ts";
import type { Network } from "../driver/io-interfaces.ts";
import type { DriverEvent } from "../driver/service-interfaces.ts";
import { type Swarm, watchProcess } from "../driver/testing/swarm.ts";
import { describeStatement } from "../signing/signing-record.ts";
import { createByzantineNetwork } from "./byzantine-network.ts";
import { checkPayloadStored, checkPushStored } from "./member-monitor.ts";
import type { SimNetworkPort } from "./ports/sim-network.ts";
import type { Recorder } from "./run-history-recorder.ts";
import type { Scenario } from "./scenario.ts";

export interface Wiring {
  readonly swarm: Swarm;
  readonly scenario: Scenario;
  readonly recorder: Recorder;
  readonly monitor: { recordExecuted(node: number): void };
  readonly attackers: Set<number>;
  /** Nodes that lose power after their next send. */
  readonly pendingCrashes: Set<number>;
  seatOf(node: number): SeatIndex;
  crash(node: number): void;
  log(line: string): void;
  reportViolation(rule: string, detail: string): void;
}

export function wirePort(wiring: Wiring, node: number, port: SimNetworkPort): Network {
  const { swarm, scenario, recorder, attackers } = wiring;
  const seat = wiring.seatOf(node);
  const strategy = scenario.faulty.get(seat);
  if (!strategy) return wireCorrectPort(wiring, node, port);
  const seats = scenario.powers.map((_, each) => seatIndex(each));
  return createByzantineNetwork(port, strategy, {
    seat,
    seatIn: (epoch) => seatIndex(Math.max(0, recorder.nodesIn(epoch).indexOf(seat))),
    peerVotesIn: (epoch) => recorder.nodesIn(epoch).length <= maxPeerVoters,
    seats,
    faulty: seats.filter((each) => scenario.faulty.has(each)),
    names: swarm.nodes.map(({ name }) => name),
    config: swarm.genesisConfig,
    signers: recorder.signers(seat, swarm.signersOf(node)),
    random: swarm.world.random,
    attacked: () => attackers.add(seat),
  });
}

function wireCorrectPort(
  { swarm, recorder, pendingCrashes, crash }: Wiring,
  node: number,
  port: SimNetworkPort,
): Network {
  checkPayloadStored(swarm, recorder, node);
  const alive = watchProcess(swarm, node);
  const recorded = recorder.port(node, port, alive);
  return {
    // The world may heal before this event, and then the member would never be restarted.
    ...afterEachSend(recorded, () => {
      if (alive() && pendingCrashes.has(node))
        swarm.world.schedule(0, () => pendingCrashes.delete(node) && crash(node));
    }),
    onRequest: (handler) =>
      recorded.onRequest(async (from, protocol, bytes) => {
        const answer = await handler(from, protocol, bytes);
        if (protocol === "batch" && alive()) checkPushStored(swarm, recorder, node, bytes);
        return answer;
      }),
  };
}

export function observeNode(wiring: Wiring, node: number, event: DriverEvent): void {
  const { swarm, scenario, recorder, monitor, attackers, seatOf, log, reportViolation } = wiring;
  const { powers, faulty } = scenario;
  if (event.kind === "vote-cast" && seatOf(node) !== node) attackers.add(seatOf(node));
  if (faulty.has(seatOf(node))) return;
  recorder.observe(node, event);
  if (event.kind === "signing-refused")
    reportViolation(
      "double-sign protection",
      `${node} asked for ${describeStatement(event.asked)} after ${describeStatement(event.against)}`,
    );
  logEvent(log, node, event);
  // The newcomer may be far behind, and may always take a checkpoint.
  if (event.kind === "catch-up" && event.source === "checkpoint" && node < powers.length) {
    const others = [...powers.keys()].filter((other) => other !== node && !faulty.has(other));
    const kept = Math.max(
      ...others.map((other) => swarm.nodes[other]?.store?.lowestHeight ?? Number.POSITIVE_INFINITY),
    );
    recorder.record({ kind: "jumped", node, from: event.from, kept });
  }
  if (event.kind === "block-executed") {
    const alive = watchProcess(swarm, node);
    swarm.world.schedule(0, () => alive() && monitor.recordExecuted(node));
  }
}

function afterEachSend(network: Network, then: () => void): Network {
  return {
    ...network,
    broadcast(bytes) {
      network.broadcast(bytes);
      then();
    },
    send(peers, bytes) {
      network.send(peers, bytes);
      then();
    },
  };
}

/** Logs the events of a correct member that help to read a run. */
function logEvent(log: (line: string) => void, node: number, event: DriverEvent): void {
  if (event.kind === "voting") log(`${node} ${event.allowed ? "votes again" : `stops voting: ${event.reason}`}`);
  if (event.kind === "catch-up") log(`${node} caught up from ${event.from} to ${event.to} by ${event.source}`);
  if (event.kind === "region-mode") log(`${node} sees ${event.region} ${event.degraded ? "degraded" : "required"}`);
}

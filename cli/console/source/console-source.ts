/** The console's data source for a running swarm. */

import type { ValidatorSwarmStatus } from "../../../operator/api/status.ts";
import { countTolerableFailures } from "../../../protocol/consensus/voting-power.ts";
import type { SettledBlock } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { followLinkAges, type LinkAge } from "../../live/link-ages.ts";
import type { LiveStats } from "../../live/live-stats.ts";
import type { LiveObserver, LiveSwarm } from "../../live/observer.ts";
import { hex } from "../../live/seat-status.ts";
import type { SeatView } from "../../live/seat-tracker.ts";
import type {
  ConsoleBlock,
  ConsoleEvent,
  ConsoleLiquidity,
  ConsolePayment,
  ConsoleRollout,
  ConsoleSeat,
  ConsoleSites,
  ConsoleSnapshot,
  ConsoleSource,
  ConsoleStats,
  ConsoleSwarm,
} from "../data-source.ts";
import { followAudit, type ReadMetrics } from "./audit-view.ts";
import { followLiquidity } from "./liquidity-view.ts";
import { createPaymentHistory, type PaymentHistory } from "./payment-history.ts";
import { explainProof, fetchProofBytes } from "./proof-view.ts";
import { describeRollout, followShadows } from "./rollout-view.ts";

/** Past events that a newly opened page still gets. */
const historyLimits = { blocks: 48, stats: 600, payments: 12 };
const statsIntervalMs = 500;
const seatsIntervalMs = 100;

export interface ClosableSource extends ConsoleSource {
  readonly close: () => void;
}

export interface SourceOptions extends Pick<ConsoleSwarm, "cluster"> {
  /** Absent: at the pod's address. */
  readonly readMetrics?: ReadMetrics;
}

export function createConsoleSource(
  opened: LiveObserver,
  live: LiveStats,
  options: SourceOptions = {},
): ClosableSource {
  const swarmView = opened.view;
  const listeners = new Set<(event: ConsoleEvent) => void>();
  const blocks: ConsoleBlock[] = [];
  const stats: ConsoleStats[] = [];
  const payments = createPaymentHistory((payment) => emit({ kind: "payment", payment }));
  let liquidity: ConsoleLiquidity | null = null;
  let links: readonly LinkAge[] = [];

  const emit = (event: ConsoleEvent) => {
    for (const listener of listeners) listener(event);
  };
  const addBlock = (block: Omit<ConsoleBlock, "interval">) => {
    if (blocks.some(({ height }) => height === block.height)) return;
    const before = blocks.find(({ height }) => height === block.height - 1);
    const withInterval = { ...block, interval: before === undefined ? 0 : block.time - before.time };
    pushBounded(blocks, withInterval, historyLimits.blocks);
    blocks.sort((a, b) => a.height - b.height);
    emit({ kind: "block", block: withInterval });
  };

  let rollout: ConsoleRollout | null = null;
  const refreshRollout = () => {
    const before = JSON.stringify(rollout);
    rollout = describeRollout(swarmView.swarm, opened.status(), shadows.shadows());
    if (JSON.stringify(rollout) !== before) emit({ kind: "rollout", rollout });
  };
  const isWatched = () => listeners.size > 0;
  const shadows = followShadows(opened, isWatched, refreshRollout);
  refreshRollout();
  const emitAudit = () => emit({ kind: "audit", audit: trails.audit() });
  const trails = followAudit(swarmView, isWatched, emitAudit, options.readMetrics);

  const seats = throttleSeats(swarmView, (seat) => emit({ kind: "seat", seat }));

  const stops = [
    seats.close,
    shadows.close,
    trails.close,
    opened.watch(refreshRollout),
    opened.watch(() => emit({ kind: "sites", sites: describeSites(opened.status()) })),
    swarmView.state.watch((event) => {
      if (event.kind === "seat" && isWatched()) seats.markChanged(event.view.seat.name);
      else if (event.kind === "seats") emit({ kind: "snapshot", snapshot: snapshot() });
    }),
    // A final block counts packets as payments. Its receipts tell them apart.
    live.onFinal((block) => links.length === 0 && addBlock(block)),
    live.onSettled((block, link) => {
      addBlock(describeBlock(block));
      void payments.add(block, link);
    }),
    followLinkAges(opened, (read) => {
      links = read;
      emit({ kind: "links", links });
    }),
    followLiquidity(swarmView, isWatched, (read) => {
      liquidity = read;
      emit({ kind: "liquidity", liquidity });
    }),
  ];
  const timer = setInterval(() => {
    const current = describeStats(swarmView, live);
    pushBounded(stats, current, historyLimits.stats);
    emit({ kind: "stats", stats: current });
  }, statsIntervalMs).unref();

  function snapshot(): ConsoleSnapshot {
    return {
      swarm: { ...describeSwarm(swarmView, live), cluster: options.cluster },
      seats: swarmView.state.seats().map(describeSeat),
      blocks,
      stats: stats.length === 0 ? [describeStats(swarmView, live)] : stats,
      payments: payments.all().slice(-historyLimits.payments),
      liquidity,
      links,
      audit: trails.audit(),
      rollout,
      sites: describeSites(opened.status()),
    };
  }

  return {
    snapshot,
    watch: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    proof: (uetr, type) => lookUp(swarmView, payments, uetr, type),
    proofBytes: (uetr, type) => fetchProofBytes(swarmView, uetr, type),
    close: () => {
      clearInterval(timer);
      for (const stop of stops) stop();
    },
  };
}

/** Seats may change a hundred times a second under load; the page gets their newest state ten times a second. */
function throttleSeats({ state }: LiveSwarm, send: (seat: ConsoleSeat) => void) {
  const changed = new Set<string>();
  let timer: NodeJS.Timeout | undefined;
  function flush(): void {
    timer = undefined;
    for (const view of state.seats()) if (changed.has(view.seat.name)) send(describeSeat(view));
    changed.clear();
  }
  return {
    markChanged(seat: string) {
      changed.add(seat);
      timer ??= setTimeout(flush, seatsIntervalMs).unref();
    },
    close: () => clearTimeout(timer),
  };
}

async function lookUp(swarmView: LiveSwarm, payments: PaymentHistory, uetr: string, type?: string) {
  const proof = await explainProof(swarmView, uetr, type);
  const isMeant = (one: ConsolePayment) => (one.paymentId ?? one.uetr) === uetr && one.type === (type ?? one.type);
  return { ...proof, attempts: payments.all().filter(isMeant) };
}

function pushBounded<Item>(list: Item[], item: Item, max: number): void {
  list.push(item);
  if (list.length > max) list.shift();
}

function describeBlock({
  height,
  view,
  time,
  block,
  messages,
  resolutions,
}: SettledBlock): Omit<ConsoleBlock, "interval"> {
  return {
    height: Number(height),
    view: Number(view),
    time: Number(time),
    hash: hex(block),
    payments: messages.reduce((sum, { settled, rejected }) => sum + settled + rejected, resolutions.length),
  };
}

function describeSwarm(swarmView: LiveSwarm, live: LiveStats): ConsoleSwarm {
  const { spec, metadata } = swarmView.swarm;
  const { totalPower, faultPower, quorum } = live.stats();
  return {
    name: metadata.name,
    chainId: swarmView.endpoints.chainId,
    faultModel: spec.faultModel,
    totalPower,
    faultPower,
    quorum,
    regions: spec.regions.map(({ name, weight }) => ({ name, power: weight })),
    gateway: swarmView.endpoints.gateway,
    hasArchive: spec.archive !== undefined || spec.checkpoints !== undefined,
  };
}

function describeSeat({ seat, status, reachable, problem, process }: SeatView): ConsoleSeat {
  return {
    name: seat.name,
    region: seat.region,
    power: seat.power,
    state: stateOf(status, reachable),
    problem: reachable ? problem : status === undefined ? problem : `not reachable: ${problem}`,
    leader: reachable && status?.leader === seat.name,
    epoch: status?.epoch ?? 0,
    view: status?.view ?? 0,
    height: status?.finalizedHeight ?? 0,
    settledHeight: status?.settledHeight ?? 0,
    stateRoot: status?.stateRoot ?? "",
    queuedPayments: status?.queuedPayments ?? 0,
    timeouts: status?.timeouts ?? 0,
    restarts: process?.restarts ?? 0,
    links: (status?.peers ?? []).map((peer) => ({ seat: peer.seat, connected: peer.connected, rttMs: peer.rttMs })),
  };
}

function stateOf(status: SeatView["status"], reachable: boolean): ConsoleSeat["state"] {
  if (!reachable || status === undefined) return "down";
  if (status.role === "quarantined") return "quarantined";
  return status.voting ? "voting" : "catching-up";
}

function describeStats(swarmView: LiveSwarm, live: LiveStats): ConsoleStats {
  const stats = live.stats();
  const voting = swarmView.state
    .seats()
    .flatMap(({ seat, status, reachable }) => (reachable && status?.voting ? [seat] : []));
  return {
    time: stats.time,
    height: stats.height,
    settledHeight: stats.settledHeight,
    paymentsPerSecond: stats.paymentsPerSecond,
    p50: stats.p50 ?? null,
    p99: stats.p99 ?? null,
    settledPayments: stats.settledPayments,
    votingPower: stats.votingPower,
    votingValidators: voting.length,
    tolerableFailures: countTolerableFailures(voting, stats.votingPower - stats.quorum),
    degradedRegions: stats.degradedRegions,
    agreedHeight: swarmView.state.agreedHeight(),
    divergedAt: swarmView.state.divergedAt() ?? null,
  };
}

/** Returns the console's sites and proposals, from a ValidatorSwarm's status. */
function describeSites(status: ValidatorSwarmStatus | undefined): ConsoleSites {
  const { sites = [], turn, governance } = status ?? {};
  return {
    sites: sites.map((site) => ({ ...site, hasTurn: turn?.sites.includes(site.name) ?? false })),
    proposals: (governance?.proposals ?? []).map(({ id, summary, expiresAt, approvals }) => {
      return { id, summary, expiresAt, approvals: `${approvals.length} of ${governance?.threshold}` };
    }),
  };
}

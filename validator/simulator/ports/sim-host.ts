/**
 * A machine whose CPU all processes share. While it is limited, work costs virtual time: a process takes its messages,
 * timers and finished writes one at a time, in the order of their arrival, and the busy processes get equal shares.
 */
import type { PeerName } from "../../driver/io-interfaces.ts";
import type { DriverEvent, Stage } from "../../driver/service-interfaces.ts";
import type { SimClock, SimWorld } from "./sim-clock.ts";
import type { SimNetworkPort } from "./sim-network.ts";

export interface SimHost {
  /** Sets the number of cores, usually a fraction. With undefined, as at first, work takes no time. */
  limit(cores: number | undefined): void;
  /** CPU time that all processes have used so far, ms. It is also counted without a limit. */
  readonly usedMs: number;
  /** Starts a process, which replaces an earlier one of its name as a target of pings. */
  spawn(name: PeerName): SimProcess;
}

export interface SimProcess {
  /** The peers that it pings, and the handler of their answers. */
  readonly connected: Set<PeerName>;
  onRoundTrip: (peer: PeerName, milliseconds: number) => void;
  /** Runs the task once the work before it is done: at once if there is none. `costMs` is its CPU time. */
  run(costMs: number, task: () => void): void;
  /** Adds CPU time to the running task, ms. */
  charge(costMs: number): void;
  /** Drops what waits, because the process has died. */
  stop(): void;
}

/** Rough CPU times on the reference machine, ms. Sending and receiving include TLS and the system calls. */
export const costs = { wakeUp: 0.05, send: 0.05, receive: 0.1, sync: 0.3 } as const;
/** A verification stands for one BLS signature, or a few of Ed25519. */
const stageCosts: Partial<Record<Stage, number>> = { step: 0.03, "bls-sign": 0.2, "bls-verify": 0.6, execute: 0.5 };

export const costOf = (event: DriverEvent): number => (event.kind === "stage" ? (stageCosts[event.stage] ?? 0) : 0);

const pingIntervalMs = 1_000;

export function createSimHost(world: SimWorld): SimHost {
  let cores: number | undefined;
  let usedMs = 0;
  let busyProcesses = 0;
  const processes = new Map<PeerName, SimProcess>();
  let cancelPings = () => {};

  function createProcess(): SimProcess {
    const waiting: (() => void)[] = [];
    /** CPU time of work that has happened, and whose virtual time has not passed yet. */
    let owedMs = 0;
    let isBusy = false;

    function charge(costMs: number): void {
      usedMs += costMs;
      if (cores === undefined || costMs === 0) return;
      owedMs += costMs;
      if (isBusy) return;
      isBusy = true;
      busyProcesses += 1;
      work();
    }

    function work(): void {
      while (owedMs === 0 && waiting.length > 0) waiting.shift()?.();
      if (owedMs === 0) {
        isBusy = false;
        busyProcesses -= 1;
        return;
      }
      const elapsedMs = cores === undefined ? 0 : owedMs * Math.max(1, busyProcesses / cores);
      owedMs = 0;
      world.schedule(elapsedMs, work);
    }

    const connected = new Set<PeerName>();
    return {
      connected,
      onRoundTrip() {},
      charge,
      run(costMs, task) {
        const begin = () => {
          charge(costMs);
          task();
        };
        if (isBusy) waiting.push(begin);
        else begin();
      },
      stop() {
        waiting.length = 0;
        connected.clear();
      },
    };
  }

  /** Stands in for the real network's pings, which show how long the queues are. The last round finds them empty. */
  function pingAll(): void {
    for (const from of processes.values()) for (const peer of from.connected) ping(from, peer);
    if (cores !== undefined) cancelPings = world.schedule(pingIntervalMs, pingAll);
  }

  function ping(from: SimProcess, peer: PeerName): void {
    const sentAt = world.now();
    const pong = () => from.connected.has(peer) && from.onRoundTrip(peer, world.now() - sentAt);
    processes.get(peer)?.run(0, () => world.schedule(1, () => from.run(0, pong)));
  }

  return {
    spawn(name) {
      const process = createProcess();
      processes.set(name, process);
      return process;
    },
    limit(next) {
      if (next === cores) return;
      cores = next;
      cancelPings();
      cancelPings = world.schedule(pingIntervalMs, pingAll);
    },
    get usedMs() {
      return usedMs;
    },
  };
}

/** Returns a clock whose timers wait for the process. Like the system's, they let earlier input go first. */
export function clockOf(process: SimProcess, clock: SimClock): SimClock {
  function after(milliseconds: number, call: () => void): () => void {
    let isCancelled = false;
    const cancel = clock.after(milliseconds, () => process.run(costs.wakeUp, () => isCancelled || call()));
    return () => {
      isCancelled = true;
      cancel();
    };
  }
  return {
    ...clock,
    after,
    yield: () => new Promise((resolve) => after(0, resolve)),
    stop() {
      clock.stop();
      process.stop();
    },
  };
}

/** Returns a port whose messages cost the process time, and wait for it. */
export function portOf(process: SimProcess, port: SimNetworkPort): SimNetworkPort {
  let peerCount = 0;
  return {
    ...port,
    setPeers(peers) {
      peerCount = peers.length;
      port.setPeers(peers);
    },
    broadcast(bytes) {
      process.charge(costs.send * peerCount);
      port.broadcast(bytes);
    },
    send(peers, bytes) {
      process.charge(costs.send * peers.length);
      port.send(peers, bytes);
    },
    request(...request) {
      process.charge(costs.send);
      const reply = port.request(...request);
      return new Promise((resolve) => void reply.then((value) => process.run(costs.receive, () => resolve(value))));
    },
    onBroadcast: (handler) => port.onBroadcast((from, bytes) => process.run(costs.receive, () => handler(from, bytes))),
    onRequest: (handler) =>
      port.onRequest(
        (...request) =>
          new Promise((resolve) => process.run(costs.receive + costs.send, () => resolve(handler(...request)))),
      ),
    onPeer: (handler) =>
      port.onPeer((peer, event) => {
        if (event === "connected") process.connected.add(peer);
        else process.connected.delete(peer);
        process.run(costs.wakeUp, () => handler(peer, event));
      }),
    onRoundTrip(handler) {
      process.onRoundTrip = handler;
      port.onRoundTrip(handler);
    },
  };
}

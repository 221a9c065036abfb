/** The load generator: a separate process that its parent controls over a channel (`generator-ipc-messages.ts`). */
import { setTimeout as delay, setImmediate as turn } from "node:timers/promises";
import { percentiles } from "../../testkit/statistics.ts";
import { createSample } from "./bounded-downsampler.ts";
import type { LoadCommand, LoadEvent, LoadResult } from "./generator-ipc-messages.ts";
import {
  type Interval,
  runClosedLoop,
  runOpenLoop,
  runSerialLoop,
  type Send,
  type Supply,
} from "./open-and-closed-loops.ts";
import { connectCometBft } from "./peers/cometbft.ts";
import { createPeerEngine } from "./peers/engine.ts";
import { connectPostgres } from "./peers/postgresql.ts";
import { createEngine, type Engine, type TrackedMessage } from "./send-and-track-messages.ts";
import { createMessageMaker, type PreparedMessage } from "./signed-message-builder.ts";

/** Time for messages to settle after the last one was sent, ms: an overloaded swarm has clients wait for up to 30 s. */
const drainMs = 120_000;

/** A parent that has closed the channel is about to end this process. */
const emitEvent = (event: LoadEvent): void => {
  process.send?.(event, undefined, undefined, () => {});
};
const fail = (reason: string): void => emitEvent({ kind: "failed", reason });

let engine: Engine | undefined;
let make: ((payments: number) => PreparedMessage) | undefined;
/** Limit of prepared bytes; further messages are made when they are due. */
const maxPreparedBytes = 2 ** 31;
const prepared: PreparedMessage[] = [];
/** Maximum messages whose timings are kept. Garbage-collecting millions would take CPU from the validators. */
const maxSamples = 2 ** 19;
const maxSampledEntries = 12;
let payments = 0;
const supply: Supply = () => prepared.pop() ?? requireConnected(make)(payments);

async function handleCommand(command: LoadCommand): Promise<void> {
  switch (command.kind) {
    case "connect":
      await connect(command);
      return emitEvent({ kind: "ready" });
    case "prepare":
      await prepareMessages(command);
      return emitEvent({ kind: "ready" });
    case "closed":
      return measureLoad((send, interval) => runClosedLoop(send, supply, command.window, command, interval), "settled");
    case "open":
      return measureLoad(
        (send, interval) => runOpenLoop(send, supply, command.perSecond, command, interval),
        "intended",
      );
    case "alone":
      return measureLoad((send, interval) => runSerialLoop(send, supply, command, interval), "intended");
  }
}

/** Prepares messages, and drops those that an earlier load left. */
async function prepareMessages(command: Extract<LoadCommand, { kind: "prepare" }>): Promise<void> {
  prepared.length = 0;
  payments = command.payments;
  for (let bytes = 0; prepared.length < command.messages && bytes < maxPreparedBytes;) {
    const message = requireConnected(make)(payments);
    // A bundle entry is built when it is due, which is cheaper than storing it.
    if (message.inBundle) return;
    bytes += message.body.length;
    prepared.push(message);
    // Lets the event loop answer pings, which keep the connections open.
    if (prepared.length % 64 === 0) await turn();
  }
}

async function connect({ target, watch, finality }: Extract<LoadCommand, { kind: "connect" }>): Promise<void> {
  const onRefused = (reason: string) => fail(`a message was refused: ${reason}`);
  if (target.system === "validator-swarm") {
    make = createMessageMaker(target);
    engine = createEngine({ target, watch, finality, onRefused });
  } else {
    make = createMessageMaker(target, (message) => message);
    const client = await (target.system === "cometbft" ? connectCometBft(target) : connectPostgres(target));
    engine = await createPeerEngine(target, client, onRefused);
  }
}

/** `counts` selects the messages: those that settled in the interval (closed loop), or those that were due in it. */
async function measureLoad(
  offer: (send: Send, interval: Interval) => Promise<void>,
  counts: "settled" | "intended",
): Promise<void> {
  const running = requireConnected(engine);
  let start = 0;
  let end = 0;
  let cpu = process.cpuUsage();
  let retries = 0;
  const interval: Interval = {
    start: () => {
      start = performance.now();
      cpu = process.cpuUsage();
      retries = running.retries();
      emitEvent({ kind: "measuring" });
    },
    end: () => {
      end = performance.now();
      cpu = process.cpuUsage(cpu);
      retries = running.retries() - retries;
      emitEvent({ kind: "measured" });
    },
  };
  const sample = createSample<TrackedMessage>(maxSamples);
  const entries = createSample<Uint8Array>(maxSampledEntries);
  const send: Send = (message, intended, done) => {
    sample.add(running.send(message, intended, done));
    if (message.inBundle) entries.add(message.body);
  };
  await offer(send, interval);
  const { items: flights, weight } = sample;
  const until = performance.now() + drainMs;
  while (running.inFlight() > 0 && performance.now() < until) await delay(10);
  await running.resolve(flights);

  const unsettled = Math.max(running.inFlight(), flights.filter(({ settled }) => settled < 0).length);
  if (unsettled > 0) return fail(`${unsettled} messages did not settle`);
  if (running.rejected() > 0) return fail(`${running.rejected()} payments were rejected`);

  const within = (time: number): boolean => time >= start && time < end;
  const counted = flights.filter(({ settled, intended }) => within(counts === "settled" ? settled : intended));
  const throughput = flights.filter(({ settled }) => within(settled)).reduce((sum, { payments }) => sum + payments, 0);
  const result: LoadResult = {
    elapsedMs: end - start,
    paymentsPerSecond: (weight * throughput * 1000) / (end - start),
    // The settlement may be reported before the answer to the submission; then the time is 0.
    settlement: percentiles(counted.map(({ settled, accepted }) => Math.max(0, settled - accepted))),
    finality: percentiles(
      counted.filter(({ final }) => final >= 0).map(({ final, accepted }) => Math.max(0, final - accepted)),
    ),
    total: percentiles(counted.map(({ settled, intended }) => settled - intended)),
    entries: entries.items,
    retries,
    generatorCpu: (cpu.user + cpu.system) / 1000 / (end - start),
  };
  emitEvent({ kind: "result", result });
}

function requireConnected<Part>(part: Part | undefined): Part {
  if (part === undefined) throw new Error("not connected");
  return part;
}

process.on("message", (command: LoadCommand) => {
  handleCommand(command).catch((error: unknown) =>
    fail(error instanceof Error ? (error.stack ?? error.message) : String(error)),
  );
});
// The load ends with the benchmark's process.
process.on("disconnect", () => process.exit(0));

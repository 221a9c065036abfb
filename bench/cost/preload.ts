/**
 * Loaded into a pod's process by `node --import`: counts its work, and takes the commands of `counters.ts`. With
 * `?profile` after its path it counts nothing, so that a CPU profile shows only the program.
 */
import type { HeapProfiler } from "node:inspector";
import { Session } from "node:inspector/promises";
import { syncBuiltinESMExports } from "node:module";
import { createServer } from "node:net";
import { getCallSites } from "node:util";
import { GCProfiler, getHeapStatistics } from "node:v8";
import threads, { type WorkerOptions } from "node:worker_threads";
import { type Counter, counters, countsOf, type Frame, type Results, type Site, socketOf } from "./counters.ts";
import { installHooks } from "./hooks.ts";

/** Shared by all threads. A count must be taken before it reaches 2³². */
const totals = (threads.getEnvironmentData("counts") ??
  new Uint32Array(new SharedArrayBuffer(4 * counters.length))) as Uint32Array;
const positions = countsOf((counter) => counters.indexOf(counter));
/** While calls are traced: amounts by the JSON of a counter and its frames. */
let traced: Map<string, number> | undefined;

/** A site is the program's innermost function with its caller. Node's own are named only where there is no other. */
function siteOf(stack: readonly Frame[]): readonly Frame[] {
  const frames = stack.filter(({ file }) => !file.includes("/bench/cost/"));
  const own = frames.filter(({ file }) => file.startsWith("file:"));
  return (own.length > 0 ? own : frames).slice(0, 2);
}

/** Noting all of these would slow the program so much that it made more and smaller bundles. */
const frequent: readonly Counter[] = ["promises", "copies", "copiedBytes", "hashes"];

function add(counter: Counter, amount: number): void {
  Atomics.add(totals, positions[counter], amount);
  if (!traced) return;
  const oneIn = frequent.includes(counter) && amount < 16_384 ? 32 : 1;
  if (Math.random() * oneIn >= 1) return;
  const stack = getCallSites(12).map(({ functionName: name, scriptName: file, lineNumber: line }) => ({
    name,
    file,
    line,
  }));
  const key = JSON.stringify({ counter, frames: siteOf(stack) });
  traced.set(key, (traced.get(key) ?? 0) + oneIn * amount);
}

/** A worker may have options of its own, so that it would not load this file. */
function preloadWorkers(): void {
  threads.setEnvironmentData("counts", totals);
  threads.Worker = class extends threads.Worker {
    constructor(source: string | URL, options: WorkerOptions = {}) {
      const self = JSON.stringify(import.meta.url);
      if (options.eval) super(`import(${self}).then(() => eval(${JSON.stringify(source)}))`, options);
      else super(source, { ...options, execArgv: [...(options.execArgv ?? []), `--import=${import.meta.url}`] });
    }
  };
  syncBuiltinESMExports();
}

/** Returns a function for the bytes that the main thread has allocated since its previous call. */
function meterHeap(): () => number {
  const collections = new GCProfiler();
  collections.start();
  let used = getHeapStatistics().used_heap_size;
  return () => {
    let allocated = getHeapStatistics().used_heap_size - used;
    for (const { beforeGC, afterGC } of collections.stop().statistics)
      allocated += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
    collections.start();
    used = getHeapStatistics().used_heap_size;
    return allocated;
  };
}

function heapSites(node: HeapProfiler.SamplingHeapProfileNode, callers: readonly Frame[] = []): Site[] {
  const { functionName: name, url: file, lineNumber } = node.callFrame;
  const stack = [{ name, file, line: lineNumber + 1 }, ...callers];
  const own: Site = { counter: "heapBytes", frames: siteOf(stack), amount: node.selfSize };
  return [own, ...node.children.flatMap((child) => heapSites(child, stack))];
}

function serveCommands(): void {
  const takeHeap = meterHeap();
  const inspector = new Session();
  inspector.connect();
  const withGarbage = { includeObjectsCollectedByMajorGC: true, includeObjectsCollectedByMinorGC: true };
  const commands: { [Command in keyof Results]: () => Results[Command] | Promise<Results[Command]> } = {
    take: () =>
      countsOf((counter) => (counter === "heapBytes" ? takeHeap() : Atomics.exchange(totals, positions[counter], 0))),
    traceCalls() {
      traced = new Map();
      return null;
    },
    async traceHeap() {
      await inspector.post("HeapProfiler.startSampling", { samplingInterval: 4_096, ...withGarbage });
      return null;
    },
    async takeSites() {
      const calls = traced;
      traced = undefined;
      if (calls) return [...calls].map(([key, amount]) => ({ ...JSON.parse(key), amount }));
      const { profile } = await inspector.post("HeapProfiler.stopSampling");
      return heapSites(profile.head).filter(({ amount }) => amount > 0);
    },
    async startProfile() {
      await inspector.post("Profiler.enable");
      await inspector.post("Profiler.start");
      return null;
    },
    takeProfile: async () => (await inspector.post("Profiler.stop")).profile,
  };
  const server = createServer((socket) => {
    socket.unref().on("error", () => {});
    socket.on("data", async (command) => {
      socket.write(`${JSON.stringify(await commands[String(command) as keyof Results]())}\n`);
    });
  });
  server.listen(socketOf(process.pid)).unref();
}

if (!import.meta.url.endsWith("?profile")) {
  await installHooks(add);
  preloadWorkers();
}
if (threads.isMainThread) serveCommands();

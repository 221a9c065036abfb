/** A swarm whose processes count their work, and the commands to them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { connectValidator } from "../../client/connect.ts";
import { type SwarmOptions, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import type { BankState } from "../documents/banks.ts";
import { describeSwarms, stateOf } from "../documents/processes.ts";
import { departures, gatewayHeap } from "../documents/variants.ts";
import { reporting } from "../turns.ts";
import { type Counts, countsOf, type Program, type Results, socketOf } from "./counters.ts";

export interface CountedSwarm extends AsyncDisposable {
  readonly banks: readonly BankState[];
  /** Returns the answer of each of the program's processes. The archiver answers only during `archive`. */
  readonly ask: <Command extends keyof Results>(program: Program, command: Command) => Promise<Results[Command][]>;
  /** Returns what a process of the program has counted since the previous call: the mean, if there are several. */
  readonly take: (program: Program) => Promise<Counts>;
  readonly height: () => Promise<number>;
  /**
   * The archiver is stopped, so that its rounds do not fall into the counts of others. This lets it archive all blocks,
   * and calls `then` before it is stopped again.
   */
  readonly archive: <Result>(then: () => Promise<Result>) => Promise<Result>;
  readonly gatewayPid: number;
}

export interface CountingOptions extends Pick<SwarmOptions, "directory" | "signal"> {
  /** Nothing is counted then. */
  readonly isProfiled?: boolean;
  /** A further module that the gateway loads first. */
  readonly gatewayPreload?: string;
}

function swarmOptionsOf({ isProfiled, gatewayPreload, ...rest }: CountingOptions): SwarmOptions {
  const preload = `--import=${import.meta.resolve("./preload.ts")}${isProfiled ? "?profile" : ""}`;
  const gateway = [preload, ...gatewayHeap, ...(gatewayPreload ? [`--import=${gatewayPreload}`] : [])];
  return {
    ...rest,
    reporting,
    ownCertificates: true,
    nodeOptions: { gateway, validator: [preload], archiver: [preload] },
    // The preload changes the programs' text, so it would displace the compiled code of other swarms.
    env: { NODE_DISABLE_COMPILE_CACHE: "1" },
    // Trails are copied once a minute, which would fall into any one round.
    configure: ({ program }, config) =>
      program === "archiver" ? { ...config, intervalSeconds: 1, trails: undefined } : config,
  };
}

async function connectPreload(pid: number, stack: AsyncDisposableStack) {
  const socket = stack.adopt(connect(socketOf(pid)), (each) => void each.destroy());
  await once(socket, "connect");
  const answers = createInterface({ input: socket })[Symbol.asyncIterator]();
  return async (command: keyof Results) => {
    socket.write(command);
    const { done, value } = await answers.next();
    assert(!done, `process ${pid} has ended`);
    return JSON.parse(value);
  };
}

/** Starts the quickstart. */
export async function startCountedSwarm(options: CountingOptions = {}): Promise<CountedSwarm> {
  await using stack = new AsyncDisposableStack();
  const swarm = stack.use(await startSwarm("quickstart", departures, swarmOptionsOf(options)));
  const description = await describeSwarms([swarm]);
  const pods = await Promise.all(
    description.pods.map(async (pod) => ({ ...pod, ask: await connectPreload(pod.pid, stack) })),
  );
  const podsOf = (program: Program) => pods.filter(({ component }) => component === program);
  const { admin } = stack.use(connectValidator(swarm.validator(0).url, { tls: () => swarm.tls }));
  const archiver = swarm.pods("archiver")[0]!;
  // Its streams of status would be counted as the validators' work.
  await swarm.observer.close();
  stack.defer(() => archiver.signal("SIGCONT"));

  const ask: CountedSwarm["ask"] = (program, command) => Promise.all(podsOf(program).map((pod) => pod.ask(command)));
  const height = async () => Number((await admin.getStatus({})).executedHeight);
  const archivedHeight = () =>
    JSON.parse(archiver.logs().findLast((line) => line.includes('"archived"')) ?? "{}").height;
  const owned = stack.move();
  return {
    banks: description.banks.map(stateOf),
    ask,
    height,
    gatewayPid: podsOf("gateway")[0]!.pid,
    async take(program) {
      const all = await ask(program, "take");
      return countsOf((counter) => all.reduce((sum, counts) => sum + counts[counter], 0) / all.length);
    },
    async archive(then) {
      const target = await height();
      archiver.signal("SIGCONT");
      await eventually(() => assert(archivedHeight() >= target, `block ${target} is not archived`));
      return then().finally(() => archiver.signal("SIGSTOP"));
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

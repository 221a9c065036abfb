/**
 * Two operators as processes: the leader is killed, suspended, asked to stop or loses its server. The server's history
 * of one object proves that they never lead at the same time: nobody writes once a later term has begun. On a busy
 * machine the leader may also change by itself, which is no fault.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { stopwatch } from "../../lib/testing/machine-speed.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { configMaps } from "../../operator/kube/kinds.ts";
import { startListWatch } from "../../operator/kube/list-watch.ts";
import { textAt } from "../../operator/kube/objects.ts";
import type { ControlPlane } from "../control-plane/control-plane.ts";
import { contest } from "./contest.ts";
import { bodyOf, must, reached, type Suite } from "./suite.ts";

const takeoverMs = 30_000;

interface Contender {
  readonly name: string;
  readonly process: ChildProcess;
  /** The last state of the election that the process reported. */
  readonly state: () => string;
  readonly kill: (signal: NodeJS.Signals) => Promise<void>;
}

/** The writers of the object with their terms, in the server's order; consecutive writes of one term are one entry. */
interface History {
  readonly writers: readonly { readonly name: string; readonly term: number }[];
  readonly writes: () => number;
  readonly stop: () => Promise<void>;
}

export async function election(suite: Suite<ControlPlane>): Promise<void> {
  const history = await record(suite);
  let [leader, follower] = [start(suite, "a"), start(suite, "b")];
  const settle = async (among: readonly Contender[]) => {
    const writer = () => among.find((each) => leads(each) && history.writers.at(-1)?.name === each.name);
    await reached("one leads and writes", takeoverMs, () => writer() !== undefined);
    return writer()!;
  };
  /** Finds the process that leads now and writes. */
  const look = async () => {
    const first = await settle([leader, follower]);
    if (first === follower) [leader, follower] = [follower, leader];
    await wrote(history, 20);
  };
  try {
    await suite.scenario("two operators: one leads, the other waits", async () => {
      await look();
      inTurn(history);
      return `${history.writes()} writes: ${told(history)}`;
    });
    await suite.scenario("kill -9 of the leader: the other takes over after the lease", async () => {
      const took: number[] = [];
      for (const next of ["c", "d", "e"]) {
        await look();
        const killed = performance.now();
        await leader.kill("SIGKILL");
        leader = await settle([follower]);
        took.push(Math.round(performance.now() - killed));
        follower = start(suite, next);
        await reached(`${next} waits`, takeoverMs, () => follower.state() !== "");
      }
      const early = took.filter((ms) => ms < contest.times.leaseDurationMs - contest.times.renewDeadlineMs);
      must(early.length === 0, `took over after ${early} ms: before the lease can have run out`);
      inTurn(history);
      return `first write of the next after ${took.join(", ")} ms with a lease of ${contest.times.leaseDurationMs} ms`;
    });
    await suite.scenario("SIGTERM to the leader: the lease is given back at once", async () => {
      await look();
      const watch = stopwatch();
      await leader.kill("SIGTERM");
      leader = await settle([follower]);
      const { ms, machineMs } = watch();
      must(machineMs < contest.times.leaseDurationMs, `${Math.round(ms)} ms`);
      inTurn(history);
      follower = start(suite, "f");
      await reached("f waits", takeoverMs, () => follower.state() !== "");
      return `handed over in ${Math.round(ms)} ms`;
    });
    await suite.scenario("a leader that was suspended does nothing when it wakes up", async () => {
      await look();
      const suspended = leader;
      suspended.process.kill("SIGSTOP");
      leader = await settle([follower]);
      suspended.process.kill("SIGCONT");
      await reached("it knows", takeoverMs, () => suspended.state() === "following");
      await wrote(history, 20);
      inTurn(history);
      follower = suspended;
      return `${suspended.name} slept, ${leader.name} leads; ${told(history)}`;
    });
    await suite.scenario("kill -9 of the API server: no leader without it, one again after it", async () => {
      await suite.plane.killApiServer();
      await reached("nobody leads", takeoverMs, () => ![leader, follower].some(leads));
      const before = history.writes();
      await suite.plane.startApiServer();
      await settle([leader, follower]);
      await reached("20 more writes", takeoverMs, () => history.writes() >= before + 20);
      return told(history);
    });
  } finally {
    for (const each of [leader, follower]) await each.kill("SIGKILL");
    await history.stop();
  }
}

const leads = (contender: Contender) => contender.state() === "leading";

function start(suite: Suite, name: string): Contender {
  const child = spawn(process.execPath, [join(import.meta.dirname, "contender.ts"), name], {
    env: { ...process.env, KUBECONFIG: suite.plane.kubeconfig },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let state = "";
  createInterface({ input: child.stdout }).on("line", (line) => {
    if (/^(leading|following|stopped|end)/.test(line)) state = line.split(" ")[0] ?? "";
  });
  const closed = once(child, "close");
  // Contenders end with their parent, even when it fails.
  const onExit = () => void child.kill("SIGKILL");
  process.once("exit", onExit);
  return {
    name,
    process: child,
    state: () => state,
    async kill(signal) {
      child.kill(signal);
      await closed;
      process.removeListener("exit", onExit);
    },
  };
}

async function record(suite: Suite): Promise<History> {
  const stop = new AbortController();
  const writers: { readonly name: string; readonly term: number }[] = [];
  let writes = 0;
  bodyOf(
    await suite.create(configMaps, {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: contest.object, namespace: contest.namespace, labels: { [contest.label]: "" } },
    }),
  );
  const listWatch = startListWatch({
    api: suite.client("history"),
    selection: { kind: configMaps, namespace: contest.namespace, labelSelector: contest.label },
    clock: systemClock,
    random: Math.random,
    signal: stop.signal,
    onChange: ({ object }) => {
      const name = textAt(object["data"], "by");
      if (name === "") return;
      writes++;
      const term = Number(textAt(object["data"], "term"));
      const last = writers.at(-1);
      if (last?.name !== name || last.term !== term) writers.push({ name, term });
    },
  });
  await listWatch.synced;
  return {
    writers,
    writes: () => writes,
    async stop() {
      stop.abort();
      await listWatch.done;
    },
  };
}

async function wrote(history: History, more: number): Promise<void> {
  const before = history.writes();
  await reached(`${more} more writes`, takeoverMs, () => history.writes() >= before + more);
}

/** Checks that every term has one writer and one run: nobody wrote after a later term had begun. */
function inTurn(history: History): void {
  const terms = history.writers.map(({ term }) => term);
  must(
    terms.every((term, i) => i === 0 || term > terms[i - 1]!),
    `terms overlap: ${told(history)}`,
  );
}

const told = ({ writers }: History) => writers.map(({ name, term }) => `${name} in term ${term}`).join(", ");

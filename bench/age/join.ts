/** The figure `join`: how long a new validator needs to copy an old chain, from near and from far. */
import { cpSync, rmSync } from "node:fs";
import { bundledPrograms } from "../../devnet/bundled-programs.ts";
import { openProxy } from "../../devnet/links/proxy.ts";
import { createLane, healthyLink } from "../../devnet/links/traffic-shaper.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import type { Context } from "../options.ts";
import { describeBuildAndHost, saveJson } from "../report.ts";
import { describeValues, inOwnDirectory } from "../turns.ts";
import { idsOf } from "./aged-volume.ts";
import { planBallast } from "./compare-ages.ts";
import { prepareChain, seats, startMembers, timeStart } from "./validator-processes.ts";

const roundTripsMs = [0, 100];

/**
 * Starts an aged chain whose learner is behind delayed links. Returns a function that lets the learner join with an
 * empty volume, and resolves to the seconds that this took and to the CPU seconds of all members meanwhile.
 */
async function prepareJoins(context: Context, stack: AsyncDisposableStack) {
  const { directory, signal, progress } = context;
  const { validator: program } = await bundledPrograms();
  const { base: portBase } = stack.adopt(await reservePorts(), ({ release }) => release());
  const lane = createLane();
  const proxyOffset = 3 * seats.length;
  for (const i of seats.keys()) {
    const target = portBase + 3 * i;
    const opened = await openProxy({ port: target + proxyOffset, target, outbound: lane, inbound: lane });
    if (opened.kind === "conflict") throw new Error(opened.message);
    stack.defer(opened.proxy.close);
  }
  const route = (ends: readonly string[], port: number) => (ends.includes("learner") ? port + proxyOffset : port);
  const chain = await prepareChain({ directory, portBase, program, signal, progress, route }, planBallast(context));
  stack.defer(chain.close);
  const { members, learner } = chain;
  const emptyVolume = `${learner.dataDir}-empty`;
  cpSync(learner.dataDir, emptyVolume, { recursive: true });
  await startMembers(members);
  const membersCpu = () => members.reduce((sum, { pid }) => sum + cpuSeconds(pid()), 0);

  return async (roundTripMs: number) => {
    lane.setConditions({ ...healthyLink, delayMs: roundTripMs / 2 });
    const before = membersCpu();
    const seconds = await timeStart(learner, members[0]!);
    const membersCpuSeconds = membersCpu() - before;
    await learner.kill();
    rmSync(learner.dataDir, { recursive: true });
    cpSync(emptyVolume, learner.dataDir, { recursive: true });
    return { roundTripMs, seconds, membersCpuSeconds };
  };
}

/** Prints a line for each join. Rejects if a process fails. */
export async function measureJoins(context: Context): Promise<void> {
  const caption = describeBuildAndHost(context.directory);
  const ids = idsOf(planBallast(context));
  context.progress(`writing ${ids.toLocaleString("en-US")} ids`);
  const joins = await inOwnDirectory(context, async (own) => {
    await using stack = new AsyncDisposableStack();
    const timeJoin = await prepareJoins(own, stack);
    const measured = [];
    for (let run = 0; run < context.runs; run++)
      for (const roundTripMs of roundTripsMs) {
        const values = await timeJoin(roundTripMs);
        console.log(describeValues(values));
        measured.push(values);
      }
    return measured;
  });
  saveJson(context, { caption, ids, joins });
  console.log(`\n${caption}.`);
}

/** The figure `start`: the time from `npm start` until its swarm is ready, from the second start on. */
import { join } from "node:path";
import { startDevnetProcess } from "../../testkit/docs/devnet-process.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { buildsOf } from "../checkout.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import { describeValues, inOwnDirectory, type Turn } from "../turns.ts";

export async function measureStart(context: Context): Promise<void> {
  using stack = new DisposableStack();
  const { base } = stack.adopt(await reservePorts(), ({ release }) => release());
  await inOwnDirectory(context, async ({ directory, progress, signal }) => {
    const turns: Turn[] = [];
    for (const [at, { name, root }] of buildsOf(context).entries()) {
      // Each start continues the chain of the one before.
      async function startAndStop() {
        signal.throwIfAborted();
        const began = performance.now();
        const devnet = await startDevnetProcess(join(directory, String(at)), base, root, ["--no-sample"]);
        const values = { "until ready, s": (performance.now() - began) / 1000 };
        await devnet.stop();
        return values;
      }
      progress(`first start of ${name}: ${describeValues(await startAndStop())}`);
      turns.push({ system: name, run: async () => ({ start: await startAndStop() }) });
    }
    await measureAndReport(context, turns);
  });
}

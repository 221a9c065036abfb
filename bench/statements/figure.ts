/** The figure `statements`: what a small bank's statement of a busy day costs, and what archiving that day does. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { type Build, buildsOf } from "../checkout.ts";
import type { Context } from "../options.ts";
import { measureAndReport } from "../report.ts";
import type { Turn, Values } from "../turns.ts";
import type { DayOptions } from "./day.ts";
import type { RunOptions } from "./run.ts";

export async function measureStatements(context: Context): Promise<void> {
  using stack = new DisposableStack();
  const { payments, banks, rounds, progress } = context;
  progress(`executing a day of ${payments} payments among ${banks} banks`);
  const turns = await Promise.all(buildsOf(context).map((build) => prepare(build, context, stack)));
  await measureAndReport(context, turns);
  console.log(`${payments} payments among ${banks} banks, archived in ${rounds} rounds. The bank has 1 % of them.`);
}

/** Formats differ between builds, so each executes the day with its own code, once, in a process of its own. */
async function prepare({ name, root }: Build, context: Context, stack: DisposableStack): Promise<Turn> {
  const { payments, banks, rounds, signal } = context;
  const day = JSON.stringify({ payments, banks, rounds } satisfies DayOptions);
  const child = fork(join(import.meta.dirname, "main.ts"), [root, day], { signal });
  stack.defer(() => child.connected && child.disconnect());
  const ended = once(child, "exit").then(() => Promise.reject(new Error(`the process of ${name} has ended`)));
  ended.catch(() => {});
  const nextAnswer = async (): Promise<Values> => (await Promise.race([once(child, "message"), ended]))[0];
  await nextAnswer();
  return {
    system: name,
    async run({ directory, profile }) {
      child.send({ directory, profile } satisfies RunOptions);
      return { statement: await nextAnswer() };
    },
  };
}

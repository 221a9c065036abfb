/** Distributes jobs over processes. Each asks for the next job when it has finished one. */
import { fork, type Serializable } from "node:child_process";

export interface Work<Job, Result> {
  /** Path of the program that each process runs, with `args` and `--worker`. It calls `serveJobs`. */
  readonly script: string;
  readonly args: readonly string[];
  readonly workers: number;
  /** Returns undefined when there are no more jobs. */
  next(): Job | undefined;
  /** Gets each result as it arrives, in any order. */
  onResult(result: Result, job: Job): void;
  /** Returns the result of a job that ended its process. A new process goes on with the next. */
  died(job: Job, reason: string): Result;
}

export async function runInWorkers<Job extends Serializable, Result>(work: Work<Job, Result>): Promise<void> {
  const run = (): Promise<void> =>
    new Promise<void>((resolve, reject) => {
      const child = fork(work.script, [...work.args, "--worker"]);
      let running: Job | undefined;
      child.on("message", (message) => {
        if (running !== undefined) work.onResult(message as Result, running);
        running = work.next();
        if (running === undefined) child.disconnect();
        else child.send(running);
      });
      child.on("error", reject);
      child.on("exit", (code) => {
        if (running === undefined && code === 0) resolve();
        else if (running === undefined) reject(new Error(`a worker died between jobs (exit code ${code})`));
        else {
          work.onResult(work.died(running, `its process died (exit code ${code})`), running);
          resolve(run());
        }
      });
    });
  await Promise.all(Array.from({ length: work.workers }, run));
}

/** Runs in the child: does jobs until the parent disconnects. */
export function serveJobs<Job>(run: (job: Job) => Promise<unknown>): void {
  process.on("message", (job) => void run(job as Job).then((result) => process.send?.(result)));
  process.on("disconnect", () => process.exit(0));
  process.send?.("ready");
}

/** The security log of one process: a tally with a clock. */
import { randomBytes } from "node:crypto";
import type { Act, SecurityLine, Source } from "./lines.ts";
import { Tally } from "./tally.ts";

/** `run` names one start of a process, and `number` counts its lines from 1, so that a reader notices a missing one. */
export type NumberedLine = SecurityLine & { readonly run: string; readonly number: number };

/** A killed process loses the submissions of this long, ms. A line for each would cost every payment a system call. */
const flushMs = 1_000;

/** The logs that have unwritten counts. Lines are written synchronously, so they outlast a crash by an exception. */
const unflushed = new Set<SecurityLog>();
process.on("exit", () => {
  try {
    for (const log of unflushed) log.flushAll();
  } catch {
    // What has ended the process may have broken the log too, and its exit code must stand.
  }
});

export class SecurityLog {
  readonly #tally: Tally;
  #timer: NodeJS.Timeout | undefined;

  /** `party`: who has caused the line. */
  constructor(write: (line: NumberedLine, party: string) => void) {
    const run = randomBytes(8).toString("hex");
    let lines = 0;
    this.#tally = new Tally((line, party) => write({ ...line, run, number: ++lines }, party));
  }

  /** Records a request or a connection with its answer. */
  record(source: Source, act: Act): void {
    this.#tally.count(source, act, Date.now());
    this.#flushSoon();
  }

  /** Records the sender of a message or decision. `id`: the ledger's, as 32 hexadecimal digits. */
  submitted(source: Source, operation: string, id: string): void {
    this.#tally.list(source, operation, id, Date.now());
    this.#flushSoon();
  }

  /** Writes every count now, as before a stop. */
  flushAll(): void {
    this.#tally.flush(Number.POSITIVE_INFINITY);
    this.#rest();
  }

  #flushSoon(): void {
    if (this.#timer) return;
    unflushed.add(this);
    this.#timer = setInterval(() => {
      this.#tally.flush(Date.now());
      if (this.#tally.isIdle) this.#rest();
    }, flushMs).unref();
  }

  #rest(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    unflushed.delete(this);
  }
}

/** Takes the security log to a store in batches, and keeps it in memory while that fails. */
import { createMutex } from "../async/mutex.ts";
import { Backlog } from "./backlog.ts";
import type { NumberedLine } from "./security-log.ts";

/** A batch ends with the line that reaches this size, bytes. */
const batchBytes = 1 << 20;
export const maxBatchBytes = batchBytes + (64 << 10);
/** Each batch is an object in the store, so they are rare. */
const intervalMs = 10_000;
/** About 400,000 submissions. */
const maxBacklogBytes = 16 << 20;

interface FilerOptions {
  /** Stores lines of JSON durably. It may get the same ones again after it has rejected. */
  readonly store: (lines: string) => Promise<unknown>;
  /** Fields of every line, which name the process. */
  readonly fields: object;
  /** Is called for the first failure after a success. */
  readonly onFailure: (error: unknown) => void;
  readonly onDropped?: (lines: number) => void;
  readonly maxBytes?: number;
}

export class Filer {
  /** When the present run of failures began, ms since the Unix epoch; undefined while the store works. */
  failingSince: number | undefined;
  readonly #options: FilerOptions;
  readonly #backlog: Backlog;
  readonly #turns = createMutex();
  #batch = "";
  #dropped = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: FilerOptions) {
    this.#options = options;
    this.#backlog = new Backlog(options.maxBytes ?? maxBacklogBytes);
  }

  add(line: NumberedLine, party: string): void {
    // A party's flood of other requests must not push out its own submissions.
    const dropped = this.#backlog.add(`${line.outcome} ${party}`, this.#format(line));
    this.#dropped += dropped;
    if (dropped > 0) this.#options.onDropped?.(dropped);
    this.#fileSoon();
  }

  /** Stores all that waits. Never rejects: after a failure it is tried again later. */
  file(): Promise<void> {
    return this.#turns(async () => {
      try {
        while (this.#nextBatch() !== "") {
          await this.#options.store(this.#batch);
          this.#batch = "";
          this.failingSince = undefined;
          // Under load there is always another line, which can wait for the next round.
          if (this.#backlog.bytes < batchBytes && !this.#isClosed) break;
        }
      } catch (error) {
        if (this.failingSince === undefined) this.#options.onFailure(error);
        this.failingSince ??= Date.now();
      }
    });
  }

  /** Tries once more, and resolves after `timeoutMs` at the latest. */
  async close(timeoutMs: number): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, timeoutMs);
    await Promise.race([this.file(), late.promise]);
    clearTimeout(timer);
  }

  #nextBatch(): string {
    if (this.#batch !== "") return this.#batch;
    const gap = this.#dropped > 0 ? this.#format({ outcome: "dropped", count: this.#dropped }) : "";
    this.#dropped = 0;
    this.#batch = gap + this.#backlog.take(batchBytes);
    return this.#batch;
  }

  #format(line: object): string {
    return `${JSON.stringify({ time: Date.now(), ...this.#options.fields, ...line })}\n`;
  }

  #fileSoon(): void {
    if (this.#timer || this.#isClosed) return;
    this.#timer = setTimeout(async () => {
      await this.file();
      this.#timer = undefined;
      if (this.#batch !== "" || this.#backlog.bytes > 0) this.#fileSoon();
    }, intervalMs).unref();
  }
}

/** The lines that wait for a store, within a bound that no party can use up for the others. Pure. */

interface Queue {
  readonly lines: string[];
  bytes: number;
}

export class Backlog {
  readonly #maxBytes: number;
  readonly #queues = new Map<string, Queue>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a line. Beyond the bound, the longest queue loses its newest ones. Returns how many were dropped. */
  add(name: string, line: string): number {
    const queue = this.#queues.get(name) ?? { lines: [], bytes: 0 };
    this.#queues.set(name, queue);
    queue.lines.push(line);
    this.#resize(name, Buffer.byteLength(line));
    let dropped = 0;
    for (; this.#bytes > this.#maxBytes; dropped++) {
      const [longest, { lines }] = this.#queues.entries().reduce((a, b) => (b[1].bytes > a[1].bytes ? b : a));
      this.#resize(longest, -Buffer.byteLength(lines.pop()!));
    }
    return dropped;
  }

  /** Removes lines until they reach `bytes`, from each queue in turn, and returns them as one text. */
  take(bytes: number): string {
    const rest = Math.max(0, this.#bytes - bytes);
    const taken: string[] = [];
    while (this.#bytes > rest)
      for (const [name, { lines }] of this.#queues) {
        if (this.#bytes <= rest) break;
        taken.push(lines.shift()!);
        this.#resize(name, -Buffer.byteLength(taken.at(-1)!));
      }
    return taken.join("");
  }

  #resize(name: string, by: number): void {
    const queue = this.#queues.get(name)!;
    queue.bytes += by;
    this.#bytes += by;
    if (queue.lines.length === 0) this.#queues.delete(name);
  }
}

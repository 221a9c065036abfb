/** Splits a gateway's long work into turns: institutions share the time equally, and so do the requests of each. */
import { AsyncLocalStorage } from "node:async_hooks";
import { createTurns, type Request } from "../../lib/async/cooperative-scheduler.ts";

/** UTF-16 units of a long text that are encoded at once. */
const PIECE = 64 * 1024;

const requests = new AsyncLocalStorage<Request>();
const ownWork: Request = { sender: "" };

/** Assigns all work that starts inside, also asynchronously, to the share of the institution with this BIC. */
export const workFor = <Result>(institution: string, work: () => Result): Result =>
  requests.run({ sender: institution }, work);

/** Resolves after other work has had a turn; for work that also waits for other things. */
export const turnOfOthers = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function worked(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Files and their payments are a gateway's main work, which a busy loop would hardly come to. */
const take = createTurns({ now: () => ({ monotonic: performance.now() }), worked, yield: turnOfOthers }, 8);

/** Runs the work in turns with all other work. */
export const inTurns = <Result>(work: Generator<void, Result>): Promise<Result> =>
  take(requests.getStore() ?? ownWork, work);

/** Encodes a text given in pieces as UTF-8, in buffers of about 64 KiB. */
export function* encode(text: Iterable<string>): Generator<void, readonly Buffer[]> {
  const buffers: Buffer[] = [];
  let piece = "";
  for (const more of text) {
    piece += more;
    if (piece.length < PIECE) continue;
    buffers.push(Buffer.from(piece));
    piece = "";
    yield;
  }
  if (piece !== "") buffers.push(Buffer.from(piece));
  return buffers;
}

/** Returns `JSON.stringify(value)` in pieces, with each item of its arrays on its own. */
export function* jsonOf(value: Readonly<Record<string, unknown>>): Generator<string> {
  let before = "{";
  for (const [name, member] of Object.entries(value)) {
    if (member === undefined) continue;
    const start = `${before}${JSON.stringify(name)}:`;
    before = ",";
    if (!Array.isArray(member)) yield `${start}${JSON.stringify(member)}`;
    else {
      yield `${start}[`;
      for (const [at, item] of member.entries()) yield `${at === 0 ? "" : ","}${JSON.stringify(item)}`;
      yield "]";
    }
  }
  yield before === "{" ? "{}" : "}";
}

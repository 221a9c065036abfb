/** Cooperative scheduling of long work: institutions share CPU time equally, and so do the requests of each. */
import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { createCooperativeScheduler, type Request } from "../../lib/async/cooperative-scheduler.ts";
import { finished, type Work } from "../../lib/async/slices.ts";

/** UTF-16 units of a long text that are encoded at once. */
const CHUNK_LENGTH = 64 * 1024;

const requests = new AsyncLocalStorage<Request>();
const backgroundRequest: Request = { sender: "" };

/** Assigns all work that starts inside, also asynchronously, to the share of the institution with this BIC. */
export const runAsInstitution = <Result>(institution: string, work: () => Result): Result =>
  requests.run({ sender: institution }, work);

/** Yields to the event loop; for work that also awaits other things. */
export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function cpuTimeMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

const scopes = new WeakMap<Request, AsyncResource>();

/** A scope is entered for free, whereas `run` copies the context twice for each time slice. */
function scopeOf(request: Request): AsyncResource {
  if (!scopes.has(request)) requests.run(request, () => scopes.set(request, new AsyncResource("request")));
  return scopes.get(request)!;
}

/** Files and their payments are the gateway's main work, which a busy event loop would otherwise starve. */
const schedule = createCooperativeScheduler(
  {
    now: () => ({ monotonic: performance.now() }),
    worked: cpuTimeMs,
    yield: yieldToEventLoop,
    defer: setImmediate,
    within: (request, slice) => scopeOf(request).runInAsyncScope(slice),
  },
  8,
);

/** Runs the generator in time slices, interleaved with all other work. */
export const runCooperatively = <Result>(work: Generator<void, Result>): Promise<Result> =>
  schedule(requests.getStore() ?? backgroundRequest, work);

/** Encodes a text given in pieces as UTF-8, in buffers of about 64 KiB. */
export function* encodeChunks(text: Iterable<string>): Generator<void, readonly Buffer[]> {
  const buffers: Buffer[] = [];
  let pieces: string[] = [];
  let length = 0;
  for (const piece of text) {
    pieces.push(piece);
    length += piece.length;
    if (length < CHUNK_LENGTH) continue;
    buffers.push(encodePieces(pieces));
    [pieces, length] = [[], 0];
    yield;
  }
  if (length > 0) buffers.push(encodePieces(pieces));
  return buffers;
}

/** Joining the pieces first would copy all of them on the heap. None may end inside a surrogate pair. */
function encodePieces(pieces: readonly string[]): Buffer {
  const buffer = Buffer.allocUnsafe(pieces.reduce((bytes, piece) => bytes + Buffer.byteLength(piece), 0));
  let filled = 0;
  for (const piece of pieces) filled += buffer.write(piece, filled);
  return buffer;
}

/** Like `encodeChunks`, but leaves a text of one piece to be encoded where it is written. */
export function encodeText(text: Iterable<string>): Work<string | readonly Buffer[]> {
  return Array.isArray(text) && text.length === 1 ? finished(text[0]) : encodeChunks(text);
}

/** Returns `JSON.stringify(value)` in pieces, with each item of its arrays on its own. */
export function* stringifyChunks(value: Readonly<Record<string, unknown>>): Generator<string> {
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

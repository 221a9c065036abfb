import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, test, vi } from "vitest";
import { cursorOf, heightAfter, lastCursorOfBlock, MAX_LANES, type Resume, resumeAfter } from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";
import { LaneReader, type LaneSource, type ReadPage } from "./lanes.ts";

type Payment = Pick<FeedEntry, "height" | "position" | "sender">;

const chainOf = (blocks: readonly (readonly number[])[]): readonly Payment[] =>
  blocks.flatMap((senders, at) => senders.map((sender, position) => ({ height: at + 1, position, sender })));

const never = new Promise<void>(() => {});

/** Pages of two blocks, in steps of two payments. A step with a `withheld` sender never arrives. */
function pagesOf(chain: readonly Payment[], height: number, withheld: readonly number[]): ReadPage {
  return async function* ({ after, senders }) {
    const first = heightAfter(after);
    const last = Math.min(height, first + 1);
    const isWanted = (sender: number) => (typeof senders === "number" ? sender === senders : !senders.has(sender));
    const page = chain.filter((one) => cursorOf(one) > after && one.height <= last && isWanted(one.sender));
    for (let step = page.splice(0, 2); step.length > 0; step = page.splice(0, 2)) {
      const own = [...new Set(step.map(({ sender }) => sender))];
      if (own.some((sender) => withheld.includes(sender))) {
        if (typeof senders !== "number") yield { kind: "late", cursor: cursorOf(step[0]!) - 1n, senders: own };
        await never;
      }
      yield { kind: "entries", entries: step.map((one) => ({ ...one }) as FeedEntry) };
    }
    yield { kind: "end", first, last };
  };
}

const sourceOf = (chain: readonly Payment[], height: number, withheld: readonly number[]): LaneSource => ({
  recent: { height, onBlock: () => () => {} },
  readPage: pagesOf(chain, height, withheld),
  isUrgent: false,
  onEntries() {},
  onSearched() {},
  park() {},
  unpark: () => undefined,
});

/** Returns what a new reader yields until nothing moves. */
async function poll(
  chain: readonly Payment[],
  height: number,
  withheld: readonly number[],
  from: Resume,
  turnLength?: number,
) {
  const source = { ...sourceOf(chain, height, withheld), turnLength };
  const left = new AbortController();
  const entries: FeedEntry[] = [];
  void setImmediate().then(() => left.abort());
  for await (const event of new LaneReader(source, from).read(left.signal))
    if (event.kind === "entries") entries.push(...event.entries);
  return entries;
}

test("from any entry's cursor, each payment comes once, in its sender's order, and waits for no other sender", async () => {
  const sender = fc.nat(3);
  const blocks = fc.array(fc.array(sender, { maxLength: 5 }), { minLength: 1, maxLength: 8 });
  const polls = fc.array(
    fc.record({ withheld: fc.array(sender, { maxLength: 3 }), limit: fc.nat(12), grows: fc.nat(4) }),
  );
  const holds = fc.property(blocks, polls, fc.constantFrom(undefined, 1), async (blocks, polls, turnLength) => {
    const chain = chainOf(blocks);
    const read: Payment[] = [];
    let from: Resume = { cursor: 0n };
    let height = 0;
    for (const { withheld, limit, grows } of [...polls, { withheld: [], limit: chain.length, grows: blocks.length }]) {
      height = Math.min(blocks.length, height + grows);
      const entries = await poll(chain, height, withheld, from, turnLength);
      for (const each of [0, 1, 2, 3].filter((one) => !withheld.includes(one))) {
        const cursorsOf = (some: readonly Payment[]) => some.filter((one) => one.sender === each).map(cursorOf);
        expect(cursorsOf([...read, ...entries])).toEqual(cursorsOf(chain.filter((one) => one.height <= height)));
      }
      const taken = entries.slice(0, limit);
      read.push(...taken);
      from = taken.length > 0 ? resumeAfter(taken.at(-1)!) : from;
    }
    expect(read).toHaveLength(chain.length);
  });
  await fc.assert(holds, { numRuns: 300 });
});

test("a cursor names a lane only while that is behind, and at most so many", async () => {
  const chain = chainOf([[0], [], [1], [], [1]]);
  const [overtaking] = await poll(chain, 3, [0], { cursor: 0n });
  const from = resumeAfter(overtaking!);
  expect(from).toEqual({ cursor: cursorOf(chain[1]!), behind: [[0, cursorOf(chain[0]!) - 1n]] });
  expect(resumeAfter((await poll(chain, 3, [], from))[0]!).cursor).toBe(from.cursor);

  const slow = [...new Array(MAX_LANES + 2).keys()];
  const crowd = chainOf([slow.slice(0, MAX_LANES), [], [-1], [], slow.slice(MAX_LANES), [], [-1]]);
  const entries = await poll(crowd, 7, slow, { cursor: 0n });
  expect(entries.map(({ height, resume }) => [height, resume?.behind?.length])).toEqual([[3, MAX_LANES]]);
});

test("a lane that has met a gap is not kept for the next reader, which asks the sources again", async () => {
  const readPage: ReadPage = async function* () {
    yield { kind: "gap", first: 1, last: 1 };
  };
  const park = vi.fn();
  const source = { ...sourceOf([], 2, []), readPage, park };
  const reader = new LaneReader(source, { cursor: lastCursorOfBlock(2), behind: [[0, lastCursorOfBlock(0)]] });
  const events = await Array.fromAsync(reader.read(new AbortController().signal));
  expect(events.at(-1)).toMatchObject({
    kind: "gone",
    cursor: lastCursorOfBlock(2),
    behind: [[0, lastCursorOfBlock(1)]],
  });
  expect(park).not.toHaveBeenCalled();
});

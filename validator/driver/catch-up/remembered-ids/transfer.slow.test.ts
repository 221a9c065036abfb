/** Joins from four peers in virtual time, over round trips of 100 ms. The first peer has given the state. */
import { beforeAll, expect, test } from "vitest";
import { createRandom } from "../../../../lib/random.ts";
import { concat, createReader } from "../../../../protocol/codec/binary-reader-writer.ts";
import { decodeFetchCheckpoint, encodeCheckpointPart } from "../../../../protocol/codec/peer-requests.ts";
import { unwrap } from "../../../../protocol/codec/testing/unwrap.ts";
import { exportedIdBytes, idsPerPart } from "../../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { testChain } from "../../../../protocol/ledger/testing/chain.ts";
import { syntheticBlocks } from "../../../../protocol/ledger/testing/synthetic-blocks.ts";
import { createHistory, eraBlocks } from "../../../../protocol/ledger/trees/receipt-history-tree.ts";
import { createSimClock, createSimWorld } from "../../../simulator/ports/sim-clock.ts";
import { createSimDisk, type SimDisk } from "../../../simulator/ports/sim-disk.ts";
import type { IdExport } from "../../../storage/remembered-ids/export.ts";
import { openRememberedIds } from "../../../storage/remembered-ids/remembered-ids.ts";
import { bytesFrom } from "../../../storage/testing.ts";
import type { Store } from "../../../storage/types.ts";
import type { Network, Reply } from "../../io-interfaces.ts";
import { defaultLimits as limits } from "../../limits.ts";
import { beginTransfer } from "../minimum-rate-transfer.ts";
import { describeJoin } from "./progress.ts";
import { maxChunks, maxChunksPerPeer } from "./schedule.ts";
import { transferIds } from "./transfer.ts";

const height = 3 * eraBlocks + 100;
/** The load changes abruptly, and one block is larger than two replies. */
const stretches = [
  syntheticBlocks(0, 1_000, 1),
  syntheticBlocks(1_000, 5_000, 60),
  syntheticBlocks(6_000, 1, 25_000),
  syntheticBlocks(6_001, height - 6_001, 80),
];
const truth = concat(...stretches.map(({ ids }) => ids));
const leaves = concat(...stretches.map((stretch) => stretch.leaves));
const partBytes = idsPerPart * exportedIdBytes;
const roundTripMs = 100;
/** The time that one request after the other would take. */
const serialMs = (roundTripMs * truth.length) / partBytes;
const peers = ["a", "b", "c", "d"];
const ledger = { history: createHistory(), forgotten: 0, state: testChain().ledger.state };
let served: IdExport;

const open = (disk: SimDisk) => openRememberedIds(disk, "/k", { random: bytesFrom(createRandom(1)) });

beforeAll(async () => {
  for (let at = 0; at < leaves.length; at += 32) ledger.history.append(leaves.subarray(at, at + 32));
  // A state has only the leaves of its open era.
  ledger.history = createHistory(ledger.history.encode());
  const ids = await open(createSimDisk(createRandom(1)));
  await ids.staged.begin({ above: 0, height, forgotten: 0, window: 0 });
  for (const stretch of stretches) await ids.staged.add(stretch.ids, 0);
  await ids.staged.add(new Uint8Array(0), height);
  await ids.staged.adopt();
  await ids.checkpoint(height);
  served = ids.export(height)!;
});

interface Exchange {
  readonly peer: string;
  readonly wants: "leaves" | "ids";
  /** The first block that is asked for is above this height. */
  readonly above: number;
  readonly content: Uint8Array;
  readonly timeoutMs: number;
  readonly now: number;
}

/** Returns how an answer departs from the honest one. */
type Conduct = (
  exchange: Exchange,
) => { readonly content?: Uint8Array; readonly delayMs?: number; readonly isRefused?: true } | undefined;

async function join(conduct: Conduct = () => undefined, disk = createSimDisk(createRandom(2)), stagingMs = 0) {
  const world = createSimWorld(1);
  const clock = createSimClock(world);
  const sleep = (ms: number) => new Promise<void>((resolve) => clock.after(ms, resolve));
  const ids = await open(disk);
  const seen = { attacks: 0, bytes: 0, staged: 0, mostHeld: 0, mostOpen: 0, lowest: height };
  const [helpers, penalized, statuses] = [new Set<string>(), new Set<string>(), [] as string[]];
  const owed = new Map<string, number>();

  async function answer(peer: string, wants: Exchange["wants"], above: number, content: Uint8Array, timeoutMs: number) {
    const departure = conduct({ peer, wants, above, content, timeoutMs, now: world.now() });
    if (departure) seen.attacks += 1;
    const delayMs = departure?.delayMs ?? roundTripMs;
    await sleep(Math.min(delayMs, timeoutMs));
    return delayMs < timeoutMs && !departure?.isRefused ? (departure?.content ?? content) : undefined;
  }

  const request: Network["request"] = async (peer, protocol, bytes, timeoutMs) => {
    const reply = (bytes: Uint8Array | undefined): Reply =>
      bytes ? { kind: "ok", bytes } : { kind: "failed", failure: { kind: "timeout", message: "" } };
    if (protocol === "fetch-leaves") {
      const above = createReader(bytes).u64() * eraBlocks;
      return reply(await answer(peer, "leaves", above, leaves.slice(32 * above, 32 * (above + eraBlocks)), timeoutMs));
    }
    const { height: upTo, ids: cursor } = unwrap(decodeFetchCheckpoint(bytes));
    owed.set(peer, (owed.get(peer) ?? 0) + 1);
    seen.mostOpen = Math.max(seen.mostOpen, owed.get(peer)!);
    seen.lowest = Math.min(seen.lowest, cursor!.above);
    const content = await answer(peer, "ids", cursor!.above, (await served.read(cursor!, upTo))!, timeoutMs);
    owed.set(peer, owed.get(peer)! - 1);
    helpers.add(peer);
    seen.bytes += content?.length ?? 0;
    seen.mostHeld = Math.max(seen.mostHeld, seen.bytes - seen.staged);
    return reply(content && encodeCheckpointPart({ height: upTo, parts: 0, content, proof: undefined }));
  };

  async function add(more: Uint8Array, certified: number): Promise<void> {
    if (stagingMs > 0) await sleep(stagingMs);
    await ids.staged.add(more, certified);
    seen.staged += more.length;
  }

  const ports = { clock, network: { request }, limits };
  let isOver = false;
  const transferring = transferIds(
    {
      ...ports,
      store: { history: { saveLeaves: async () => {} } } as unknown as Store,
      staged: { ...ids.staged, add },
      executed: createHistory(),
      transfer: beginTransfer(ports, "a"),
      peers: () => peers,
      maxSoleSourceMs: 15_000,
      penalizePeer: (peer) => void penalized.add(peer),
      onProgress: (progress) => void statuses.push(describeJoin(progress, clock.now().monotonic)),
      onFatal: (error) => expect.unreachable(String(error)),
      observe() {},
    },
    ledger,
  ).finally(() => {
    isOver = true;
  });
  expect(await world.until(() => isOver, 600_000)).toBe(true);
  return { refusal: await transferring, ms: world.now(), ids, ...seen, helpers, penalized, statuses };
}

async function expectAllIds({ refusal, ids }: Awaited<ReturnType<typeof join>>): Promise<void> {
  expect(refusal).toBeUndefined();
  await ids.staged.adopt();
  await ids.staged.end();
  await ids.checkpoint(height);
  expect(Buffer.concat(await Array.fromAsync(ids.export(height)!.parts())).equals(truth)).toBe(true);
}

const flipped = (content: Uint8Array) => content.with(0, content[0]! ^ 1);

test("all peers give ids at once, and few come twice", async () => {
  const joined = await join();
  await expectAllIds(joined);
  expect(joined.helpers.size).toBe(4);
  expect(joined.ms).toBeLessThan(serialMs / 6);
  expect(joined.bytes).toBeLessThan(1.1 * truth.length);
  expect(joined.mostOpen).toBe(maxChunksPerPeer);
});

test("a slow disk holds the peers back, and the status says how long that takes", async () => {
  const joined = await join(undefined, undefined, 200);
  await expectAllIds(joined);
  expect(truth.length).toBeGreaterThan(1.5 * maxChunks * partBytes);
  expect(joined.mostHeld).toBeLessThan(maxChunks * partBytes);
  expect(joined.statuses[0]).toMatch(/ 0 % of the blocks, the time left is not known yet$/);
  const leftMs = 1_000 * Number(/about (\d+) s left/.exec(joined.statuses.at(-50)!)?.[1]);
  expect(leftMs / (49 * 200)).toBeGreaterThan(0.7);
  expect(leftMs / (49 * 200)).toBeLessThan(1.3);
  expect(joined.statuses.at(-1)).toContain("installs them");
});

const attacks: readonly (readonly [string, Conduct, isProven: boolean])[] = [
  ["lies", ({ content }) => ({ content: flipped(content) }), true],
  [
    "lies once it is trusted",
    ({ content, wants, above }) => (wants === "ids" && above > 7_000 ? { content: flipped(content) } : undefined),
    true,
  ],
  ["sends no ids", ({ wants }) => (wants === "ids" ? { content: new Uint8Array(0) } : undefined), true],
  [
    "never ends a block",
    ({ wants, above }) => {
      const id = syntheticBlocks(above, 1, 0).ids.subarray(0, exportedIdBytes);
      return wants === "ids" ? { content: Buffer.alloc(partBytes, id), delayMs: 1 } : undefined;
    },
    true,
  ],
  ["stalls", () => ({ delayMs: Number.POSITIVE_INFINITY }), false],
  [
    "stalls once it is trusted",
    ({ above }) => (above > 7_000 ? { delayMs: Number.POSITIVE_INFINITY } : undefined),
    false,
  ],
  ["answers just before each timeout", ({ timeoutMs }) => ({ delayMs: timeoutMs - 1 }), false],
  ["answers just before it counts as slow", () => ({ delayMs: 990 }), false],
];

test.each(attacks)("a peer that %s costs only its own chunks", async (_, conduct, isProven) => {
  const joined = await join((exchange) => (exchange.peer === "a" ? conduct(exchange) : undefined));
  await expectAllIds(joined);
  expect(joined.attacks).toBeGreaterThan(0);
  expect([...joined.penalized]).toEqual(isProven ? ["a"] : []);
  // Its silence about the first leaves is noticed after a second.
  expect(joined.ms).toBeLessThan(serialMs / 5 + 1_000);
  expect(joined.staged).toBe(truth.length);
});

test("a link that is slow for all peers together is no reason to give up", async () => {
  let busyUntil = 0;
  // Replies queue on a link of 250 KB a second.
  const joined = await join(({ content, now }) => {
    busyUntil = Math.max(busyUntil, now) + content.length / 250;
    return { delayMs: busyUntil - now };
  });
  await expectAllIds(joined);
  expect(joined.ms).toBeLessThan((1.2 * truth.length) / 250);
});

test("a join that no peer helps any more ends, and goes on after a power cut with the era that it was in", async () => {
  const disk = createSimDisk(createRandom(3));
  const isLate = ({ above, wants }: Exchange) => wants === "ids" && above > 2.9 * eraBlocks;
  const first = await join((exchange) => (isLate(exchange) ? { delayMs: Number.POSITIVE_INFINITY } : undefined), disk);
  expect(first.refusal).toMatchObject({ kind: "none", reason: expect.stringContaining("no member gives") });
  disk.crash(createRandom(4));
  const second = await join(undefined, disk);
  expect(second.lowest).toBe(2 * eraBlocks);
  expect(second.statuses[0]).toContain("66 %");
  await expectAllIds(second);
});

test("a slow peer that alone has the ids ends the attempt, so that the next takes another's state", async () => {
  const joined = await join(({ peer, wants, timeoutMs }) => {
    if (wants === "leaves") return undefined;
    // The others' requests fail at once.
    return peer === "a" ? { delayMs: Math.min(4_000, timeoutMs - 1) } : { isRefused: true };
  });
  expect(joined.refusal).toMatchObject({ kind: "none" });
  expect(joined.ms).toBeLessThan(30_000);
});

const withoutSecondEra: Conduct = ({ wants, above }) =>
  wants === "leaves" && above === eraBlocks ? { content: new Uint8Array(0) } : undefined;

test("an era whose leaves no peer keeps comes from one peer, which is to blame if it is wrong", async () => {
  const joined = await join(withoutSecondEra);
  await expectAllIds(joined);
  expect(joined.attacks).toBe(4);
  const lied = await join((exchange) =>
    exchange.wants === "ids" && exchange.above === eraBlocks
      ? { content: flipped(exchange.content) }
      : withoutSecondEra(exchange),
  );
  expect(lied.refusal).toMatchObject({ kind: "byzantine", fault: "wrong-ids" });
});

test("endless ids of such an era do not fill the volume", async () => {
  const disk = createSimDisk(createRandom(5));
  disk.capacity = 64 << 20;
  let sent = 0;
  const joined = await join(({ wants }) => {
    if (wants === "leaves") return { content: new Uint8Array(0) };
    return { content: syntheticBlocks(sent++, 1, (idsPerPart - 2) / 3).ids };
  }, disk);
  expect(sent).toBeGreaterThan(10);
  expect(joined.refusal).toEqual({ kind: "none", reason: "its remembered ids leave too little space" });
});

test("ids that are adopted for a restart are found after it, beside the store's own", async () => {
  const disk = createSimDisk(createRandom(6));
  const ids = await open(disk);
  const [own, theirs] = [new Uint8Array(16).fill(7), stretches[1]!.ids];
  ids.add(1, 0, own, 0, 1_000, 0);
  // Execution has gone on during the transfer.
  ids.add(1, 0, own.with(0, 8), 0, 1_001, 0);
  await ids.staged.begin({ above: 1_000, height: 6_000, forgotten: 0, window: 0 });
  await ids.staged.add(theirs, 6_000);
  await ids.staged.adopt(true);
  await ids.staged.end();
  const manifest = await ids.checkpoint(6_000);
  disk.crash(createRandom(7));
  const restarted = await open(disk);
  await restarted.restore(manifest);
  const heights = [own, own.with(0, 8), theirs].map((id) => restarted.find(1, 0, id, 0)?.height);
  expect(heights).toEqual([1_000, undefined, 1_001]);
});

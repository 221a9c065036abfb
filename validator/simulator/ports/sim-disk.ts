/**
 * A disk in memory that keeps synced data apart from data that was only written. `crash` decides from a seed how much
 * of the latter survives. The disk flips bytes, fills up and fails on demand, and behaves the same for the same seed.
 */
import type { Disk, DiskFile } from "../../storage/disk-interface.ts";
import { DiskError } from "../../storage/disk-interface.ts";

const sector = 512;

export interface SimDisk extends Disk {
  /** Cuts power: unsynced sectors, sizes and names are kept or lost at random. Open files fail from now on. */
  crash(random: () => number): void;
  /**
   * Makes every write or sync fail with this error until it is undefined. Appends may leave a part behind. What a
   * failed sync should have written is lost, but can be read until a crash, and the next sync succeeds without it: the
   * kernel marks the pages clean.
   */
  failing: "no-space" | "input-output" | undefined;
  /** Called before each sync with the file's path until it returns true: that sync fails. Undefined from then on. */
  failsSync: ((path: string) => boolean) | undefined;
  /** Called with the path before each write or sync. It may set `failing`, so that this one is the first to fail. */
  beforeWrite: ((path: string) => void) | undefined;
  /** Capacity in bytes. */
  capacity: number;
  readonly used: number;
  /** Returns the current files by path, with their sizes. */
  files(): ReadonlyMap<string, number>;
  flip(path: string, offset: number, mask: number): void;
  /** Returns a deep copy of what a power cut right now would at least leave, to try many damages on one history. */
  copy(): SimDisk;
  /** Number of writes and syncs so far, from which a crash point can be chosen. */
  readonly operations: number;
  /** Number of operations after which power is lost, so that every later call fails. */
  stopAt: number;
}

interface Node {
  /** The array grows by doubling. Only `size` bytes are used. */
  content: Uint8Array;
  size: number;
  /** Grows the same way. Only `durableSize` bytes are used. */
  durable: Uint8Array;
  durableSize: number;
  /** This many first bytes are clean: a sync writes only the rest. They are durable unless an earlier sync failed. */
  clean: number;
}

export function createSimDisk(random: () => number): SimDisk {
  return build(random, new Map(), new Map(), Number.POSITIVE_INFINITY);
}

function build(
  random: () => number,
  names: Map<string, Node>,
  durableNames: Map<string, Node>,
  capacity: number,
): SimDisk {
  let boot = 0;
  let operations = 0;

  const fail = (kind: "no-space" | "input-output" | "not-found" | "other", path: string) =>
    new DiskError(kind, path, `simulated ${kind}`);
  const used = () => [...names.values()].reduce((sum, node) => sum + node.size, 0);
  const touch = (path: string) => {
    disk.beforeWrite?.(path);
    count(path);
  };
  const count = (path: string) => {
    if (operations >= disk.stopAt) throw fail("other", path);
    operations++;
    if (disk.failing) throw fail(disk.failing, path);
  };
  const alive = (path: string, opened: number) => {
    if (opened !== boot || operations >= disk.stopAt) throw fail("other", path);
  };
  function fileOf(path: string, node: Node): DiskFile {
    const opened = boot;
    return {
      path,
      size: async () => {
        alive(path, opened);
        return node.size;
      },
      append: async (chunks) => {
        alive(path, opened);
        disk.beforeWrite?.(path);
        const bytes = Buffer.concat(chunks);
        const freeBytes =
          disk.capacity === Number.POSITIVE_INFINITY ? disk.capacity : Math.max(0, disk.capacity - used());
        const failing = disk.failing ?? (bytes.length > freeBytes ? "no-space" : undefined);
        const taken = failing ? Math.floor(random() * Math.min(bytes.length, freeBytes + 1)) : bytes.length;
        // The process may die within a write.
        const stopped = operations >= disk.stopAt;
        operations++;
        write(node, stopped ? bytes.subarray(0, Math.floor(random() * bytes.length)) : bytes.subarray(0, taken));
        if (stopped) throw fail("other", path);
        if (failing) throw fail(failing, path);
      },
      sync: async () => {
        alive(path, opened);
        disk.beforeWrite?.(path);
        const fails = disk.failsSync?.(path) === true;
        if (fails) disk.failsSync = undefined;
        if (fails || disk.failing) losePages(node);
        count(path);
        if (fails) throw fail("input-output", path);
        makeDurable(node);
        await Promise.resolve();
      },
      read: async (offset, length) => {
        alive(path, opened);
        return node.content.slice(Math.min(offset, node.size), Math.min(offset + length, node.size));
      },
      readSync: (offset, into) => {
        alive(path, opened);
        const got = node.content.subarray(Math.min(offset, node.size), Math.min(offset + into.length, node.size));
        into.set(got);
        return got.length;
      },
      truncate: async (length) => {
        alive(path, opened);
        touch(path);
        node.content.fill(0, length, node.size);
        node.size = Math.min(node.size, length);
        node.clean = Math.min(node.clean, length);
      },
      inPlace: () => names.get(path) === node,
      close: async () => {},
    };
  }

  const disk: SimDisk = {
    failing: undefined,
    failsSync: undefined,
    beforeWrite: undefined,
    capacity,
    stopAt: Number.POSITIVE_INFINITY,
    get operations() {
      return operations;
    },
    get used() {
      return used();
    },
    open: async (path, options) => {
      let node = names.get(path);
      if (node === undefined) {
        if (!options.create) throw fail("not-found", path);
        touch(path);
        node = emptyNode();
        names.set(path, node);
      } else if (options.create && options.exclusive === true) throw fail("other", path);
      return fileOf(path, node);
    },
    exists: async (path) => names.has(path),
    list: async (path) => {
      const found = new Set<string>();
      for (const name of names.keys())
        if (name.startsWith(`${path}/`)) found.add(name.slice(path.length + 1).split("/")[0]!);
      return [...found].sort();
    },
    rename: async (from, to) => {
      touch(from);
      const node = names.get(from);
      if (node === undefined) throw fail("not-found", from);
      names.delete(from);
      names.set(to, node);
    },
    remove: async (path) => {
      touch(path);
      if (!names.delete(path)) throw fail("not-found", path);
    },
    makeDirectory: async () => {},
    removeDirectory: async () => {},
    syncDirectory: async (path) => {
      touch(path);
      for (const name of durableNames.keys()) if (folder(name) === path && !names.has(name)) durableNames.delete(name);
      for (const [name, node] of names) if (folder(name) === path) durableNames.set(name, node);
    },
    free: async () => disk.capacity - used(),
    crash: (draw) => {
      boot++;
      disk.stopAt = Number.POSITIVE_INFINITY;
      const survived = namesAfterCut(names, durableNames, draw);
      names.clear();
      durableNames.clear();
      for (const [name, node] of survived) {
        tear(node, draw);
        names.set(name, node);
        durableNames.set(name, node);
      }
    },
    files: () => new Map([...names].map(([name, node]) => [name, node.size])),
    flip: (path, offset, mask) => {
      const node = names.get(path);
      if (node === undefined || offset >= node.size) throw new RangeError(`${path} has no byte ${offset}`);
      node.content[offset]! ^= mask;
      if (offset < node.durableSize) node.durable[offset]! ^= mask;
    },
    copy: () => {
      const nodes = new Map<Node, Node>();
      const clone = (node: Node) => {
        const made = nodes.get(node) ?? { ...node, content: node.content.slice(), durable: node.durable.slice() };
        nodes.set(node, made);
        return made;
      };
      const cloned = (map: Map<string, Node>) => new Map([...map].map(([name, node]) => [name, clone(node)]));
      return build(random, cloned(names), cloned(durableNames), disk.capacity);
    },
  };
  return disk;
}

const folder = (path: string) => path.slice(0, path.lastIndexOf("/"));

/** Returns the files that a power cut leaves. Each unsynced folder keeps either all its old names or all its new ones. */
function namesAfterCut(
  names: ReadonlyMap<string, Node>,
  durableNames: ReadonlyMap<string, Node>,
  draw: () => number,
): ReadonlyMap<string, Node> {
  const folders = new Map<string, boolean>();
  const keepsNew = (name: string) => {
    const at = folder(name);
    if (!folders.has(at)) folders.set(at, draw() < 0.5);
    return folders.get(at) === true;
  };
  const survived = new Map<string, Node>();
  for (const [name, node] of names) if (keepsNew(name)) survived.set(name, node);
  for (const [name, node] of durableNames) if (!keepsNew(name)) survived.set(name, node);
  return survived;
}

const emptyNode = (): Node => ({
  content: new Uint8Array(0),
  size: 0,
  durable: new Uint8Array(0),
  durableSize: 0,
  clean: 0,
});

function write(node: Node, bytes: Uint8Array): void {
  const size = node.size + bytes.length;
  node.content = ensureCapacity(node.content, node.size, size);
  node.content.set(bytes, node.size);
  node.size = size;
}

function makeDurable(node: Node): void {
  const { content, size, clean } = node;
  node.durable = ensureCapacity(node.durable, clean, size);
  node.durable.set(content.subarray(clean, size), clean);
  node.durableSize = size;
  node.clean = size;
}

/** Fails a sync: the disk has zeros where pages should have been written, and no later sync writes them. */
function losePages(node: Node): void {
  const { size, clean, durableSize } = node;
  node.durable = ensureCapacity(node.durable, durableSize, size);
  node.durable.fill(0, clean, size);
  node.durableSize = Math.max(size, durableSize);
  node.clean = size;
}

/** Returns memory for at least `size` bytes that starts with the first `used` ones of `memory`. */
function ensureCapacity(memory: Uint8Array, used: number, size: number): Uint8Array {
  if (size <= memory.length) return memory;
  const bigger = new Uint8Array(Math.max(size, memory.length * 2));
  bigger.set(memory.subarray(0, used));
  return bigger;
}

/** Tears unsynced data: the file ends at a random place, and each sector before it was written or reads as zeros. */
function tear(node: Node, draw: () => number): void {
  const from = Math.min(node.durableSize, node.size);
  const written = node.content.subarray(0, node.size);
  if (Buffer.compare(written, node.durable.subarray(0, node.durableSize)) === 0) return;
  const size = from + Math.floor(draw() * (node.size - from + 1));
  const after = new Uint8Array(size);
  after.set(node.durable.subarray(0, from));
  const losesSectors = draw() < 0.5;
  for (let at = from; at < size;) {
    const end = Math.min(size, (Math.floor(at / sector) + 1) * sector);
    if (!losesSectors || draw() < 0.5) after.set(node.content.subarray(at, end), at);
    at = end;
  }
  node.content = after;
  node.size = size;
  node.durable = after.slice();
  node.durableSize = size;
  node.clean = size;
}

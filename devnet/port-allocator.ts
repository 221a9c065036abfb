/**
 * Assigns TCP ports of 127.0.0.1 to the processes of this machine's swarms, from a base upwards. A file keeps the
 * assignments, so that each use has the same port at every start.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { z } from "zod";

/** A port on which something else listens. */
export interface PortConflict {
  readonly port: number;
  /** Purpose of the port, as given to `port`. */
  readonly use: string;
}

/** Thrown when the port range is exhausted. A resource limit, not a bug. */
export class NoPortsLeft extends Error {
  readonly code = "ENOPORTS";
}

export interface PortAllocator {
  readonly base: number;
  /** Returns the port of a use, e.g. `quickstart-eu-west-0-g1 rpc`; the first call assigns it. Throws `NoPortsLeft`. */
  readonly port: (use: string) => number;
  /** Frees the port of a use for others. */
  readonly release: (use: string) => void;
  readonly uses: () => ReadonlyMap<string, number>;
  /** Returns those of these ports that cannot be listened on. Call it only before their processes run. */
  readonly findConflicts: (uses: readonly string[]) => Promise<readonly PortConflict[]>;
}

export interface PortAllocatorOptions {
  readonly file: string;
  /** First port assigned. If it differs from the file's, all assignments are reset. */
  readonly base: number;
  /** Fixed ports, by use. They are not assigned to other uses. */
  readonly fixed?: Readonly<Record<string, number>>;
}

/**
 * Start of Linux's ephemeral range, where an outgoing connection could take an assigned port. Higher ports are assigned
 * only when the base is in that range too.
 */
const firstEphemeralPort = 32_768;
const endOfPorts = 65_536;

const port = z.int().min(1).max(65_535);
const fileSchema = z.strictObject({ base: port, ports: z.record(z.string(), port) });

/** Loads the assignments. A corrupt file is ignored, because newly assigned ports work as well. */
export function openPortAllocator({ file, base, fixed = {} }: PortAllocatorOptions): PortAllocator {
  const fixedPorts = new Map(Object.entries(fixed));
  const assigned = readAssignments(file, base);
  const reserved = new Set(fixedPorts.values());
  // A use must move when its port has since been fixed for another use.
  for (const [use, number] of assigned) if (reserved.has(number) || fixedPorts.has(use)) assigned.delete(use);
  const inUse = new Set([...reserved, ...assigned.values()]);
  let cursor = base;
  let saving = false;

  function save(): void {
    saving = false;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(`${file}.new`, JSON.stringify({ base, ports: Object.fromEntries(assigned) }), { mode: 0o600 });
    renameSync(`${file}.new`, file);
  }

  /** Saves once for all ports assigned in one turn of the event loop, before any other event is handled. */
  function saveSoon(): void {
    if (saving) return;
    saving = true;
    queueMicrotask(save);
  }

  function nextFreePort(): number {
    const end = base < firstEphemeralPort ? firstEphemeralPort : endOfPorts;
    for (let tried = base; tried < end; tried++) {
      const candidate = cursor;
      cursor = cursor + 1 < end ? cursor + 1 : base;
      if (!inUse.has(candidate)) return candidate;
    }
    throw new NoPortsLeft(`all ports from ${base} to ${end - 1} are given out`);
  }

  return {
    base,
    port(use) {
      const known = fixedPorts.get(use) ?? assigned.get(use);
      if (known !== undefined) return known;
      const number = nextFreePort();
      assigned.set(use, number);
      inUse.add(number);
      saveSoon();
      return number;
    },
    release(use) {
      const number = assigned.get(use);
      if (number === undefined) return;
      assigned.delete(use);
      inUse.delete(number);
      saveSoon();
    },
    uses: () => new Map([...fixedPorts, ...assigned]),
    async findConflicts(uses) {
      const wanted = uses.map((use) => ({ use, port: fixedPorts.get(use) ?? assigned.get(use) ?? 0 }));
      const known = wanted.filter(({ port: number }) => number !== 0);
      const frees = await Promise.all(known.map(({ port: number }) => isPortFree(number)));
      return known.filter((_, at) => !frees[at]);
    },
  };
}

const maxListedPorts = 3;

/** Returns an actionable message; "" when there is no conflict. */
export function describePortConflicts(conflicts: readonly PortConflict[], base: number): string {
  if (conflicts.length === 0) return "";
  const first = conflicts.slice(0, maxListedPorts).map(({ port: number, use }) => `${number} for ${use}`);
  const others = conflicts.length - first.length;
  const named = [...first, ...(others > 0 ? [`${others} more`] : [])].join(", ");
  const plural = conflicts.length === 1 ? "Port" : "Ports";
  return `${plural} taken by another program: ${named}. Stop it, or choose others with --port-base N (now ${base}).`;
}

function readAssignments(file: string, base: number): Map<string, number> {
  try {
    const parsed = fileSchema.safeParse(JSON.parse(readFileSync(file, "utf8")));
    if (parsed.success && parsed.data.base === base) return new Map(Object.entries(parsed.data.ports));
  } catch {
    // A torn file counts as none.
  }
  return new Map();
}

/** Resolves with whether a port of 127.0.0.1 can be listened on now. */
export function isPortFree(number: number): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const server = createServer();
  server.once("error", () => resolve(false));
  server.listen({ port: number, host: "127.0.0.1", exclusive: true }, () => server.close(() => resolve(true)));
  return promise;
}

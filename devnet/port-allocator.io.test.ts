import { once } from "node:events";
import { statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import * as fc from "fast-check";
import { beforeEach, describe, expect, test } from "vitest";
import { listenLocally } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { describePortConflicts, openPortAllocator } from "./port-allocator.ts";

let directory: string;
let file: string;
beforeEach(() => {
  directory = temporaryFolder();
  file = join(directory, "deep", "ports.json");
});

describe("port allocator", () => {
  test("assigns each use a distinct port that is stable across restarts", async () => {
    const allocator = openPortAllocator({ file, base: 7400, fixed: { gateway: 7400, page: 7401 } });
    expect(["gateway", "a p2p", "a rpc", "a p2p"].map(allocator.port)).toEqual([7400, 7402, 7403, 7402]);
    await Promise.resolve();
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const again = openPortAllocator({ file, base: 7400, fixed: { gateway: 7400, page: 7401 } });
    expect(["b p2p", "a rpc", "a p2p"].map(again.port)).toEqual([7404, 7403, 7402]);
  });

  test("resets when the base changes or its file is corrupt", async () => {
    openPortAllocator({ file, base: 7400 }).port("a");
    await Promise.resolve();
    expect(openPortAllocator({ file, base: 9000 }).port("a")).toBe(9000);
    await Promise.resolve();
    writeFileSync(file, '{"base":9000,"ports":{"b":9');
    expect(openPortAllocator({ file, base: 9000 }).port("c")).toBe(9000);
  });

  test("reassigns a use whose port is now fixed for another", async () => {
    openPortAllocator({ file, base: 7400 }).port("a");
    await Promise.resolve();
    const allocator = openPortAllocator({ file, base: 7400, fixed: { gateway: 7400 } });
    expect(allocator.port("a")).toBe(7401);
    expect(allocator.port("gateway")).toBe(7400);
  });

  test("never gives one port to two uses", async () => {
    const use = fc.integer({ min: 0, max: 12 }).map(String);
    const step = fc.record({ use, release: fc.boolean() });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const allocator = openPortAllocator({
          file: join(directory, "random.json"),
          base: 32_750,
          fixed: { x: 32_751 },
        });
        for (const { use: name, release } of steps) {
          if (release) allocator.release(name);
          else allocator.port(name);
          const given = [...allocator.uses().values()];
          expect(new Set(given).size).toBe(given.length);
        }
      }),
    );
  });

  test("throws when no ports are left", () => {
    const allocator = openPortAllocator({ file, base: 32_766 });
    expect([allocator.port("a"), allocator.port("b")]).toEqual([32_766, 32_767]);
    expect(() => allocator.port("c")).toThrow("all ports from 32766 to 32767 are given out");
    allocator.release("a");
    expect(allocator.port("c")).toBe(32_766);
  });

  test("lists the ports in use by other programs in one message", async () => {
    const otherProgram = createServer();
    const port = await listenLocally(otherProgram);
    const allocator = openPortAllocator({ file, base: 7400, fixed: { "the gateway": port } });
    const taken = await allocator.findConflicts(["the gateway", "unknown"]);
    expect(describePortConflicts(taken, 7400)).toBe(
      `Port taken by another program: ${port} for the gateway. Stop it, or choose others with --port-base N (now 7400).`,
    );
    otherProgram.close();
    await once(otherProgram, "close");
    expect(await allocator.findConflicts(["the gateway"])).toEqual([]);
    expect(describePortConflicts([], 7400)).toBe("");
  });
});

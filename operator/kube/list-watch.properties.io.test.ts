/**
 * Property test: whatever goes wrong in whatever order, the store finally equals the server, after a bounded number of
 * requests.
 */
import { setImmediate } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Fault, Verb } from "../../testkit/api-server/faults.ts";
import { systemClock } from "./clock.ts";
import type { Change } from "./informer-cache.ts";
import { startListWatch } from "./list-watch.ts";
import type { StoredObject } from "./object-types-and-accessors.ts";
import { configMaps, createFixture, type Fixture, pathOfMap, putConfigMap } from "./testing/fixture.ts";
import { until } from "./testing/until.ts";

type Step =
  | { readonly kind: "put" | "remove"; readonly name: string; readonly value: string }
  | { readonly kind: "fault"; readonly verb: Verb; readonly fault: Fault }
  | { readonly kind: "bookmark" | "compact" | "drop" | "catch-up" }
  | { readonly kind: "refresh" };

const names = ["a", "b", "c", "d", "e"];
const afterLines = fc.nat(3);
const fault: fc.Arbitrary<Fault> = fc.oneof(
  fc.constant<Fault>({ kind: "reset" }),
  fc.constant<Fault>({ kind: "lost-answer" }),
  fc.constantFrom<Fault>(
    ...[429, 500, 503, 410].map((status) => ({ kind: "status" as const, status, retryAfterSeconds: 0.005 })),
  ),
  afterLines.map((n): Fault => ({ kind: "cut", afterLines: n })),
  afterLines.map((n): Fault => ({ kind: "garbled", afterLines: n })),
  afterLines.map((n): Fault => ({ kind: "stall", afterLines: n })),
  afterLines.map((n): Fault => ({ kind: "end", afterLines: n })),
  afterLines.map((n): Fault => ({ kind: "long-line", afterLines: n, bytes: 20_000 })),
  fc
    .tuple(afterLines, fc.constantFrom(410, 500))
    .map(([n, status]): Fault => ({ kind: "error-event", afterLines: n, status, reason: "" })),
  fc.constant<Fault>({ kind: "repeat" }),
);
const write = fc.record({
  kind: fc.constantFrom("put", "remove"),
  name: fc.constantFrom(...names),
  value: fc.string(),
});
const verb = fc.constantFrom<Verb>("list", "watch", "watch");
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: write },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("fault" as const), verb, fault }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom("bookmark", "compact", "drop", "catch-up") }) },
  { weight: 1, arbitrary: fc.constant<Step>({ kind: "refresh" }) },
);

/** A step, and the number of turns of the event loop before the next one. */
const paced = fc.record({ one: step, turns: fc.oneof(fc.constant(0), fc.nat(30)) });

const idleMs = 60;

test("the store ends equal to the server, changes lead from state to state, requests are bounded", async () => {
  await fc.assert(
    fc.property(fc.boolean(), fc.array(paced, { minLength: 1, maxLength: 25 }), async (warm, steps) => {
      await using fixture = await createFixture({ maxLineBytes: 10_000 });
      const startedAt = performance.now();
      const replica = new Map<string, StoredObject>();
      const listWatch = startListWatch({
        api: fixture.api,
        selection: { kind: configMaps, namespace: "swarm" },
        clock: systemClock,
        random: Math.random,
        signal: fixture.stop.signal,
        onChange: (change) => follow(replica, change),
        tuning: {
          backoff: { initialMs: 2, maxMs: 8, floorMs: 1 },
          pageSize: 2,
          idleMs,
          deadlineMs: idleMs,
          failuresBeforeList: 3,
        },
      });
      if (warm) await listWatch.synced;
      for (const { one, turns } of steps) {
        if (one.kind === "refresh") void listWatch.refresh();
        else await perform(fixture, one, () => listWatch.store.list());
        for (let i = 0; i < turns; i++) await setImmediate();
      }
      fixture.server.clearFaults();
      // Once this last object has arrived, everything before it has arrived too.
      putConfigMap(fixture, "last", { word: "end" });
      // An exception of `follow` ends the loop, so the test fails with it instead of waiting forever.
      await Promise.race([until(() => sameObjects(listWatch.store.list(), fixture)), listWatch.done]);
      expect([...replica.values()].map(versionOf).sort()).toEqual(listWatch.store.list().map(versionOf).sort());

      const disturbances = steps.filter(({ one }) => one.kind !== "put" && one.kind !== "remove").length;
      const silences = Math.ceil((performance.now() - startedAt) / idleMs);
      // Each fault costs its own request, the list it may cause (four pages of two objects, twice if the state was
      // forgotten) and a new watch.
      expect(fixture.server.requests.length).toBeLessThanOrEqual(10 + 10 * disturbances + 2 * silences);
      fixture.stop.abort();
      await listWatch.done;
    }),
    { numRuns: Number(process.env["FUZZ_RUNS"] ?? 60) },
  );
});

async function perform(
  fixture: Fixture,
  one: Exclude<Step, { kind: "refresh" }>,
  seen: () => readonly StoredObject[],
): Promise<void> {
  switch (one.kind) {
    case "put":
      return putConfigMap(fixture, one.name, { value: one.value });
    case "remove":
      return void fixture.server.objects.remove(pathOfMap(one.name));
    case "fault":
      return fixture.server.inject(one.verb, one.fault);
    case "bookmark":
      return fixture.server.bookmark();
    case "compact":
      return fixture.server.objects.compact();
    case "drop":
      return fixture.server.dropWatches();
    case "catch-up":
      return until(() => sameObjects(seen(), fixture));
  }
}

/**
 * Checks that the changes are consistent: no object is added twice, updated or deleted before it was added, or goes
 * back in time.
 */
function follow(replica: Map<string, StoredObject>, change: Change): void {
  const known = replica.get(change.id);
  if (change.kind === "added") expect(known).toBeUndefined();
  else expect(known).toBeDefined();
  if (change.kind === "updated") {
    expect(change.previous).toBe(known);
    expect(change.object.metadata.uid).toBe(known?.metadata.uid);
    expect(Number(change.object.metadata.resourceVersion)).toBeGreaterThan(Number(known?.metadata.resourceVersion));
  }
  if (change.kind === "deleted") replica.delete(change.id);
  else replica.set(change.id, change.object);
}

const versionOf = ({ metadata }: StoredObject) => `${metadata.name}@${metadata.resourceVersion}`;

function sameObjects(seen: readonly StoredObject[], { server }: Fixture): boolean {
  const stored = server.objects.list("/v1/configmaps", "swarm").map((object) => {
    const metadata = object["metadata"] as { readonly name: string; readonly resourceVersion: string };
    return `${metadata.name}@${metadata.resourceVersion}`;
  });
  return seen.map(versionOf).sort().join() === stored.sort().join();
}

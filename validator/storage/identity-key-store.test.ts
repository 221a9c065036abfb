import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { openIdentity } from "./identity-key-store.ts";
import { openStore } from "./store.ts";
import { bytesFrom, unwrapStore } from "./testing.ts";

const random = bytesFrom(createRandom(1));
const options = { segmentBytes: 4096, minFreeBytes: 0, random };

test("keys are made once and stay the same", async () => {
  const disk = createSimDisk(createRandom(1));
  const first = await openIdentity(disk, "/v", random);
  expect(first).toMatchObject({ kind: "ok", identity: { made: true } });
  // Nothing was signed yet, so a power cut between creating the keys and the log costs nothing.
  disk.crash(createRandom(2));
  const second = await openIdentity(disk, "/v", random);
  unwrapStore(await openStore(disk, "/v", options));
  disk.crash(createRandom(3));
  const third = await openIdentity(disk, "/v", random);
  if (first.kind !== "ok" || second.kind !== "ok" || third.kind !== "ok") throw new Error("the identity did not open");
  expect([...second.identity.blsSecret]).toEqual([...first.identity.blsSecret]);
  expect([...third.identity.peerSecret]).toEqual([...first.identity.peerSecret]);
  expect([...third.identity.peerSecret]).not.toEqual([...third.identity.blsSecret]);
  expect(third.identity.made).toBe(false);
});

test("keys whose log is gone are retired, and a log whose keys are gone is no identity at all", async () => {
  const disk = createSimDisk(createRandom(4));
  await openIdentity(disk, "/v", random);
  await unwrapStore(await openStore(disk, "/v", options)).close();
  const withoutLog = disk.copy();
  for (const name of withoutLog.files().keys()) if (name.startsWith("/v/log/")) await withoutLog.remove(name);
  await withoutLog.remove("/v/boot");
  expect(await openIdentity(withoutLog, "/v", random)).toMatchObject({
    kind: "retired",
    fault: { kind: "missing" },
    identity: { made: false },
  });

  await disk.remove("/v/identity/bls.key");
  expect(await openIdentity(disk, "/v", random)).toMatchObject({
    kind: "fault",
    fault: { kind: "missing", path: "/v/identity/bls.key" },
  });
});

test("keys that have signed what their log does not know stay retired", async () => {
  const disk = createSimDisk(createRandom(6));
  await openIdentity(disk, "/v", random);
  const store = unwrapStore(await openStore(disk, "/v", options));
  const fault = { kind: "outdated", path: "/v/identity/outdated", offset: undefined, message: "an old copy" };
  expect(await store.retire("an old copy")).toEqual(fault);
  disk.crash(createRandom(7));
  expect(await openStore(disk, "/v", options)).toEqual({ kind: "fault", fault });
});

test("a damaged key is reported, never replaced", async () => {
  const disk = createSimDisk(createRandom(5));
  await openIdentity(disk, "/v", random);
  disk.flip("/v/identity/peer.key", 3, 1);
  expect(await openIdentity(disk, "/v", random)).toMatchObject({ kind: "fault", fault: { kind: "corrupt" } });
});

/** What a gateway puts on its volume, and what it does when that is full. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { expect, test, vi } from "vitest";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const it = harness();
const fileOf = (n: number) => writeFile({ messageId: `FILE-${n}`, payments: [{ uetr: uetrAt(n) }] });
const contentOf = (volume: string) =>
  Buffer.concat(readdirSync(join(it.folder, volume)).map((name) => readFileSync(join(it.folder, volume, name))));

test("names and accounts are on the volume only encrypted, and only until their payment has an outcome", async () => {
  const outbox = () => it.gateway.store.tables.run<{ sealed: Uint8Array }>(["SELECT sealed FROM outbox"]);
  await it.post(writeFile());
  const sealed = Buffer.from((await outbox())[0]!.sealed.subarray(400, 432));
  const found = () => [sealed, "Mustermann", "DE8937", "SE4550"].map((part) => contentOf("data").includes(part));
  expect(found()).toEqual([true, false, false, false]);
  // The bytes of a record are compressed, so they are checked as decoded.
  expect(inspect(await it.gateway.store.find(0, "FILE-1"), { depth: null })).not.toMatch(
    /Mustermann|DE8937|SE4550|Invoice/,
  );
  await it.settle();
  expect((await it.feedOf("QSWDSESSXXX"))[0]?.xml).toContain("DE8937");
  await expect.poll(outbox, { timeout: 20_000 }).toEqual([]);
  await it.restart();
  expect(found()).toEqual([false, false, false, false]);
});

test("a new gateway replays nothing, and neither writes nor fetches anything for banks that do not use it", async () => {
  await it.post(fileOf(0));
  await it.settle();
  await it.post(writeFile({ payments: Array.from({ length: 1_200 }, () => ({})) }));
  await it.stop();
  const [fetched, report] = [vi.fn((content) => content), vi.fn((block) => block)];
  it.swarm.forgePrivate = fetched;
  it.swarm.scriptAll({ report });
  await it.start({ dataDir: join(it.folder, "other"), limits: { storeBytes: 2 ** 20 } });
  const before = contentOf("other");
  await it.settle();
  expect(new Set(report.mock.calls.map(([{ height }]) => height))).toEqual(new Set([2n]));
  expect(fetched).not.toHaveBeenCalled();
  expect((await it.feedOf("QSWDSESSXXX")).flatMap(({ uetrs }) => uetrs)).toHaveLength(1_201);
  expect(contentOf("other").equals(before)).toBe(true);
});

test("a gateway outside a residency zone gets its private data only for a bank that is paid", async () => {
  const inZone = ["QSWADEFFXXX", "QSWDSESSXXX"];
  await it.serve(inZone, { zone: "EU" });
  await it.post(fileOf(1));
  await it.post(writeFile({ messageId: "ABROAD", payments: [{ uetr: uetrAt(2), creditorAgent: "QSWCSGSGXXX" }] }));
  const fetched = vi.fn((content) => content);
  it.swarm.forgePrivate = fetched;
  const webhook = { url: "http://127.0.0.1:1/", secretFile: join(it.folder, "secret") };
  const institutions = BANKS.map((bic) => ({
    bic,
    keyFile: join(it.folder, bic),
    ...(inZone.includes(bic) && { zone: "EU", webhook }),
  }));
  await it.restart({ institutions, dataDir: join(it.folder, "other") });
  await it.settle();
  for (const answer of [
    await it.post(fileOf(3)),
    await it.get("/messages/FILE-1"),
    await it.get("/institutions/QSWDSESSXXX/feed", "QSWDSESSXXX"),
  ])
    expect([answer.status, await answer.text()]).toEqual([
      403,
      expect.stringContaining("outside the residency zone EU"),
    ]);
  expect(await it.feedOf("QSWCSGSGXXX")).toMatchObject([{ uetrs: [uetrAt(2)] }]);
  expect(fetched).toHaveBeenCalledTimes(1);
});

test("on a full file system a gateway starts, serves reads, says why it takes no files, and recovers", async ({
  skip,
}) => {
  const dataDir = join(it.folder, "small");
  mkdirSync(dataDir);
  skip(spawnSync("mount", ["-t", "tmpfs", "-o", "size=1m", "tmpfs", dataDir]).status !== 0, "mounting needs root");
  const ballast = join(dataDir, "ballast");
  const fill = () => expect(() => writeFileSync(ballast, Buffer.alloc(2 ** 21))).toThrow("ENOSPC");
  try {
    fill();
    const started = it.restart({ dataDir });
    await until(() => it.gateway.notReady()?.includes("no space left") === true);
    rmSync(ballast);
    await started;
    expect((await it.post(fileOf(1))).status).toBe(202);
    await it.stop();
    fill();
    await it.start({ dataDir });
    const refused = await it.post(fileOf(2));
    expect([refused.status, await refused.text()]).toEqual([503, expect.stringContaining("disk is full")]);
    expect(await (await it.get("/readyz")).text()).toContain("disk is full");
    await it.settle();
    expect(await it.statusOf()).toMatchObject({ status: "ACSC" });
    expect(await it.feedOf("QSWDSESSXXX")).toHaveLength(1);
    rmSync(ballast);
    expect((await it.post(fileOf(2))).status).toBe(202);
  } finally {
    execFileSync("umount", ["--lazy", dataDir]);
  }
});

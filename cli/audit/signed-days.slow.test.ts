/**
 * An auditor signs a day from a real archive and checkpoint; the day is verified with only the public keys and the genesis
 * document.
 */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { runArchiver, serveChain, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { openDirectoryStore } from "../../archive/stores/directory-store.ts";
import { trustGenesis } from "../../client/trusted-chain.ts";
import { decodeSignedDay, type SignedDay } from "../../protocol/audit/daily/signed-day.ts";
import { encodeAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { storeSwarm } from "../../testkit/virtual-time/validators.ts";
import { outputSchemas } from "../json-outputs.ts";
import { failure, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome, type Home } from "../testing/run-cli-process.ts";

let auditor: Home;
let reader: Home;

beforeAll(() => {
  [auditor, reader] = [createHome(), createHome()];
});

function trustChain(genesis: Uint8Array): void {
  for (const { path } of [auditor, reader]) writeFileSync(join(path, "genesis.json"), genesis);
  const trusted = trustGenesis(Buffer.from(genesis).toString());
  if (trusted.kind === "invalid") throw new Error(trusted.reason);
  writeFileSync(
    join(auditor.path, "anchor.json"),
    encodeAnchor("test", { ...trusted.genesis.anchor, time: Date.now() }),
  );
}

afterAll(() => {
  auditor[Symbol.dispose]();
  reader[Symbol.dispose]();
});

const trust = ["--auditor", "auditor.pub", "--genesis", "genesis.json"];

test("a day is signed from a proven checkpoint and verified with only public keys and the genesis; tampering is rejected", async () => {
  const stored = await storeSwarm(join(auditor.path, "checkpoints"));
  trustChain(stored.genesis);
  expect(await auditor.run(["audit", "keys", "keys"])).toMatchObject({ code: 0, err: "" });
  const sign = ["audit", "sign", "checkpoints", "--keys", "keys", "--genesis", "genesis.json", "-o", "day.json"];
  expect(await auditor.run(sign)).toMatchObject(failure(4, "the trust anchor expired"));
  sign.push("--anchor", "anchor.json");
  expect(await auditor.run([...sign, "--day", "2026-12-24"])).toMatchObject(failure(3, "does not have that day"));
  expect(await auditor.run([...sign, "--day", stored.day])).toMatchObject({ code: 0, err: "" });
  const archive = openDirectoryStore(join(auditor.path, "checkpoints"));
  const [filed] = await Array.fromAsync(archive.list("days/"));
  const signed = readFileSync(join(auditor.path, "day.json"));
  expect(signed.equals((await archive.get(filed!.key, filed!.size))!)).toBe(true);
  copyFileSync(join(auditor.path, "keys/auditor.pub"), join(reader.path, "auditor.pub"));
  copyFileSync(join(auditor.path, "day.json"), join(reader.path, "day.json"));

  await reader.run(["audit", "verify-day", "day.json", ...trust, "--html", "day.html"]);
  const page = readFileSync(join(reader.path, "day.html"), "utf8");
  for (const text of ["<h1>Totals of 20", "<td>none</td><td>", "incomplete", "<td>seat-3</td>"])
    expect(page).toContain(text);

  const verify = async (file: string) => {
    const { code, out } = await reader.run(["audit", "verify-day", file, ...trust, "--json"]);
    return { code, ...parseDocumentedOutput(outputSchemas["audit verify-day"], out) };
  };
  const { code, valid, report } = await verify("day.json");
  expect({ code, valid }).toEqual({ code: 0, valid: true });
  const { payments } = report!.totals[0]!;
  expect(payments).toBeGreaterThan(report!.snapshot!.settledPayments);
  expect(report!.zones).toEqual([{ zone: "", payments }]);
  expect(report!.snapshot!.blocks!.final).toBeGreaterThan(0);

  const text = readFileSync(join(reader.path, "day.json"), "utf8");
  const forge = async (change: (signed: SignedDay) => unknown) => {
    const signed = JSON.parse(text);
    change(signed);
    writeFileSync(join(reader.path, "forged.json"), JSON.stringify(signed));
    return verify("forged.json");
  };
  const refused = { code: 1, valid: false, reason: "the auditor did not sign this" };
  expect(await forge(({ report: day }) => Object.assign(day.totals[0]!, { paid: "1" }))).toEqual(refused);
  expect(await forge(({ report: day }) => Object.assign(day, { hasEnded: true }))).toEqual(refused);
  for (const ambiguous of [text.replace('"paid"', '"paid":"1","paid"'), text.replace("{", '{"approved":true,')])
    expect(decodeSignedDay(Buffer.from(ambiguous))).toBeUndefined();
  // One of the two signatures alone is not enough.
  const without = (line: number) => (signed: { note: string }) => {
    signed.note = signed.note.split("\n").toSpliced(line, 1).join("\n");
  };
  for (const line of [4, 5]) expect(await forge(without(line))).toEqual(refused);
  expect(await forge(({ report: day }) => Object.assign(day.snapshot!, { stateRoot: "ab".repeat(32) }))).toMatchObject({
    reason: "its state root is not the one that was certified",
  });
});

test("a day whose audit trails were not copied completely is signed without its blocks, and the missing file is named", async () => {
  const archive = openDirectoryStore(join(auditor.path, "checkpoints"));
  for await (const { key, size } of archive.list("audit/")) {
    const [, name = ""] = /seat-0\/000001\/(verifier|checkpoint)$/.exec(key) ?? [];
    if (name === "") continue;
    mkdirSync(join(auditor.path, "copied"), { recursive: true });
    writeFileSync(join(auditor.path, "copied", name), (await archive.get(key, size))!);
  }
  const { report } = JSON.parse(readFileSync(join(auditor.path, "day.json"), "utf8"));
  const { err } = await auditor.run([
    ...["audit", "sign", "checkpoints", "--keys", "keys", "--genesis", "genesis.json", "-o", "again.json"],
    ...["--day", report.day, "--trails", "copied", "--anchor", "anchor.json"],
  ]);
  expect(err).toContain("in copied, copied is damaged: this tile of hashes is gone");
});

test("another auditor's signature is rejected", async () => {
  await reader.run(["audit", "keys", "other"]);
  const { code } = await reader.run([
    ...["audit", "verify-day", "day.json", "--auditor", "other/auditor.pub", "--genesis", "genesis.json"],
  ]);
  expect(code).toBe(1);
});

test("signed days join without a gap and add up to all that settled, with no checkpoint at all", async () => {
  const { chain, url, pay } = await serveChain();
  trustChain(encodeGenesis(chain.genesis));
  const folder = join(auditor.path, "archive");
  const archiver = await runArchiver(settingsFor(chain.genesis, [url], folder));
  const sign = () =>
    auditor.run("audit sign archive --keys keys --genesis genesis.json --anchor anchor.json -o last.json".split(" "));
  const midnight = chain.now() - (chain.now() % dayMs) + dayMs;
  // Just before and exactly at midnight, in the evening, and after a day without payments.
  const times = [-2_000, 0, 0.9 * dayMs, 2.5 * dayMs, 3.5 * dayMs];
  for (const [i, time] of times.entries()) {
    chain.skip(i === 2 ? 5_000 : 1, (midnight + time - 2_000 - chain.now()) / dayMs);
    pay(`m${i}`, { amount: 2 ** i });
    expect(chain.now()).toBe(midnight + time);
    await archiver.sync();
    if (i === 2) expect(await sign()).toMatchObject({ code: 0 });
  }
  expect(await sign()).toMatchObject({ code: 0, err: "" });
  expect(await sign()).toMatchObject(failure(3, "an unsigned day"));
  const store = openDirectoryStore(folder);
  const paid: string[] = [];
  for await (const { key, size } of store.list("days/"))
    paid.push(decodeSignedDay((await store.get(key, size))!)!.report.totals[0]?.paid ?? "none");
  expect(paid).toEqual(["1", "6", "none", "8"]);
});

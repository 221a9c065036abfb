/**
 * An auditor signs a day from a real checkpoint; the day is verified with only the public keys and the genesis
 * document.
 */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { trustGenesis } from "../../operator/settlement-proof-verification.ts";
import { encodeAnchor } from "../../protocol/ledger/trust-anchor.ts";
import { openDirectoryStore } from "../../validator/checkpoint/directory-store.ts";
import { archiveCheckpoint } from "../../validator/checkpoint/testing/recorded-checkpoint.ts";
import { outputSchemas } from "../output/schemas.ts";
import { failure, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome, type Home } from "../testing/run-cli-process.ts";

let auditor: Home;
let reader: Home;

beforeAll(async () => {
  [auditor, reader] = [createHome(), createHome()];
  const scratch = join(auditor.path, "scratch");
  mkdirSync(scratch);
  const genesis = await archiveCheckpoint(join(auditor.path, "checkpoints"), scratch);
  for (const { path } of [auditor, reader]) writeFileSync(join(path, "genesis.json"), genesis);
  const trusted = trustGenesis(Buffer.from(genesis).toString());
  if (trusted.kind === "invalid") throw new Error(trusted.reason);
  writeFileSync(
    join(auditor.path, "anchor.json"),
    encodeAnchor("test", { ...trusted.genesis.anchor, time: Date.now() }),
  );
});
afterAll(() => {
  auditor[Symbol.dispose]();
  reader[Symbol.dispose]();
});

const trust = ["--auditor", "auditor.pub", "--genesis", "genesis.json"];

test("a day is signed from a proven checkpoint and verified with only public keys and the genesis; tampering is rejected", async () => {
  expect(await auditor.run(["audit", "keys", "keys"])).toMatchObject({ code: 0, err: "" });
  const sign = ["audit", "sign", "checkpoints", "--keys", "keys", "--genesis", "genesis.json", "-o", "day.json"];
  expect(await auditor.run(sign)).toMatchObject(failure(4, "the trust anchor expired"));
  sign.push("--anchor", "anchor.json");
  expect(await auditor.run([...sign, "--day", "2026-12-24"])).toMatchObject(
    failure(1, "has no checkpoint of 2026-12-24"),
  );
  expect(await auditor.run(sign)).toMatchObject({ code: 0, err: "" });
  // Nothing is left to sign.
  expect(await auditor.run(sign)).toMatchObject(failure(1, "no checkpoint of an unsigned"));
  const archive = openDirectoryStore(join(auditor.path, "checkpoints"));
  const [filed] = await Array.fromAsync(archive.list("days/"));
  const signed = readFileSync(join(auditor.path, "day.json"));
  expect(signed.equals((await archive.get(filed!.key, filed!.size))!)).toBe(true);
  copyFileSync(join(auditor.path, "keys/auditor.pub"), join(reader.path, "auditor.pub"));
  copyFileSync(join(auditor.path, "day.json"), join(reader.path, "day.json"));

  await reader.run(["audit", "verify-day", "day.json", ...trust, "--html", "day.html"]);
  const page = readFileSync(join(reader.path, "day.html"), "utf8");
  for (const text of ["<h1>Totals of 20", "<td>none</td><td>", "QSWADEFFXXX</td><td>EUR</td><td>", "<td>seat-3</td>"])
    expect(page).toContain(text);

  const verify = async (file: string) => {
    const { code, out } = await reader.run(["audit", "verify-day", file, ...trust, "--json"]);
    return { code, ...parseDocumentedOutput(outputSchemas["audit verify-day"], out) };
  };
  const { code, valid, snapshot } = await verify("day.json");
  expect({ code, valid }).toEqual({ code: 0, valid: true });
  expect(snapshot!.settledPayments).toBeGreaterThan(0);
  const paid = snapshot!.totals.reduce((sum, total) => sum + total.paid, 0);
  expect(paid).toBeGreaterThan(0);
  expect(snapshot!.zones).toEqual([{ zone: "", payments: snapshot!.settledPayments }]);

  expect(snapshot!.blocks!.final).toBeGreaterThan(0);
  expect(snapshot!.changes).toEqual([]);

  const text = readFileSync(join(reader.path, "day.json"), "utf8");
  const forge = async (change: (signed: { snapshot: NonNullable<typeof snapshot>; note: string }) => unknown) => {
    const signed = JSON.parse(text);
    change(signed);
    writeFileSync(join(reader.path, "forged.json"), JSON.stringify(signed));
    return verify("forged.json");
  };
  const refused = { code: 1, valid: false, reason: "the auditor did not sign this" };
  expect(await forge(({ snapshot: day }) => Object.assign(day.totals[0]!, { paid: paid + 1 }))).toEqual(refused);
  expect(await forge(({ snapshot: day }) => Object.assign(day, { settledPayments: 1 }))).toEqual(refused);
  // One of the two signatures alone is not enough.
  const without = (line: number) => (signed: { note: string }) => {
    signed.note = signed.note.split("\n").toSpliced(line, 1).join("\n");
  };
  for (const line of [4, 5]) expect(await forge(without(line))).toEqual(refused);
  expect(await forge(({ snapshot: day }) => Object.assign(day, { stateRoot: "ab".repeat(32) }))).toMatchObject({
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
  const { snapshot } = JSON.parse(readFileSync(join(auditor.path, "day.json"), "utf8"));
  const { err } = await auditor.run([
    ...["audit", "sign", "checkpoints", "--keys", "keys", "--genesis", "genesis.json", "-o", "again.json"],
    ...["--day", snapshot.day, "--trails", "copied", "--anchor", "anchor.json"],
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

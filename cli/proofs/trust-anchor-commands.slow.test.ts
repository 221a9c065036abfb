/** A bank's anchor and saved proof, long after genesis and after every seat has had new keys. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { encodeAnchor, fingerprintOf } from "../../protocol/ledger/proofs/trust-anchor.ts";
import {
  dayMs,
  type History,
  startForgedHistory,
  startRealHistory,
} from "../../validator/driver/testing/retired-keys.ts";
import { anchorOf } from "../../validator/driver/testing/trust-anchor.ts";
import { scriptedHost, startTestServer, type TestServer } from "../../validator/rpc/testing/servers.ts";
import { outputSchemas } from "../json-outputs.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { failure, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome } from "../testing/run-cli-process.ts";

const home = createHome();
const path = (name: string) => join(home.path, name);
const run = (line: string) => home.run(line.split(" "));
let real: History;
let forged: History;
let honest: TestServer;
let forger: TestServer;
let fingerprint: string;

beforeAll(async () => {
  [real, forged] = [await startRealHistory(), await startForgedHistory()];
  for (const history of [real, forged]) await history.skip(Math.floor(Date.now() - dayMs - history.now()));
  honest = await startTestServer(scriptedHost(real.services()));
  forger = await startTestServer(scriptedHost(forged.services()));
  fingerprint = fingerprintOf((await real.anchor()).config);
  writeFileSync(path("genesis.json"), canonicalJson(real.swarm.chain.genesis));
  writeFileSync(path("real.proof"), real.saved);
  writeFileSync(path("forged.proof"), forged.saved);
});
afterAll(async () => {
  await Promise.all([honest.rpc.close(), forger.rpc.close()]);
  home[Symbol.dispose]();
});

test("an expired genesis verifies nothing, and gives an anchor only with today's fingerprint", async () => {
  const verify = "proof verify forged.proof --genesis genesis.json";
  expect(await run(`${verify} --trusting-period 36500`)).toMatchObject({ code: 0 });
  expect(await run(verify)).toMatchObject({
    code: 4,
    out: expect.stringMatching(/^NOT VERIFIED .* expired at .* --anchor/),
  });
  const create = `proof anchor create new.json --genesis genesis.json --validator ${forger.url}`;
  expect(await run(create)).toMatchObject(failure(4, "name it with --fingerprint"));
  expect(await run(`${create} --fingerprint ${fingerprint}`)).toMatchObject(failure(1, "has another fingerprint"));
  expect(existsSync(path("new.json"))).toBe(false);
  expect(await run(`${create} ${honest.url} --fingerprint ${fingerprint}`)).toMatchObject({ code: 0, err: "" });
  const { out } = await run("proof anchor show new.json --json");
  expect(parseDocumentedOutput(outputSchemas["proof anchor show"], out)).toMatchObject({
    epoch: 4,
    expired: false,
    fingerprint,
  });
  async function expiryOf(file: string): Promise<number> {
    const metrics = await run(`proof anchor show ${file} --metrics`);
    return 1_000 * Number(/kind="trust-anchor".*stage="expiry"\} (\d+)/.exec(metrics.out)?.[1]);
  }
  expect(((await expiryOf("new.json")) - Date.now()) / dayMs).toBeCloseTo(13, 0);
  expect(await expiryOf("lost.json")).toBe(0);
});

test("an anchor moves across new keys on every seat, unless validators disagree or date their blocks ahead", async () => {
  const before = encodeAnchor("test", { ...anchorOf(real.swarm), time: Date.now() - 13 * dayMs });
  writeFileSync(path("old.json"), before);
  const update = "proof anchor update old.json --validator";
  expect(await run(`${update} ${honest.url} ${forger.url}`)).toMatchObject(failure(1, "show different sets"));
  const down = [1, 2, 3].map((port) => `http://127.0.0.1:${port}`).join(" ");
  expect(await run(`${update} ${forger.url} ${down}`)).toMatchObject(failure(exitCodes.unreachable, "too few"));
  await forged.skip(5 * 365 * dayMs);
  expect(await run(`${update} ${forger.url}`)).toMatchObject(failure(1, "ahead of this machine's clock"));
  expect(readFileSync(path("old.json"), "utf8")).toBe(before);
  expect(await run(`${update} ${honest.url}`)).toMatchObject({ code: 0, out: expect.stringContaining(fingerprint) });
});

test("a saved proof is replaced only by one that verifies", async () => {
  writeFileSync(path("anchor.json"), encodeAnchor("test", await real.anchor()));
  const verify = "proof verify real.proof --anchor anchor.json";
  expect(await run(verify)).toMatchObject({ code: 4, out: expect.stringContaining("swarm proof refresh") });
  const from = `--anchor anchor.json --validator ${forger.url} ${honest.url}`;
  expect(await run(`proof refresh forged.proof ${from}`)).toMatchObject(failure(3, "not in this chain's history"));
  expect(readFileSync(path("forged.proof")).equals(forged.saved)).toBe(true);
  expect(await run(`proof refresh real.proof ${from}`)).toMatchObject({ code: 0, err: "" });
  expect(await run(verify)).toMatchObject({
    code: 0,
    out: expect.stringContaining("0.01 EUR from QSWADEFFXXX to QSWBDEFFXXX"),
  });
});

/** `swarm netting` against four validator processes with mutual TLS. The test signs in place of agent and gateways. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import { parse } from "yaml";
import { readChange } from "../../../cli/governance/change-document.ts";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { exportedChainOf } from "../../../exporter/chain.ts";
import { advance } from "../../../exporter/cursor.ts";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import recorded from "../../../protocol/ledger/golden/netting-proofs.json" with { type: "json" };
import { buildAgentTransaction } from "../../../protocol/ledger/governance/transaction.ts";
import { encodeNettedProof, proveCycle } from "../../../protocol/ledger/netting/proof.ts";
import { agent, base64, entry, hpkeKey, netIn, signCycle } from "../../../protocol/ledger/testing/netting.ts";
import { decodeGroups } from "../../../protocol/netting/group.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { banks, openingBalance, seedOf } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { startArchivedSwarm } from "../exports/archived-swarm.ts";
import { eventually, govern } from "../exports/traffic.ts";

const directory = useLogDirectory("netting-commands-");
const defer = useCleanup();
const bics = Object.values(banks);

scenario("a group is opened, prefunded, settled, verified, exported and closed from the command line", async () => {
  using home = createHome();
  const swarm = await startArchivedSwarm(directory, 16_000);
  defer(swarm.close);
  const { chainId, tls, urls } = swarm;
  const validator = swarm.validators[0]!;
  const write = (name: string, content: string | Uint8Array) => writeFileSync(join(home.path, name), content);
  const run = (line: string) => home.run(`netting ${line}`.split(" "));
  const call = (line: string) =>
    run(`${line} --validator ${urls.join(" ")} --cert ${tls.cert} --key ${tls.key} --ca ${tls.ca}`);
  const order = (line: string) => call(`${line} --as ${banks.payer} --sign bank.key`);
  const group = async () => decodeGroups((await validator.getNetting({})).groups)![0]!;
  const held = async (institution: number) => (await validator.getAccounts({ institution })).accounts[0]!.held;
  async function decide(line: string) {
    const { out, err } = await run(line);
    const change = readChange(parse(out));
    if (change.kind === "failed") throw new Error(err);
    await govern(swarm, change.action);
  }
  write("bank.key", seedOf(banks.payer).toString("hex"));
  write("trail.pub", hpkeKey);
  write("verifying.key", Buffer.from(recorded.verifyingKey, "base64"));
  write("genesis.json", swarm.genesis);

  const terms = `--member ${bics.map((bic) => `${bic}:10.00:50.00`).join(" ")} --verifying-key verifying.key --notice 2`;
  await decide(
    `open retail --currency EUR --agent https://a --agent-key ${agent.key} --auditor-key trail.pub ${terms}`,
  );
  await eventually(async () => expect((await call("status retail")).out).toContain("No cycle has settled."));
  await decide(`change retail --currency EUR --agent https://b --agent-key ${agent.key}`);
  expect(await order("prefund retail 99999999999.00")).toMatchObject({
    code: 4,
    err: expect.stringContaining("funds"),
  });
  expect(await order("prefund retail 20.00")).toMatchObject({ code: 0, out: expect.stringContaining("20.00 EUR") });
  await eventually(async () => expect([await held(0), (await group()).agent.address]).toEqual([2_000n, "https://b"]));

  const netted = netIn(await group(), [entry(0, 1, 1_000), entry(0, 2, 300), entry(1, 2, 450)]);
  const keys = bics.map((bic) => ({ key: "", sign: ed25519Signer(seedOf(bic)).sign }));
  const cycle = signCycle(chainId, await group(), netted, { keys, proof: recorded.proofs.first });
  // An unused signature stands in for the bytes of 16 hybrid ones.
  cycle.signatures[2] = { expiresAt: 1, signature: base64(new Uint8Array(16 * 5_357)) };
  await validator.submitNetting({ transaction: buildAgentTransaction(chainId, cycle, agent.sign).bytes });
  const range = await eventually(async () => {
    const response = await validator.getBlockRange({ fromHeight: 1n });
    expect(proveCycle(response, "retail", 1)).toBeDefined();
    return response;
  });
  const saved = proveCycle(range, "retail", 1)!;
  const proof = encodeNettedProof(saved, netted.inclusionOf(1));
  write("real.json", proof);
  write("forged.json", proof.replace('"amount":300', '"amount":301'));
  expect((await run("verify real.json --genesis genesis.json")).out).toContain(`3.00 EUR from ${banks.payer}`);
  expect((await run("verify forged.json --genesis genesis.json")).code).toBe(1);
  expect(await swarm.balances()).toEqual(netted.nets.map((net) => BigInt(openingBalance) + net));
  const exported = advance(undefined, range, exportedChainOf(swarm));
  expect(exported.kind === "advanced" && exported.after.accounts.map(({ balance }) => BigInt(balance))).toEqual(
    await swarm.balances(),
  );

  expect((await order("notice retail all")).code).toBe(0);
  await eventually(async () => expect([await held(0), await held(1)]).toEqual([0n, 550n]));
  await decide("close retail");
  await eventually(async () => expect(await held(1)).toBe(0n));

  await vi.waitFor(
    () =>
      validator.refreshProof({ proof: Buffer.from(saved.block, "hex"), height: BigInt(saved.height), sealed: true }),
    { timeout: 150_000, interval: 500 },
  );
  const access = `--validator ${urls.join(" ")} --cert ${tls.cert} --key ${tls.key} --ca ${tls.ca}`;
  for (const line of ["real.json", "real.json --sealed -o sealed.json", "sealed.json"])
    expect(await home.run(`refresh-proof ${line} --genesis genesis.json ${access}`.split(" "))).toMatchObject({
      code: 0,
      err: "",
    });
  const verifySealed = async (file: string) => (await run(`verify ${file} --sealed --genesis genesis.json`)).out;
  expect(await verifySealed("sealed.json")).toContain("3.00 EUR");
  expect(await verifySealed("real.json")).toContain("it has no seal");
  const sealed = JSON.parse(readFileSync(join(home.path, "sealed.json"), "utf8"));
  const other = await validator.refreshProof({ proof: Buffer.from(saved.block, "hex"), height: 1n, sealed: true });
  for (const [seal, reason] of [
    [Buffer.from(other.seal), "not under the sealed root"],
    [Buffer.from(`${sealed.cycle.seal.slice(0, -400)}${"0".repeat(400)}`, "hex"), "invalid signature"],
  ] as const) {
    write("forged.json", JSON.stringify({ ...sealed, cycle: { ...sealed.cycle, seal: seal.toString("hex") } }));
    expect(await verifySealed("forged.json")).toContain(reason);
  }
});

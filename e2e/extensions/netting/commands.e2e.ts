/** `swarm netting` against four validators. The test signs in place of agent and gateways. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { exportedChainOf } from "../../../exporter/chain.ts";
import { advance } from "../../../exporter/cursor.ts";
import { keyFileSigner } from "../../../lib/keys/hybrid.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import recorded from "../../../protocol/ledger/golden/netting-proofs.json" with { type: "json" };
import { encodeNettedProof, proveCycle } from "../../../protocol/ledger/proofs/netting-proof.ts";
import { buildAgentTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { agent, base64, entry, netIn, signCycle } from "../../../protocol/ledger/testing/netting.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { groupOf } from "../../../testkit/swarm/netting-group.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { banks, openingBalance } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { genesis } from "./netting-swarm.ts";

scenario("a group is opened, prefunded, settled, verified, exported and closed from the command line", async () => {
  await using swarm = await startSwarm("quickstart", { genesis, gateway: { replicas: 0 } });
  const { save, run, access, call, decide, open, order, state: group, account } = await groupOf(swarm);
  const chainId = digest(swarm.view.endpoints.chainId);
  const genesisFile = swarm.view.layout.genesis;
  const validator = swarm.validator(0).settlement;
  const held = async (bank: number) => (await account(bank)).held;
  const verify = (line: string) => run(`swarm netting verify ${line} --genesis ${genesisFile}`);
  writeFileSync(join(swarm.directory, "verifying.key"), recorded.verifyingKey, "base64");

  await open(agent.key, "10.00:50.00", "--verifying-key verifying.key --notice 2");
  await eventually(async () => expect(await call("status retail")).toContain("No cycle has settled."));
  await decide(`change retail --currency EUR --agent https://b --agent-key ${agent.key}`);
  await expect(order(0, "prefund retail 99999999999.00")).rejects.toMatchObject({
    cause: { code: 4 },
    message: expect.stringContaining("funds"),
  });
  expect(await order(0, "prefund retail 20.00")).toContain("20.00 EUR");
  await eventually(async () => expect([await held(0), (await group()).agent.address]).toEqual([2_000n, "https://b"]));

  const netted = netIn(await group(), [entry(0, 1, 1_000), entry(0, 2, 300), entry(1, 2, 450)]);
  const seeds = await swarm.seeds();
  const keys = banks.map((bic) => ({ key: "", sign: keyFileSigner(seeds.get(bic)!).sign }));
  const cycle = signCycle(chainId, await group(), netted, { keys, proof: recorded.proofs.first });
  // An unused signature stands in for the bytes of 16 hybrid ones.
  cycle.signatures[2] = { expiresAt: 1, signature: base64(new Uint8Array(16 * 5_357)) };
  await validator.submitOrder({ transaction: buildAgentTransaction(chainId, cycle, agent.sign).bytes });
  const range = await eventually(async () => {
    const response = await validator.getBlockRange({ fromHeight: 1n });
    expect(proveCycle(response, "retail", 1)).toBeDefined();
    return response;
  });
  const saved = proveCycle(range, "retail", 1)!;
  const proof = encodeNettedProof(saved, netted.inclusionOf(1));
  save("real.json", proof);
  save("forged.json", proof.replace('"amount":300', '"amount":301'));
  expect(await verify("real.json")).toContain(`3.00 EUR from ${banks[0]}`);
  await expect(verify("forged.json")).rejects.toHaveProperty("cause.code", 1);
  const balances = await Array.fromAsync(banks.keys(), async (bank) => (await account(bank)).balance);
  expect(balances).toEqual(netted.nets.map((net) => BigInt(openingBalance) + net));
  const exported = advance(undefined, range, exportedChainOf({ genesis: readFileSync(genesisFile, "utf8") }));
  expect(exported.kind === "advanced" && exported.after.accounts.map(({ balance }) => BigInt(balance))).toEqual(
    balances,
  );

  await order(0, "notice retail all");
  await eventually(async () => expect([await held(0), await held(1)]).toEqual([0n, 550n]));
  await decide("close retail");
  await eventually(async () => expect(await held(1)).toBe(0n));

  const sealAt = (height: bigint) =>
    validator.refreshProof({ proof: Buffer.from(saved.block, "hex"), height, sealed: true });
  await eventually(() => sealAt(BigInt(saved.height)), 150_000);
  for (const line of ["real.json", "real.json --sealed -o sealed.json", "sealed.json"]) {
    const args = `proof refresh ${line} --genesis ${genesisFile} ${access}`.split(" ");
    expect(await swarm.cli(...args)).toMatchObject({ code: 0, stderr: "" });
  }
  expect(await verify("sealed.json --sealed")).toContain("3.00 EUR");
  await expect(verify("real.json --sealed")).rejects.toThrow("it has no seal");
  const sealed = JSON.parse(readFileSync(join(swarm.directory, "sealed.json"), "utf8"));
  const other = await sealAt(1n);
  for (const [seal, reason] of [
    [Buffer.from(other.seal), "not under the sealed root"],
    [Buffer.from(`${sealed.cycle.seal.slice(0, -400)}${"0".repeat(400)}`, "hex"), "invalid signature"],
  ] as const) {
    save("forged.json", { ...sealed, cycle: { ...sealed.cycle, seal: seal.toString("hex") } });
    await expect(verify("forged.json --sealed")).rejects.toThrow(reason);
  }
});

/** Checks what the governance commands report, and how soon, with the real CLI, operator and validators. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { govern, governorSeed, publicKeyOf, signChange } from "../../testkit/swarm/governance.ts";
import { proveKeyFile } from "../../testkit/swarm/governor-keys.ts";
import { frankfurt } from "../../testkit/swarm/manifests.ts";
import { launchSwarm, startSwarm } from "../../testkit/swarm/swarm.ts";

const secondSeed = "0a".repeat(32);
const keys = [governorSeed, secondSeed].map(publicKeyOf);
const againstHangs = ["--timeout", "240"];

async function timed<Result>(command: () => Promise<Result>): Promise<Result> {
  const began = performance.now();
  const result = await command();
  recordBound("integration/governance-outcome", performance.now() - began);
  return result;
}

test("a refused or superseded request shows its reason, and a granted one is never called so", async () => {
  const genesis = { governance: { threshold: 2, keys, proofs: [proveKeyFile(secondSeed, "quickstart")] } };
  await using swarm = await startSwarm("quickstart", { genesis, gateway: { replicas: 0 } });
  const bic = frankfurt;
  writeFileSync(join(swarm.directory, "second.hex"), secondSeed);
  const governor = { command: "propose", seed: governorSeed } as const;
  const bank = { command: "order", seed: (await swarm.seeds()).get(bic) ?? "" } as const;

  async function expectOutcome({ command, seed }: typeof governor | typeof bank, change: object, outcome: RegExp) {
    const { code, stdout, stderr } = await timed(() => signChange(swarm, command, seed, change, ...againstHangs));
    expect(stdout, stderr).toMatch(outcome);
    expect(code).toBe(/granted|recorded/.test(stdout) ? 0 : 4);
  }

  // Refused by pools, by the operator, and in a block.
  await expectOutcome(governor, { kind: "expel-site", site: "quickstart" }, /refused: .* too little to take over/);
  await expectOutcome(bank, { kind: "set-site-operator", site: "quickstart" }, /refused: .* not a good signature/);
  const exemption = { kind: "relimit", institution: bic, currency: "EUR", exemptToday: "0.01" };
  const naming = { kind: "change-site", site: "quickstart", owner: keys[0] };
  await Promise.all([exemption, naming].map((change) => expectOutcome(governor, change, /recorded: 1 of 2/)));
  const listed = (await swarm.cli("governance", "proposals", "quickstart")).stdout;
  const approve = async (summary: string) => {
    const [, id = ""] = new RegExp(`Proposal (\\w+): ${summary}`).exec(listed) ?? [];
    return (
      await timed(() => swarm.cli("governance", "approve", "quickstart", id, "--sign", "second.hex", ...againstHangs))
    ).stdout;
  };
  expect(await Promise.all(["Change site", "Change the EUR"].map(approve))).toEqual([
    expect.stringContaining("granted"),
    expect.stringContaining("refused: less than that"),
  ]);

  const order = { kind: "delegate-institution", bic, signedAt: Date.now() };
  await expectOutcome(bank, order, /granted/);
  await expectOutcome(bank, { ...order, signedAt: order.signedAt - 1 }, /superseded: Another transaction/);
  await expectOutcome(bank, order, /granted/);
});

test("no key governs before it has proven itself, from the founding on", async () => {
  const founder = { keys: [publicKeyOf(secondSeed)] };
  await using swarm = await launchSwarm("quickstart", { genesis: { governance: founder }, gateway: { replicas: 0 } });
  async function prove(seed: string, chain: string): Promise<string> {
    writeFileSync(join(swarm.directory, "key.hex"), seed);
    return (await swarm.cli("key", "prove", "key.hex", "--chain", chain)).stdout.trim();
  }
  await swarm.waitForStatus("the founding waits", ({ conditions }) =>
    JSON.stringify(conditions ?? []).includes("swarm key prove FILE --chain quickstart"),
  );
  await swarm.patchSpec({ genesis: { governance: { proofs: [await prove(secondSeed, "quickstart")] } } });
  await swarm.ready();

  writeFileSync(join(swarm.directory, "next.proof"), await prove(governorSeed, swarm.status()!.chainId!));
  async function handOverTo(key: string): Promise<string> {
    const change = { kind: "set-governance", threshold: 1, keys: [key] };
    return (await signChange(swarm, "propose", secondSeed, change, "--proof", "next.proof", ...againstHangs)).stdout;
  }
  const next = publicKeyOf(governorSeed);
  expect(await handOverTo(`${next.slice(0, -1)}0`)).toMatch(/refused: .* has no proof that it can sign/);
  expect(await handOverTo(next)).toContain("granted");
  await swarm.waitForStatus("the new governor", ({ governance }) => governance?.keys[0] === next);
  await govern(swarm, { kind: "suspend-institution", bic: frankfurt });
});

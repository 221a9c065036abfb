/** Checks what the governance commands report, and how soon, with the real CLI, operator and validators. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createHome } from "../../cli/testing/run-cli-process.ts";
import { readSeed } from "../../operator/apply/read-key-secrets.ts";
import { quickstart, startSwarm, waitForStatus } from "../faults/rollouts/harness.ts";

const seed = "09".repeat(32);
const secondSeed = "0a".repeat(32);
const keys = [seed, secondSeed].map((each) => readSeed(each)?.publicKey);
/** Below the 30 s for which the operator waits for a proof. The command fails with another code after that. */
const timeoutSeconds = "20";

test("a refused or superseded request shows its reason within seconds, and a granted one is never called so", async ({
  signal,
}) => {
  const home = createHome();
  onTestFinished(() => home[Symbol.dispose]());
  const genesis = { ...quickstart.spec.genesis, governance: { threshold: 2, keys } };
  const devnet = await startSwarm({ portBase: 13_400, directory: join(home.path, ".swarm") }, { genesis }, { signal });
  onTestFinished(devnet.close);
  await waitForStatus(devnet, "the governance set", ({ governance }) => Boolean(governance), 30_000);
  const bic = "QSWADEFFXXX";
  writeFileSync(join(home.path, "governor.hex"), seed);
  writeFileSync(join(home.path, "second.hex"), secondSeed);
  writeFileSync(join(home.path, "bank.hex"), (await devnet.seeds()).get(bic) ?? "");
  const [governor, bank] = [
    ["propose", "quickstart", "--sign", "governor.hex"],
    ["order", "quickstart", "--sign", "bank.hex"],
  ];

  async function expectOutcome(signer: readonly string[], change: object, outcome: RegExp): Promise<void> {
    const args = [...signer, "--timeout", timeoutSeconds, "-f", "-"];
    const { code, out, err } = await home.run(args, { input: JSON.stringify(change) });
    expect(out, err).toMatch(outcome);
    expect(code).toBe(/granted|recorded/.test(out) ? 0 : 4);
  }

  // Refused by pools, by the operator, and in a block.
  await expectOutcome(governor, { kind: "expel-site", site: "quickstart" }, /refused: .* too little to take over/);
  await expectOutcome(bank, { kind: "set-site-operator", site: "quickstart" }, /refused: .* not a good signature/);
  const exemption = { kind: "relimit", institution: bic, currency: "EUR", exemptToday: "0.01" };
  const naming = { kind: "change-site", site: "quickstart", owner: keys[0] };
  await Promise.all([exemption, naming].map((change) => expectOutcome(governor, change, /recorded: 1 of 2/)));
  const listed = (await home.run(["proposals", "quickstart"])).out;
  const approve = async (summary: string) => {
    const [, id = ""] = new RegExp(`Proposal (\\w+): ${summary}`).exec(listed) ?? [];
    return (await home.run(["approve", "quickstart", id, "--sign", "second.hex", "--timeout", timeoutSeconds])).out;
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

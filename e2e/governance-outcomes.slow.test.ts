/** Checks what `swarm govern` reports, and how soon, with the real CLI, operator and validators. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createHome } from "../cli/testing/run-cli-process.ts";
import { readSeed } from "../operator/apply/read-key-secrets.ts";
import { quickstart, startSwarm, waitForStatus } from "./rollouts/harness.ts";

const seed = "09".repeat(32);
const key = readSeed(seed)?.publicKey;
/** Below the 30 s for which the operator waits for a proof. The command fails with another code after that. */
const timeoutSeconds = "20";

test("a refused or superseded request shows its reason within seconds, and a granted one is never called so", async ({
  signal,
}) => {
  const home = createHome();
  onTestFinished(() => home[Symbol.dispose]());
  const genesis = { ...quickstart.spec.genesis, governance: { threshold: 1, keys: [key] } };
  const devnet = await startSwarm({ portBase: 13_400, directory: join(home.path, ".swarm") }, { genesis }, { signal });
  onTestFinished(devnet.close);
  await waitForStatus(devnet, "the governance set", ({ governance }) => Boolean(governance), 30_000);
  const bic = "QSWADEFFXXX";
  writeFileSync(join(home.path, "governor.hex"), seed);
  writeFileSync(join(home.path, "bank.hex"), (await devnet.seeds()).get(bic) ?? "");
  const [governor, bank] = [
    ["--sign", "governor.hex"],
    ["--as-owner", "--sign", "bank.hex"],
  ];

  async function expectOutcome(signer: readonly string[], change: object, outcome: RegExp): Promise<void> {
    const args = ["govern", "quickstart", ...signer, "--timeout", timeoutSeconds, "-f", "-"];
    const { code, out, err } = await home.run(args, { input: JSON.stringify(change) });
    expect(out, err).toMatch(outcome);
    expect(code).toBe(out.includes("granted") ? 0 : 4);
  }

  // Refused by pools, by the operator, and in a block.
  await expectOutcome(governor, { kind: "expel-site", site: "quickstart" }, /refused: .* too little to take over/);
  await expectOutcome(bank, { kind: "set-site-operator", site: "quickstart" }, /refused: .* not a good signature/);
  const exemption = { kind: "relimit", institution: bic, currency: "EUR", exemptToday: "0.01" };
  await expectOutcome(governor, exemption, /refused: less than that/);

  const order = { kind: "delegate-institution", bic, signedAt: Date.now() };
  await expectOutcome(bank, order, /granted/);
  await expectOutcome(bank, { ...order, signedAt: order.signedAt - 1 }, /superseded: Another transaction/);
  await expectOutcome(bank, order, /granted/);
});

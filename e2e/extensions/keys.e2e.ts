/** Keys on a PKCS #11 token of SoftHSM2: docs/operations/hardware-keys.md, and every test that needs a token. */
import { symlinkSync } from "node:fs";
import { delimiter, join } from "node:path";
import { beforeAll, expect, onTestFinished } from "vitest";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { createSoftHsm, softHsmModule } from "../../lib/keys/testing/softhsm.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { install } from "../../testkit/programs/programs.ts";
import { scenario } from "../../testkit/scenario.ts";

const root = join(import.meta.dirname, "../..");
const tokenTests = [
  "lib/keys/softhsm.io.test.ts",
  "cli/governance/softhsm.io.test.ts",
  "gateway/chain/softhsm.io.test.ts",
];

beforeAll(() => void install("softhsm"));

scenario("the documented commands work", async () => {
  const device = createSoftHsm();
  onTestFinished(device.close);
  const directory = temporaryFolder();
  symlinkSync(join(root, "cli/main.ts"), join(directory, "swarm"));
  const env = { ...process.env, ...device.env, PATH: [directory, process.env["PATH"]].join(delimiter) };
  await runDocCommands("operations/hardware-keys.md#a-key-on-a-token", { directory, env });
});

scenario("the tests that need a token pass", async () => {
  const options = { cwd: root, env: { ...process.env, NO_COLOR: "1" } };
  const { code, stdout, stderr } = await runProcess(
    join(root, "node_modules/.bin/vitest"),
    ["run", ...tokenTests],
    options,
  );
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).not.toContain("skipped");
  return /Tests .*/.exec(stdout)?.[0];
});

scenario("signing speed", async () => {
  const signatures = 2_000;
  const device = createSoftHsm();
  onTestFinished(device.close);
  const keyring = createKeyring();
  onTestFinished(keyring.close);
  device.addToken("bank");
  device.addKey("bank", "pay", Buffer.alloc(32, 1));
  // The device's own URI names a module that logs every call.
  const uri = device.uri("bank", "pay").replace(/module-path=[^&]*/, `module-path=${softHsmModule}`);
  const opened = await keyring.openArgument(uri);
  if (opened.kind === "failed") throw new Error(opened.reason);
  const began = performance.now();
  for (let i = 0; i < signatures; i++) await opened.signer.sign(new Uint8Array(32));
  return `${Math.round((1_000 * signatures) / (performance.now() - began))} signatures a second`;
});

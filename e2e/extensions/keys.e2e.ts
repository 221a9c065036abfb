/**
 * `npm run e2e:keys`: keys on a PKCS #11 token of SoftHSM2. Runs the commands of docs/operations/hardware-keys.md and every test
 * that needs a token, and measures signatures per second. Installs missing packages as root on Debian or Ubuntu.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { beforeAll } from "vitest";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { createSoftHsm, softHsmModule, userPin } from "../../lib/keys/testing/softhsm.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { runDocCommands } from "../../testkit/docs/command-runner.ts";
import { install } from "../../testkit/programs.ts";
import { scenario } from "../../testkit/scenario.ts";

const root = join(import.meta.dirname, "../..");

beforeAll(() => void install("softhsm"));

scenario("the documented commands work", testDocumentedCommands);
scenario("the tests that need a token pass", runSoftHsmTests);
scenario("signing speed", measureSigningRate);

async function testDocumentedCommands(): Promise<string> {
  const device = createSoftHsm();
  const directory = mkdtempSync(join(tmpdir(), "hardware-keys-"));
  symlinkSync(join(root, "cli/main.ts"), join(directory, "swarm"));
  const PATH = [directory, process.env["PATH"]].join(delimiter);
  try {
    await runDocCommands("operations/hardware-keys.md#a-key-on-a-token", {
      directory,
      env: { ...process.env, ...device.env, PATH },
    });
    return "a token, a key, and its name in a key file";
  } finally {
    rmSync(directory, { recursive: true });
    device.close();
  }
}

async function runSoftHsmTests(): Promise<string> {
  const { code, stdout, stderr } = await runProcess(join(root, "node_modules/.bin/vitest"), ["run", "softhsm"], {
    cwd: root,
    env: { ...process.env, NO_COLOR: "1" },
  });
  if (code !== 0 || stdout.includes("skipped")) throw new Error(`${stdout}\n${stderr}`);
  return /Tests .*/.exec(stdout)?.[0] ?? "";
}

/** Measures signatures one after the other, ten at a time, and each with a new process. */
async function measureSigningRate(): Promise<string> {
  const device = createSoftHsm();
  const keyring = createKeyring();
  try {
    device.addToken("bank");
    device.addKey("bank", "pay", Buffer.alloc(32, 1));
    const opened = await keyring.openArgument(
      device.uri("bank", "pay").replace(/module-path=[^&]*/, `module-path=${softHsmModule}`),
    );
    if (opened.kind === "failed") throw new Error(opened.reason);
    const bytes = new Uint8Array(32);
    const rate = async (count: number, work: () => Promise<unknown>) => {
      const began = performance.now();
      for (let at = 0; at < count; at++) await work();
      return (count / (performance.now() - began)) * 1_000;
    };
    const { sign } = opened.signer;
    const single = await rate(2_000, () => sign(bytes));
    const together = 10 * (await rate(200, () => Promise.all(Array.from({ length: 10 }, () => sign(bytes)))));
    const login = ["--token-label", "bank", "--login", "--pin", userPin];
    const processes = await rate(20, async () =>
      spawnSync("pkcs11-tool", ["--module", softHsmModule, ...login, "--sign", "-m", "EDDSA", "--label", "pay"], {
        input: bytes,
      }),
    );
    const figures = [single, together, processes].map((each) => each.toFixed(0));
    return `${figures[0]} signatures/s, ${figures[1]} with ten under way; ${figures[2]} with a process for each`;
  } finally {
    keyring.close();
    device.close();
  }
}

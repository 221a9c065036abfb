/** Makes and verifies a release in a clone, as docs/operations/releases.md says, and runs the plugin by its name. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { commitSources, copySources } from "../../../testkit/docs/clean-checkout.ts";
import { runDocCommands, type Terminal } from "../../../testkit/docs/command-runner.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { noAdvisories, serveAdvisories } from "../../../tools/audit/testing/advisories.ts";
import type { Suite } from "../api-clients-fixture.ts";

export function defineReleaseScenarios({ plane }: Suite): void {
  const home = join(plane.directory, "release-home");
  let clone: string;
  const bin = join(home, ".local/bin");
  const env = { PATH: `${bin}:${process.env["PATH"]}`, HOME: home, KUBECONFIG: plane.kubeconfig };
  const files = join(home, "release");
  const bank: Terminal = { directory: files, env };
  beforeAll(async () => {
    install("minisign");
    clone = copySources();
    mkdirSync(bin, { recursive: true });
    symlinkSync(install("kubectl"), join(bin, "kubectl"));
    commitSources(clone);
    execFileSync("minisign", ["-G", "-W", "-p", join(home, "validator-swarm.pub"), "-s", join(home, "release.key")]);
    await makeRelease(files);
  });

  async function makeRelease(directory: string): Promise<void> {
    const outputDirectory = join(clone, "dist/release");
    await using advisories = await serveAdvisories(noAdvisories);
    // Go keeps its settings and caches, although the home directory is new.
    const go = JSON.parse(execFileSync("go", ["env", "-json", "GOENV", "GOPATH", "GOCACHE"], { encoding: "utf8" }));
    const signer: Terminal = { directory: clone, env: { ...env, ...go, ...advisories.env } };
    await runDocCommands("operations/releases.md#make-a-release", signer);
    cpSync(outputDirectory, directory, { recursive: true });
    rmSync(outputDirectory, { recursive: true });
  }

  scenario("one command makes and signs it, the same bytes each time", async () => {
    const again = join(home, "again");
    await makeRelease(again);
    const names = readdirSync(files);
    const differing = names.filter((name) => !readFileSync(join(files, name)).equals(readFileSync(join(again, name))));
    assert(differing.length === 0, `${differing.join(", ")} differ in the second build`);
    return names.join(", ");
  });

  scenario("a bank checks it without a network; a changed byte is refused", async () => {
    cpSync(join(home, "validator-swarm.pub"), join(files, "validator-swarm.pub"));
    const output = await runDocCommands("operations/releases.md#check-a-release", bank);
    const [image = ""] = readdirSync(files).filter((name) => name.endsWith(".oci.tar"));
    for (const name of [image, "SHA256SUMS", "SHA256SUMS.minisig"]) {
      const file = join(files, name);
      const before = readFileSync(file);
      const after = Buffer.from(before);
      after.writeUInt8(after.readUInt8(after.length >> 1) ^ 1, after.length >> 1);
      writeFileSync(file, after);
      await expect(runDocCommands("operations/releases.md#check-a-release", bank), name).rejects.toThrow();
      writeFileSync(file, before);
    }
    return output.split("\n")[1] ?? "";
  });

  scenario("Helm accepts the packaged chart", async () => {
    const [chart = ""] = readdirSync(files).filter((name) => /^validator-swarm-[\d.]+\.tgz$/.test(name));
    const { code, stdout, stderr } = await runProcess(install("helm"), ["template", "x", join(files, chart)], { env });
    assert(code === 0 && stdout.includes("kind: CustomResourceDefinition"), stderr);
    return chart;
  });

  scenario("plugin: kubectl finds it by its name, completes it, and its native code is bundled", async () => {
    await runDocCommands("operations/install.md#the-plugin", bank);
    const run = async (...args: readonly string[]) => {
      const { code, stdout, stderr } = await runProcess("kubectl", args, {
        env: { ...env, PATH: `${bin}:/usr/bin` },
      });
      return { code, text: stdout + stderr };
    };
    const help = await run("swarm", "--help");
    assert(help.code === 0 && help.text.includes("Usage: kubectl swarm"), help.text);
    const words = await run("__complete", "swarm", "sta");
    assert(words.text.includes("status"), words.text);
    // The command loads the signature library before it reads the proof, so this tests that the plugin contains it.
    const proof = await run("swarm", "proof", "verify", "none", "--genesis", "none");
    assert(proof.text === "none cannot be read.\n", proof.text);
    // The plugin also contains the program for keys in devices, which runs as a separate process.
    const [module, pin] = ["/no-module.so", join(home, "pin")];
    writeFileSync(pin, "1234");
    const key = `pkcs11:token=a;object=b?module-path=${module}&pin-source=file:${pin}`;
    const device = await run("swarm", "key", "public", key);
    assert(device.text.includes(`${module} is no PKCS #11 module`), device.text);
    // It contains the experiments, whose files are not on this machine.
    const chaos = await run("swarm", "chaos", "none", "--server", "https://127.0.0.1:1");
    assert.match(chaos.text, /one of these experiments: .*pod-kill, /);
    return help.text.split("\n")[0] ?? "";
  });
}

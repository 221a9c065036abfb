/** Makes and verifies a release in a clone, as docs/operations/releases.md says, and runs the plugin by its name. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { complete } from "../../lib/testing/completed.ts";
import { must, type Suite } from "../api/suite.ts";
import { installPackages } from "../cluster/packages.ts";
import { copySources } from "../commands/sources.ts";
import type { Tools } from "../control-plane/build.ts";
import { follow, type Terminal } from "../pages.ts";

export async function release({ scenario, plane }: Suite, { kubectl, helm }: Tools): Promise<void> {
  installPackages(["minisign"], console.log);
  const home = mkdtempSync(join(tmpdir(), "swarm-release-"));
  const clone = copySources();
  const bin = join(home, ".local/bin");
  const env = { PATH: `${bin}:${process.env["PATH"]}`, HOME: home, KUBECONFIG: plane.kubeconfig };
  const files = join(home, "release");
  const bank: Terminal = { directory: files, env };
  try {
    mkdirSync(bin, { recursive: true });
    symlinkSync(kubectl, join(bin, "kubectl"));
    commit(clone, home);
    execFileSync("minisign", ["-G", "-W", "-p", join(home, "validator-swarm.pub"), "-s", join(home, "release.key")]);

    await scenario("release: one command makes and signs it, the same bytes each time", async () => {
      const made = join(clone, "dist/release");
      const make = async (directory: string) => {
        await follow("operations/releases.md#make-a-release", { directory: clone, env });
        cpSync(made, directory, { recursive: true });
        rmSync(made, { recursive: true });
      };
      const again = join(home, "again");
      for (const directory of [files, again]) await make(directory);
      const names = readdirSync(files);
      const others = names.filter((name) => !readFileSync(join(files, name)).equals(readFileSync(join(again, name))));
      must(others.length === 0, `${others.join(", ")} are others the second time`);
      return names.join(", ");
    });

    cpSync(join(home, "validator-swarm.pub"), join(files, "validator-swarm.pub"));
    await scenario("release: a bank checks it without a network; a changed byte is refused", async () => {
      const said = await follow("operations/releases.md#check-a-release", bank);
      const [image = ""] = readdirSync(files).filter((name) => name.endsWith(".oci.tar"));
      for (const name of [image, "SHA256SUMS", "SHA256SUMS.minisig"]) {
        const file = join(files, name);
        const before = readFileSync(file);
        const after = Buffer.from(before);
        after.writeUInt8(after.readUInt8(after.length >> 1) ^ 1, after.length >> 1);
        writeFileSync(file, after);
        const refusal = await follow("operations/releases.md#check-a-release", bank).then(
          () => undefined,
          (error: Error) => error.message,
        );
        must(refusal !== undefined, `${name} with another byte is taken`);
        writeFileSync(file, before);
      }
      return said.split("\n")[1] ?? "";
    });

    await scenario("release: the chart is one that Helm takes", async () => {
      const [chart = ""] = readdirSync(files).filter((name) => /^validator-swarm-[\d.]+\.tgz$/.test(name));
      const { code, stdout, stderr } = await complete(helm, ["template", "x", join(files, chart)], { env });
      must(code === 0 && stdout.includes("kind: CustomResourceDefinition"), stderr);
      return chart;
    });

    await scenario("plugin: kubectl finds it by its name, completes it, and its machine code is in it", async () => {
      await follow("operations/install.md#the-plugin", bank);
      const run = async (...args: readonly string[]) => {
        const { code, stdout, stderr } = await complete("kubectl", args, { env: { ...env, PATH: `${bin}:/usr/bin` } });
        return { code, text: stdout + stderr };
      };
      const help = await run("swarm", "--help");
      must(help.code === 0 && help.text.includes("Usage: kubectl swarm"), help.text);
      const words = await run("__complete", "swarm", "sta");
      must(words.text.includes("status"), words.text);
      // The command loads the signature library before it reads the proof, so this tests that the plugin contains it.
      const proof = await run("swarm", "verify-proof", "none", "--genesis", "none");
      must(proof.text === "none cannot be read.\n", proof.text);
      // The plugin also contains the program for keys in devices, which runs as a separate process.
      const [module, pin] = ["/no-module.so", join(home, "pin")];
      writeFileSync(pin, "1234");
      const key = `pkcs11:token=a;object=b?module-path=${module}&pin-source=file:${pin}`;
      const device = await run("swarm", "public-key", key);
      must(device.text.includes(`${module} is no PKCS #11 module`), device.text);
      return help.text.split("\n")[0] ?? "";
    });
  } finally {
    rmSync(home, { recursive: true });
  }
}

/** Commits pending changes in the clone, so that they are tested too. */
function commit(cwd: string, HOME: string): void {
  const who = ["-c", "user.name=e2e", "-c", "user.email=e2e@example.org"];
  for (const args of [
    ["init", "--quiet"],
    ["add", "--all"],
    [...who, "commit", "--quiet", "--message", "e2e"],
  ])
    execFileSync("git", args, { cwd, env: { ...process.env, HOME } });
}

/** The first commands in a clone without packages, with only Node and npm. */
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import packageJson from "../../package.json" with { type: "json" };
import { listSources } from "../../testkit/docs/clean-checkout.ts";
import { root } from "../../tools/image/bundle.ts";
import node from "../../tools/image/node.json" with { type: "json" };

function openClone() {
  const folder = temporaryFolder();
  const [clone, bin] = [join(folder, "clone"), join(folder, "bin")];
  for (const file of listSources())
    cpSync(join(root, file), join(clone, file), { recursive: true, verbatimSymlinks: true });
  mkdirSync(bin);
  // The machine's own, and not the Node that comes with this repository's packages.
  const own = process.env["PATH"]!.split(delimiter).filter((entry) => !entry.includes("node_modules"));
  for (const name of ["node", "npm", "npx"])
    symlinkSync(own.map((entry) => join(entry, name)).find(existsSync)!, join(bin, name));
  const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|NODE$)/.test(name));
  const env = { ...Object.fromEntries(inherited), PATH: `${bin}:/usr/bin:/bin`, NPM_CONFIG_PREFIX: folder };
  const run = (command: string) => runProcess("sh", ["-c", command], { cwd: clone, env });
  return { clone, run };
}

test("`npx swarm` installs first and prints only its own output; linked programs work too", async () => {
  const { run } = openClone();
  const { code, stdout, stderr } = await run(
    "npx --no swarm bank check --today manifests/samples/first-payment.xml --output json",
  );
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining("Installing packages") });
  expect(stdout).not.toContain("Installing");
  expect(JSON.parse(stdout)).toMatchObject({ files: [{ messageId: "FIRST-PAYMENT" }] });

  expect(await run("npm link")).toMatchObject({ code: 0 });
  const answers: Record<keyof typeof packageJson.bin, readonly [string, string]> = {
    swarm: ["--help", "Usage: swarm"],
    "kubectl-swarm": ["--help", "Usage: kubectl swarm"],
    "kubectl_complete-swarm": ["sta", "status\t"],
  };
  for (const [program, [argument, answer]] of Object.entries(answers))
    for (const command of [`npx --no -- ${program}`, `cd / && ${program}`])
      expect(await run(`${command} ${argument}`), command).toMatchObject({
        code: 0,
        stdout: expect.stringContaining(answer),
      });
  expect((await run("swarm --bogus")).code).toBe(2);
});

test("`npm run image` installs first", async () => {
  const { clone, run } = openClone();
  expect(existsSync(join(clone, "node_modules"))).toBe(false);
  const built = await run("npm run image");
  expect(built, built.stderr).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/extensions.*\.oci\.tar/s),
  });
});

test("npm has a Node for every platform", async () => {
  const substitutes: Readonly<Record<string, string>> = node.substitutes;
  for (const platform of Object.keys(node.sha256)) {
    const wanted = substitutes[platform] ?? `node-${platform.replace("darwin", "bin-darwin")}@${node.version}`;
    expect((await runProcess("npm", ["view", wanted, "version"])).stdout.trim(), wanted).toBe(wanted.split("@")[1]);
  }
});

test("a platform with a substitute for Node, as macOS has, installs that", async () => {
  const { clone, run } = openClone();
  const platform = `linux-${process.arch}`;
  const pinned = { sha256: {}, substitutes: { [platform]: `node-${platform}@26.15.0` } };
  writeFileSync(join(clone, "tools/image/node.json"), JSON.stringify(pinned));
  const started = await run("npm start -- --help && node_modules/.bin/node --version");
  expect(started, started.stderr).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/Usage: npm start.*v26\.15\.0/s),
  });
});

/** Runs `examples/screening`, whose packages are installed on first use. */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stopProcess } from "../../faults/attacks/mtls-swarm-fixture.ts";

export const example = join(import.meta.dirname, "../../../examples/screening");

/** Debian's PyICU saves minutes. Where it does not fit, pip compiles one. */
const borrowIcu = `apt-get download python3-icu && dpkg -x python3-icu*.deb deb &&
  PYTHONPATH=deb/usr/lib/python3/dist-packages bin/python -c 'import icu' &&
  cp -r deb/usr/lib/python3/dist-packages/* lib/python3*/site-packages/`;

function install(): string {
  const requirements = join(example, "requirements.txt");
  const folder = join(
    example,
    "../../.cache/python",
    `screening-${hash("sha256", readFileSync(requirements)).slice(0, 8)}`,
  );
  const [python, done] = [join(folder, "bin/python"), join(folder, "installed")];
  if (existsSync(done)) return python;
  execFileSync("python3", ["-m", "venv", "--clear", folder]);
  spawnSync("sh", ["-c", borrowIcu], { cwd: folder });
  execFileSync(python, ["-m", "pip", "install", "--quiet", "--no-compile", "-r", requirements]);
  writeFileSync(done, "");
  return python;
}

/** Resolves once the service listens, with the function that kills it. */
export async function startScreeningService(port: number, ...args: readonly string[]): Promise<() => Promise<void>> {
  const child = spawn(install(), [join(example, "service.py"), "--port", String(port), ...args], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
  if (child.exitCode !== null || child.signalCode !== null) throw new Error("the screening service did not start");
  return () => stopProcess(child, "SIGKILL");
}

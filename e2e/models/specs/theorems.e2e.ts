/** Checks the protocol's theorems with Coq. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";

async function checkTheorems(): Promise<string> {
  install("coq");
  const folder = mkdtempSync(join(tmpdir(), "specs-"));
  try {
    const theorems = join(import.meta.dirname, "Quorums.v");
    const { code, stdout, stderr } = await runProcess("coqc", ["-o", join(folder, "Quorums.vo"), theorems], {
      cwd: folder,
    });
    const closed = stdout.match(/^Closed under the global context$/gm)?.length ?? 0;
    if (code !== 0 || closed !== 2) throw new Error(`${stdout}\n${stderr}`);
    return "proven, with the assumptions that they name and no other";
  } finally {
    rmSync(folder, { recursive: true });
  }
}

scenario("Coq: theorems on quorums and certificates", checkTheorems);

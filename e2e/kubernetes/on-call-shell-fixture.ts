/**
 * A shell like that of a person on call: with the programs that docs/ uses, and a folder with the bank's files, the
 * chart and the manifests.
 */
import { copyFileSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Terminal } from "../../testkit/docs/command-runner.ts";
import { install } from "../../testkit/programs/programs.ts";
import { archiveFolder } from "../../tools/release/folder-archive.ts";
import type { Suite } from "./api-clients-fixture.ts";

const root = join(import.meta.dirname, "../..");

export function terminalOf({ plane }: Suite): Terminal {
  const directory = join(plane.directory, "bank");
  const env = {
    PATH: `${join(directory, "bin")}:${process.env["PATH"]}`,
    HOME: directory,
    KUBECONFIG: join(directory, "kubeconfig"),
  };
  return { directory, env, names: "operations/on-call.md#names" };
}

/** Prepares the folder; call this once. */
export function openTerminal(suite: Suite): Terminal {
  const terminal = terminalOf(suite);
  const programs = {
    kubectl: install("kubectl"),
    helm: install("helm"),
    "kubectl-swarm": join(root, "cli/main.ts"),
    node: process.execPath,
  };
  mkdirSync(join(terminal.directory, "bin"), { recursive: true });
  for (const [name, program] of Object.entries(programs)) symlinkSync(program, join(terminal.directory, "bin", name));
  // These sources are both releases here; only their images differ.
  for (const release of ["0.1.0", "0.2.0"])
    writeFileSync(join(terminal.directory, `validator-swarm-${release}.tgz`), archiveFolder("charts/validator-swarm"));
  // The commands unpack a release's manifests over these.
  cpSync(join(root, "manifests"), join(terminal.directory, "manifests"), { recursive: true });
  // A copy, because the commands set a namespace in it.
  copyFileSync(suite.plane.kubeconfig, join(terminal.directory, "kubeconfig"));
  return terminal;
}

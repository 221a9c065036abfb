/** The netting prover for the image, with the Go modules in it. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buildProver, proverSources } from "../../netting/build-prover.ts";
import { root } from "./bundle.ts";
import type { ImageFile } from "./config.ts";

export interface GoModule {
  readonly name: string;
  readonly version: string;
  readonly terms: string;
}

const go = (...args: string[]) => execFileSync("go", args, { cwd: proverSources, encoding: "utf8" }).trim().split("\n");

function readModule([name = "", version = "", folder = ""]: readonly string[]): GoModule {
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  if (files.length === 0) throw new Error(`${name} has no licence file in ${folder}`);
  return { name, version, terms: files.map((file) => readFileSync(join(folder, file), "utf8").trim()).join("\n\n") };
}

/** Builds it. Rejects without Go, or if a module has no licence. */
export async function collectProver(): Promise<{ readonly file: ImageFile; readonly modules: readonly GoModule[] }> {
  const program = join(root, "dist/netting-prover");
  await buildProver(program);
  const format = "{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}{{end}}{{end}}";
  const linked = [...new Set(go("list", "-deps", "-f", format))].sort().map((line) => line.split("\t"));
  return {
    file: { path: "usr/local/bin/netting-prover", contents: readFileSync(program), executable: true },
    modules: [["stdlib", ...go("env", "GOVERSION", "GOROOT")], ...linked].map(readModule),
  };
}

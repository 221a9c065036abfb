/**
 * Runs a Dockerfile's steps without a container engine: each stage is a folder. `RUN` uses this machine's shell, in
 * the stage's working directory and with its `/usr/local/bin` first in the PATH, so its paths must be relative. What
 * this file does not know, it refuses.
 */
import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, realpathSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { architecture as buildArchitecture } from "../../../tools/image/oci-archive.ts";
import type { UnpackedImage } from "./minimal-container-runtime.ts";

export interface Build {
  /** Has the Dockerfile and `.dockerignore`. */
  readonly context: string;
  /** The context's files, relative to it. */
  readonly files: readonly string[];
  /** `amd64` or `arm64`. */
  readonly architecture: string;
  /** Where the stages' folders are made. */
  readonly directory: string;
  /** Fills `root` in place of a registry. */
  readonly pull: (reference: string, architecture: string, root: string) => void;
}

interface Stage extends UnpackedImage {
  readonly architecture: string;
  readonly config: { User: string; Env: string[]; Entrypoint: string[]; WorkingDir: string };
  readonly args: Record<string, string>;
}

/** Returns every stage by its name. Rejects with the output of a step that fails. */
export async function runDockerfile(build: Build): Promise<ReadonlyMap<string, UnpackedImage>> {
  const text = readFileSync(join(build.context, "Dockerfile"), "utf8").replace(/^#.*|\\\n/gm, "");
  const stages = new Map<string, Stage>();
  for (const steps of text.split(/^FROM /m).slice(1)) {
    const [from = "", ...lines] = steps.split("\n").filter((line) => line !== "");
    const [, onBuilder, base = "", name = ""] =
      /^(--platform=\$BUILDPLATFORM )?(\S+) AS (\S+)$/.exec(from) ?? assert.fail(`FROM ${from}`);
    const stage = beginStage(build, onBuilder ? buildArchitecture : build.architecture, stages.get(base) ?? base);
    for (const line of lines) await runStep(build, stages, stage, line);
    stages.set(name, stage);
  }
  return stages;
}

function beginStage({ directory, pull }: Build, architecture: string, base: Stage | string): Stage {
  const root = join(mkdtempSync(join(directory, "stage-")), "root");
  mkdirSync(root);
  if (typeof base !== "string") {
    cpSync(base.root, root, { recursive: true, verbatimSymlinks: true });
    return { root, architecture: base.architecture, config: structuredClone(base.config), args: {} };
  }
  pull(base, architecture, root);
  const config = { User: "0:0", Env: ["PATH=/usr/local/bin"], Entrypoint: [], WorkingDir: "/" };
  return { root, architecture, config, args: {} };
}

async function runStep(build: Build, stages: ReadonlyMap<string, Stage>, stage: Stage, line: string): Promise<void> {
  const [instruction = "", ...words] = line.split(" ");
  const rest = words.join(" ");
  const { config } = stage;
  if (instruction === "RUN") await run(stage, rest);
  else if (instruction === "COPY") copy(build, stages, stage, words);
  else if (instruction === "WORKDIR") config.WorkingDir = resolve(config.WorkingDir, rest);
  else if (instruction === "USER") config.User = rest;
  else if (instruction === "ENV") config.Env.push(...words);
  else if (instruction === "ENTRYPOINT") config.Entrypoint = JSON.parse(rest);
  else if (line === "ARG TARGETARCH") stage.args["TARGETARCH"] = build.architecture;
  else assert(instruction === "LABEL", `unknown step: ${line}`);
}

async function run({ root, architecture, config, args }: Stage, command: string): Promise<void> {
  assert(architecture === buildArchitecture, `this step would need an emulator: ${command}`);
  // npm keeps this machine's registry and cache. Nothing may come from the repository's own packages.
  const path = process.env["PATH"]!.split(":").filter((entry) => !entry.includes("node_modules"));
  const env = { ...process.env, ...args, PATH: [join(root, "usr/local/bin"), ...path].join(":") };
  const { code, stdout, stderr } = await runProcess("sh", ["-c", command], { cwd: join(root, config.WorkingDir), env });
  assert(code === 0, `RUN ${command}\n${stdout}${stderr}`);
}

function copy(
  build: Build,
  stages: ReadonlyMap<string, Stage>,
  { root, config }: Stage,
  words: readonly string[],
): void {
  const [, from] = /^--from=(.*)/.exec(words[0] ?? "") ?? [];
  const sources = words.slice(from === undefined ? 0 : 1, -1);
  const target = join(root, resolve(config.WorkingDir, words.at(-1)!));
  if (from !== undefined) {
    const isFolder = words.at(-1)!.endsWith("/");
    for (const source of sources) {
      const found: string[] = globSync(join(stages.get(from)!.root, source));
      assert(found.length > 0, `the stage ${from} has no ${source}`);
      // An engine follows a link that is itself a source.
      for (const file of found)
        cpSync(realpathSync(file), isFolder ? join(target, basename(file)) : target, { recursive: true });
    }
    return;
  }
  const files = filterContext(readFileSync(join(build.context, ".dockerignore"), "utf8"), build.files);
  for (const source of sources) {
    assert(source === "." || files.includes(source), `${source} is no file of the context`);
    if (source === ".") for (const file of files) cpSync(join(build.context, file), join(target, file));
    else cpSync(join(build.context, source), join(target, basename(source)));
  }
}

/** Returns the files that an engine receives. Knows `*` and plain paths; the last rule that matches decides. */
export function filterContext(dockerignore: string, files: readonly string[]): readonly string[] {
  const rules = dockerignore.split("\n").filter((line) => /^[^#]/.test(line));
  for (const rule of rules) assert.match(rule, /^(\*|!?[\w./-]+)$/);
  const matches = (rule: string, file: string) => rule === "*" || `${file}/`.startsWith(`${rule.replace("!", "")}/`);
  return files.filter((file) => rules.findLast((rule) => matches(rule, file))?.startsWith("!") ?? true);
}

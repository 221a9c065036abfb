/** `npm run generate`. `npm run check` runs it with `--check`. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeApi } from "../gateway/http/routes.ts";
import { parseScriptArguments } from "../lib/script-arguments.ts";
import { apiTypesHeader, generateApiTypes } from "./gateway-api-types.ts";
import { generateFiles } from "./generated-files.ts";

const help = `npm run generate -- [--check]

Writes every file that is generated from code.

  --check  change nothing, and fail if a file is stale`;

const { check } = parseScriptArguments(help, { options: { check: { type: "boolean" } } }).values;
const root = join(import.meta.dirname, "..");
const stale: string[] = [];

function writeIfStale(path: string, content: string): void {
  const file = join(root, path);
  if (existsSync(file) && readFileSync(file, "utf8") === content) return;
  stale.push(path);
  if (!check) writeFileSync(file, content);
}

/** Generates the protobuf-es code in a scratch folder and compares it like every other file. */
function generateProtobuf(folder: string): void {
  const out = mkdtempSync(join(tmpdir(), "wire-"));
  const bin = join(root, "node_modules", ".bin");
  const { status } = spawnSync(join(bin, "buf"), ["generate", folder, "--output", out], {
    cwd: root,
    stdio: ["ignore", "inherit", "inherit"],
    env: { ...process.env, PATH: `${bin}:${process.env["PATH"]}` },
  });
  if (status !== 0) throw new Error("buf generate failed");
  const generated = readdirSync(out, { recursive: true, encoding: "utf8" }).filter((name) =>
    /_pb\.(js|d\.ts)$/.test(name),
  );
  for (const name of generated) writeIfStale(join(folder, name), readFileSync(join(out, name), "utf8"));
  rmSync(out, { recursive: true });
}

function generateBankClient(path: string, document: string): void {
  const file = join(root, path);
  if (existsSync(file) && readFileSync(file, "utf8").startsWith(apiTypesHeader(document))) return;
  if (check) stale.push(path);
  else writeIfStale(path, generateApiTypes(document));
}

for (const { path, content } of generateFiles()) writeIfStale(path, content);
generateBankClient("examples/bank/api.d.ts", await describeApi());
generateProtobuf("protocol/proto");
generateProtobuf("devnet/api-server/proto");

if (check && stale.length > 0) {
  console.error(`stale, run \`npm run generate\`: ${stale.join(", ")}`);
  process.exitCode = 1;
} else {
  console.log(stale.length > 0 ? `written: ${stale.join(", ")}` : "everything generated is up to date");
}

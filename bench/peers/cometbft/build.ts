/** Builds a node from CometBFT's published source and `ledger.go`, with the Go toolchain of this machine. */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { z } from "zod";

export const version = "v0.40.1";
const source = `github.com/cometbft/cometbft@${version}`;
/** Checksum of the module's archive in the Go checksum database; any other archive is refused. */
const sum = "h1:mYA1p9Ud0nkh3cMdC9z+ruiGkpEB+dSjIZ/jegMnsz4=";

const downloadSchema = z.object({ Dir: z.string(), Sum: z.string() });

/** Path of the binary; builds it first if necessary, in about a minute. Throws if the build fails. */
export function buildCometBft(directory: string, progress: (line: string) => void): string {
  const ledger = join(import.meta.dirname, "ledger.go");
  const binary = join(resolve(directory), `cometbft-${version}-${hash("sha256", readFileSync(ledger)).slice(0, 12)}`);
  if (existsSync(binary)) return binary;
  mkdirSync(directory, { recursive: true });
  progress(`building ${source}`);
  const download = downloadSchema.parse(JSON.parse(go(["mod", "download", "-json", source], directory)));
  if (download.Sum !== sum) throw new Error(`${source} has checksum ${download.Sum}, not ${sum}.`);
  // In CometBFT's own module, whose go.sum pins every dependency.
  go(["build", "-trimpath", "-ldflags", "-s -w", "-o", binary, ledger], download.Dir);
  return binary;
}

function go(args: readonly string[], cwd: string): string {
  const { error, status, stdout, stderr } = spawnSync("go", args, {
    cwd,
    encoding: "utf8",
    maxBuffer: 16 * 1024 * 1024,
    env: { ...process.env, GOWORK: "off", GOFLAGS: "-buildvcs=false" },
  });
  if (error) throw new Error("The peer is written in Go: install Go 1.25 or newer, so that `go` is on the PATH.");
  if (status !== 0) throw new Error(`go ${args.join(" ")} failed:\n${stderr}`);
  return stdout;
}

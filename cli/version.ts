/** `swarm --version` */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import packageJson from "../package.json" with { type: "json" };
import { ruleBook } from "../protocol/ledger/rules-by-version.ts";

/** Defined by the bundler for the released program, which has no repository beside it. */
declare const RELEASE_COMMIT: string | undefined;

/** Returns the short commit hash, with `-dirty` if files differ from it; `unknown` without git or a repository. */
export function readCommit(): string {
  if (typeof RELEASE_COMMIT === "string") return RELEASE_COMMIT;
  // An explicit --git-dir keeps git from reporting an enclosing repository.
  const args = ["--git-dir=.git", "describe", "--always", "--abbrev=12", "--exclude=*", "--dirty"];
  const { status, stdout } = spawnSync("git", args, { cwd: join(import.meta.dirname, ".."), encoding: "utf8" });
  return status === 0 ? stdout.trim() : "unknown";
}

export const describeVersion = (): string =>
  `validator-swarm ${packageJson.version}, commit ${readCommit()}, protocol version ${Math.max(...ruleBook.keys())}`;

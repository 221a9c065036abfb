/** Audit trails that outgrow their quota, and what an archiver has filed of them. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Validator } from "../../testkit/swarm/pods.ts";
import type { Swarm, SwarmOptions } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

/** The least that a validator accepts, enough for about 5,000 blocks. No spec can ask for so little. */
export const smallestTrails: NonNullable<SwarmOptions["configure"]> = ({ program }, config) =>
  program === "validator" ? { ...config, audit: { ...config.audit, bytes: 16 << 20 } } : config;

/** Whether the validator has deleted its oldest records. */
export function hasWrapped(validator: Validator): boolean {
  const bundles = globSync(join(validator.volume(), "audit/*/tile/entries/*"));
  return bundles.length > 0 && !bundles.some((path) => /\/000(\.p)?$/.test(path));
}

/** During a pass of the archiver the trails are not of one moment, so this copies them after one later than `since`. */
export async function copyFiledTrails(swarm: Swarm, trails: string, copy: string, since: number): Promise<void> {
  const cursors = swarm.validators().map(({ name }) => join(trails, "*", name, "archived"));
  const isRecent = (cursor: string) => globSync(cursor).some((file) => statSync(file).mtimeMs > since);
  await eventually(() => assert(cursors.every(isRecent), "the archiver has made no pass"), 180_000);
  execFileSync("cp", ["-alfT", trails, copy]);
}

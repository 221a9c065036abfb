/** Combines demands for Object Lock. null is no lock. */

import type { Controls } from "./controls.ts";

export type Lock = Controls["lock"];

/** Returns the least lock that meets all of these. */
export function strongestLock(locks: readonly (Lock | undefined)[]): Lock {
  const all = locks.flatMap((lock) => lock ?? []);
  if (all.length === 0) return null;
  const mode = all.some((lock) => lock.mode === "Compliance") ? "Compliance" : "Governance";
  return { mode, days: Math.max(...all.map(({ days }) => days)) };
}

/** Returns the strongest lock that all of these meet; null if there are none. */
export function weakestLock(locks: readonly (Lock | undefined)[]): Lock {
  const all = locks.flatMap((lock) => lock ?? []);
  if (all.length === 0 || all.length < locks.length) return null;
  const mode = all.every((lock) => lock.mode === "Compliance") ? "Compliance" : "Governance";
  return { mode, days: Math.min(...all.map(({ days }) => days)) };
}

/** Returns what the chain demands. Stores are shared, so the strongest lock of any bank counts. */
export const demandedLock = (
  banks: readonly { readonly controls?: Partial<Record<"lock" | "backupLock", Lock | undefined>> | undefined }[],
  name: "lock" | "backupLock",
): Lock => strongestLock(banks.map(({ controls }) => controls?.[name]));

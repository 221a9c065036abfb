/** Gives peers the institutions and accounts of the benchmark's swarm. */
import { randomBytes } from "node:crypto";
import type { Workload } from "../generator-ipc-messages.ts";

/** Of every account, in minor units. */
export const openingBalance = 1_000_000_000;

/** Returns 100 institutions with new keys and an account in each of ten currencies. */
export function createWorkload(): Workload {
  const random = () => randomBytes(32).toString("hex");
  return {
    chainId: random(),
    expiry: Date.now() + 3_600_000,
    delegate: random(),
    institutions: Array.from({ length: 100 }, (_, index) => ({ index, seed: random() })),
    accounts: Array.from({ length: 1_000 }, (_, index) => ({
      index,
      institution: Math.floor(index / 10),
      code: index % 10,
    })),
  };
}

/** Runs the Go prover, one process for each proof. Payments reach it through a pipe only. */
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { CycleStatement } from "../protocol/netting/groth16.ts";
import type { JournalEntry } from "../protocol/netting/journal.ts";

export interface ProverPaths {
  /** The `netting-prover` executable. */
  readonly program: string;
  /** The folder that its ceremony wrote. */
  readonly keys: string;
}

/** `unsatisfied`: the entries do not give the statement, or exceed a limit. `reason` quotes no payment. */
export type ProofOutcome =
  | { readonly kind: "proven"; readonly proof: Uint8Array }
  | { readonly kind: "unsatisfied" | "failed"; readonly reason: string };

export interface Prover {
  /** The most entries in one proof. */
  readonly slots: number;
  readonly verifyingKey: Uint8Array;
  /** Takes about 40 ms of CPU for each slot, used or not. Never rejects. */
  prove(statement: CycleStatement, entries: readonly JournalEntry[], signal?: AbortSignal): Promise<ProofOutcome>;
}

const unsatisfiedExitCode = 3;

/** Returns the prover's input. Numbers are strings, because Go would read them as floats. */
export const encodeWitness = ({ root, positions }: CycleStatement, payments: readonly JournalEntry[]): string =>
  JSON.stringify({ root, positions, payments }, (_, value) => (typeof value === "object" ? value : `${value}`));

/** Rejects if the folder has no keys. */
export async function openProver({ program, keys }: ProverPaths): Promise<Prover> {
  return {
    slots: Number(await readFile(join(keys, "slots"), "utf8")),
    verifyingKey: await readFile(join(keys, "verifying.key")),
    prove: (statement, entries, signal) =>
      new Promise((resolve) => {
        const child = execFile(program, ["prove", keys], { encoding: "buffer", signal }, (error, proof, stderr) => {
          if (!error) return resolve({ kind: "proven", proof });
          const reason = stderr.toString().split("\n")[0] || `${program}: ${error.signal ?? error.code}`;
          resolve({ kind: error.code === unsatisfiedExitCode ? "unsatisfied" : "failed", reason });
        });
        // A prover that ends early is reported by its exit code.
        child.stdin?.on("error", () => {}).end(encodeWitness(statement, entries));
      }),
  };
}

/** The measured ledgers: this project's, or a peer that does the same work. */
import type { LoadTarget } from "./load/generator-ipc-messages.ts";
import type { Context } from "./options.ts";

export type LedgerFigure = "singles" | "files" | "alone";

/** A running ledger. Disposing it ends its processes. */
export interface Chain extends AsyncDisposable {
  /** Addresses and keys for the load generator. */
  readonly target: LoadTarget;
  /** Verifies the settlement proof of this bundle entry offline. Rejects with the reason if it is invalid. */
  readonly verifyEntry?: (entry: Uint8Array) => Promise<void>;
}

export interface System {
  readonly name: string;
  /** A sentence with the system's name, version and relevant settings. */
  readonly description: string;
  /** The figures that can measure this system. */
  readonly figures: readonly LedgerFigure[];
  /** Whether it is compiled ahead of time, and so needs no long warm-up. */
  readonly isCompiled?: boolean;
  /** The number of single payments in flight that gave its best rate. */
  readonly singlesWindow: number;
  readonly start: (context: Context) => Promise<Chain>;
}

/** What scenarios need of a Fabric channel. `test-network.ts` simulates one, and `real-network.ts` runs Fabric itself. */
import type { FabricConfig } from "../../../../exporter/fabric/config.ts";

export const channel = "books";
/** Both must endorse each transaction. The first runs the exporter, and has two peers. */
export const organizations = ["BankMSP", "AuditMSP"] as const;

/** `bank` and `bankEd25519` belong to the first organization, and `auditor` to the second. */
export type User = "bank" | "bankEd25519" | "auditor";

export interface NetworkOptions {
  readonly folder: string;
  /** The first of the network's ports. */
  readonly port: number;
  /** How long the orderer collects transactions for a block. */
  readonly batchTimeoutMs: number;
}

/** Where an organization's peers expect the server of a chaincode. */
export interface ServerSlot {
  readonly packageId: string;
  readonly address: string;
  /** A folder with the server's `tls.crt`, `tls.key` and `ca.crt`. */
  readonly tls: string;
  /** Tells the peers that the server has started. */
  connect(): Promise<void>;
}

export interface Network {
  /** Returns how a user reaches the bank's peers. */
  accessOf(user: User): Pick<FabricConfig, "peers" | "channel" | "mspId" | "secretFolder">;
  /** Commits a chaincode's definition, and returns a slot for each organization. */
  define(chaincode: string): Promise<ServerSlot[]>;
  /** The auditor's peer gets each block so much later, also those under way. `Infinity` holds them back. */
  delayAuditor(ms: number): void;
  /** Resolves once the orderer has accepted the next transaction and crashed before cutting its block. It restarts. */
  loseNextTransaction(): Promise<void>;
  /** Kills the bank's first peer, and returns a function that starts it again. */
  killFirstPeer(): Promise<() => Promise<void>>;
  /** Returns the content of the block files, which Fabric never prunes. They hold invalid transactions too. */
  blocks(): Buffer;
  close(): Promise<void>;
}

/** Runs tasks in the order of their arrival, each after a delay that may change while it waits. */
export function createDelayLine() {
  const waiting: { readonly since: number; readonly run: () => void }[] = [];
  let delayMs = 0;
  let timer: NodeJS.Timeout | undefined;
  function runDue(): void {
    clearTimeout(timer);
    const leftMs = () => (waiting[0]?.since ?? Infinity) + delayMs - performance.now();
    while (leftMs() <= 0) waiting.shift()!.run();
    if (leftMs() < Infinity) timer = setTimeout(runDue, Math.max(1, leftMs())).unref();
  }
  return {
    add(run: () => void): void {
      waiting.push({ since: performance.now(), run });
      runDue();
    },
    setDelay(ms: number): void {
      delayMs = ms;
      runDue();
    },
  };
}

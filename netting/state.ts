/** What the agent's service and its loops share. */
import { EventEmitter } from "node:events";
import { setImmediate } from "node:timers/promises";
import type { Logger } from "pino";
import { createCooperativeScheduler } from "../lib/async/cooperative-scheduler.ts";
import type { Signer } from "../lib/keys/signer.ts";
import { type Cycle, takesPart } from "../protocol/netting/group.ts";
import { expiryMarginMs, signedPrefix } from "./admission.ts";
import type { Chain, GroupView } from "./chain.ts";
import type { AgentConfig } from "./config.ts";
import { createExclusions } from "./exclusions.ts";
import { openJournals } from "./journals.ts";
import type { Prover } from "./prover-process.ts";
import type { HeldSegment, Store } from "./store.ts";

export interface AgentParts {
  readonly config: AgentConfig;
  readonly chain: Chain;
  readonly store: Store;
  readonly signer: Signer;
  readonly prover: Prover | undefined;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

export interface Proposal {
  readonly view: GroupView;
  readonly cycle: Cycle;
  readonly segments: readonly HeldSegment[];
  readonly isProven: boolean;
  /** Its cut-off, by `performance.now()`. */
  readonly began: number;
  /** By member, in base64. */
  readonly signatures: Map<number, { readonly expiresAt: number; readonly signature: string }>;
}

/** Returns the members that pay or receive in the proposal, and have not signed it. */
export const missingSigners = ({ view, cycle, signatures }: Proposal): number[] =>
  view.group.members.flatMap((member, index) => {
    const hasSigned = (signatures.get(index)?.expiresAt ?? 0) >= Date.now() + expiryMarginMs;
    return takesPart(member, cycle.positions[index]!) && !hasSigned ? index : [];
  });

/** A member that is up calls at least this often, ms. */
export const syncWaitMs = 2_000;
const recheckMs = 250;

export type AgentState = ReturnType<typeof createState>;

export function createState(parts: AgentParts) {
  const changes = new EventEmitter().setMaxListeners(0);
  const journals = openJournals(parts.store);
  const startedAt = performance.now();
  const lastCalls = new Map<number, number>();
  const clock = { now: () => ({ monotonic: performance.now() }), yield: () => setImmediate() };
  const coSignMs = 1_000 * parts.config.coSignSeconds;
  const isSilent = (member: number) => performance.now() - (lastCalls.get(member) ?? startedAt) > syncWaitMs + coSignMs;
  return {
    ...parts,
    journals,
    view: undefined as GroupView | undefined,
    proposal: undefined as Proposal | undefined,
    isFollowing: false,
    isCutOffRequested: false,
    /** By member: the newest cycle that it has stored. */
    storedCycles: new Map<number, number>(),
    schedule: createCooperativeScheduler(clock),
    accepted: (view: GroupView, member: number) => signedPrefix(view, journals.of(member), Date.now()),
    noteCall: (member: number) => lastCalls.set(member, performance.now()),
    isSilent,
    exclusions: createExclusions(isSilent, coSignMs),
    /** By member: the generation in which the ledger has refused its net. */
    refusedNets: new Map<number, number>(),
    /** Returns the prover if its keys are the group's. */
    proverFor: ({ group }: GroupView) =>
      parts.prover && Buffer.from(parts.prover.verifyingKey).toString("base64") === group.verifyingKey
        ? parts.prover
        : undefined,
    async sign(digest: Uint8Array): Promise<Uint8Array> {
      const signed = await parts.signer.sign(digest);
      if (signed.kind === "failed") throw new Error(`the agent's key cannot sign: ${signed.reason}`);
      return signed.signature;
    },
    notify: () => changes.emit("change"),
    /** Resolves when the predicate holds, after the timeout, or when the agent stops. */
    async until(holds: () => boolean, timeoutMs: number): Promise<void> {
      const deadline = performance.now() + timeoutMs;
      while (!holds() && !parts.signal.aborted && performance.now() < deadline) {
        const { promise, resolve } = Promise.withResolvers<void>();
        const timer = setTimeout(resolve, Math.max(0, Math.min(recheckMs, deadline - performance.now())));
        changes.on("change", resolve);
        await promise;
        changes.off("change", resolve);
        clearTimeout(timer);
      }
    },
  };
}

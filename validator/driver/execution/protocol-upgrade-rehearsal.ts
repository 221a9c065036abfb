/**
 * Tries the next protocol version on real blocks, in a fork of the ledger that nothing depends on. A fork starts from
 * the executed state at heights that all processes share, and lives for `rehearsedBlocks` blocks. Forks of the same
 * blocks end in the same root wherever the rules are computed identically. Real execution goes first and is not
 * affected.
 */
import { runToCompletion } from "../../../lib/async/cooperative-scheduler.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { decodeSnapshot } from "../../../protocol/ledger/snapshot-codec.ts";
import type { Ledger } from "../../../protocol/ledger/types.ts";
import type { Store } from "../../storage/types.ts";
import { createIdsOverlay } from "../chain/ids-overlay.ts";
import { type Chain, openFork } from "../chain/open-ledger.ts";
import type { Membership } from "../chain/seat-mapping.ts";
import type { Limits } from "../limits.ts";
import type { RehearsalResult } from "../service-interfaces.ts";

export interface Rehearsal {
  /** Results of the newest finished forks, ascending. */
  readonly ended: readonly RehearsalResult[];
  /** Returns an executing ledger that runs the real one first and then the fork. */
  wrapLedger(ledger: SettlementLedger): ExecutingLedger;
}

export type ExecutingLedger = Pick<Ledger, "begin" | "apply" | "end">;

const maxResults = 8;

export interface RehearsalOptions {
  readonly chain: Chain;
  readonly store: Pick<Store, "ids">;
  /** Protocol version to try until it is in force; absent if none. */
  readonly rehearseProtocol?: number | undefined;
  readonly membership: () => Membership;
  readonly limits: Pick<Limits, "rehearsedBlocks">;
}

export function createRehearsal(options: RehearsalOptions): Rehearsal {
  const { chain, store, rehearseProtocol: version = 0, membership } = options;
  const { rehearsedBlocks: blocks } = options.limits;
  if (version === 0) return { ended: [], wrapLedger: (ledger) => ledger };
  let fork: SettlementLedger | undefined;
  let ended: readonly RehearsalResult[] = [];

  function recordResult(height: number, root: Digest | undefined, failure: string): void {
    ended = [...ended.slice(1 - maxResults), { version, height, root, failure }];
  }

  /** Runs work on the fork. An exception is recorded as the fork's result and goes no further. */
  function runOnFork(height: number, work: (ledger: SettlementLedger) => void): void {
    if (!fork) return;
    try {
      work(fork);
    } catch (error) {
      fork = undefined;
      recordResult(height, undefined, error instanceof Error ? error.message : String(error));
    }
  }

  function startFork(ledger: SettlementLedger): void {
    const { height } = ledger.executed;
    const { governance } = ledger.state;
    fork = undefined;
    // Only learners try new rules, because voting members have no time to spare.
    if (membership().self !== undefined || governance.protocol.version >= version) return;
    const content = decodeSnapshot(ledger.snapshot());
    if (content.kind === "refused") throw new Error(content.error.reason);
    const state = { ...content.value.state, governance: { ...governance, protocol: { version } } };
    fork = openFork({ ...chain, ids: createIdsOverlay(store.ids, height) }, { ...content.value, state });
  }

  return {
    get ended() {
      return ended;
    },
    wrapLedger: (ledger) => ({
      begin(block) {
        ledger.begin(block);
        const { height } = block.header;
        // The ledger went on from another state, or the fork belongs to an earlier one.
        if (fork && fork.executed.height + 1 !== height) fork = undefined;
        runOnFork(height, (each) => each.begin(block));
      },
      *apply(batch, authentic) {
        yield* ledger.apply(batch, authentic);
        runOnFork(ledger.executed.height + 1, (each) => runToCompletion(each.apply(batch, authentic)));
      },
      end() {
        const result = ledger.end();
        runOnFork(result.height, (each) => {
          const { root } = each.end();
          if (result.height % blocks === 0) recordResult(result.height, root, "");
        });
        if (result.height % blocks === 0) startFork(ledger);
        return result;
      },
    }),
  };
}

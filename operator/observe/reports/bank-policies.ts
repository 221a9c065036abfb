/**
 * Follows the banks' controls and announced changes. No certificate proves a validator's answer. That is enough to hold
 * back a rollout and to tell people, because gateways check their settings against the chain themselves.
 */

import { hasCallers } from "../../../protocol/ledger/state/institutions/access.ts";
import { decodePolicy, type Policy } from "../../../protocol/ledger/state/institutions/policy.ts";
import type { GetDirectoryResponse } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { Clock } from "../../kube/clock.ts";
import { askMajority } from "./institution-keys.ts";
import type { ClaimedStatus } from "./parse-unverified-status.ts";

/** By BIC. A bank's entry is undefined if this release cannot read its policy. */
export type BankPolicies = ReadonlyMap<
  string,
  (Pick<Policy, "controls" | "announced"> & { readonly lacksAccess?: boolean }) | undefined
>;

export interface PolicySource {
  readonly status: Pick<ClaimedStatus, "height" | "governanceHeight">;
  /** Resolves with the text of `policiesIn`. */
  readonly policies: () => Promise<string>;
}

/** Least time between two readings, ms. */
const minIntervalMs = 2_000;
/** A shard gets changes in packets from its hub, which no status shows. So any new block counts after this time, ms. */
const maxIntervalMs = 30_000;

/** Returns one text for all of a directory's controls and shards, so that validators have to agree on all of them. */
export function policiesIn({ institutions, shards }: GetDirectoryResponse): string {
  const entries = institutions.map(({ bic, policy: text }) => {
    const policy = decodePolicy(text);
    return policy
      ? [
          bic,
          {
            controls: policy.controls,
            announced: policy.announced,
            ...(!hasCallers(policy.access) && { lacksAccess: true }),
          },
        ]
      : [bic];
  });
  return JSON.stringify([entries, shards]);
}

/** `sources`: the validators that answer. `poll` is cheap, and reads only when their statuses give a reason. */
export function createPolicyWatch(clock: Clock, sources: () => readonly PolicySource[], onChange: () => void) {
  let known:
    | {
        readonly text: string;
        readonly policies: BankPolicies;
        readonly shards: readonly string[];
        readonly firstDue: number;
      }
    | undefined;
  let read = { at: Number.NEGATIVE_INFINITY, governed: "", heights: "" };
  let isBusy = false;
  let isClosed = false;
  let cancel: (() => void) | undefined;
  let turn = 0;

  async function poll(): Promise<void> {
    if (isBusy || isClosed) return;
    const all = sources();
    const now = {
      at: clock.monotonic(),
      governed: all.map(({ status }) => status.governanceHeight ?? 0).join(),
      heights: all.map(({ status }) => status.height).join(),
    };
    const isStale = now.at - read.at >= maxIntervalMs || (known?.firstDue ?? 0) <= clock.wall();
    if (all.length === 0 || (now.governed === read.governed && !(isStale && now.heights !== read.heights))) return;
    isBusy = true;
    const first = turn % all.length;
    const asked = [...all.slice(first), ...all.slice(0, first)];
    const answers = await askMajority(asked.map((each) => async () => new Map([["all", await each.policies()]])));
    const text = answers.get("all");
    if (isClosed) return;
    // Without a majority, the next reading begins with another validator.
    if (text === undefined) turn += 1;
    else read = now;
    if (text !== undefined && text !== known?.text) {
      const [entries, shards] = JSON.parse(text);
      const policies: BankPolicies = new Map(entries);
      const due = policies.values().flatMap((policy) => policy?.announced.map(({ dueAt }) => dueAt) ?? []);
      known = { text, policies, shards, firstDue: due.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY) };
      onChange();
    }
    cancel = clock.after(minIntervalMs, () => {
      isBusy = false;
      void poll();
    });
  }

  return {
    poll,
    /** The last ones on which validators agreed; undefined before that. */
    policies: (): BankPolicies | undefined => known?.policies,
    /** The shards to which the chain has an open link, as of the same reading. */
    shards: () => known?.shards,
    close(): void {
      isClosed = true;
      cancel?.();
    },
  };
}

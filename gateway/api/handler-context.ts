/** The parts of a gateway that its handlers use. */

import type { Logger } from "pino";
import type { Validator } from "../../client/validator-pool.ts";
import type { Chains } from "../chain/chains.ts";
import { type Directory, recipientOf } from "../chain/participant-directory.ts";
import type { ReadFeed } from "../delivery/feed.ts";
import type { FeedSources } from "../delivery/feed-page.ts";
import type { Webhooks } from "../delivery/webhooks/service.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import {
  type ClientInstitution,
  linkedScopesOf,
  type NettingAccess,
  otherHomesOf,
  type SubmissionOptions,
} from "../submission/attempt.ts";
import type { Decider } from "../submission/decisions.ts";
import type { Pipeline } from "../submission/pipeline.ts";
import type { Quotas } from "./quotas.ts";

/** What the HTTP and gRPC servers share. */
export interface ApiContext {
  readonly gateway: GatewayContext;
  readonly quotas: Quotas;
  readonly log: Logger;
  /** Interval between checks of the certificates' files, ms. */
  readonly renewMs: number | undefined;
}

/**
 * The gateway on one chain. The servers, and so `Exchange.gateway`, have the hub's; `chains` leads to the others. All
 * share `config`, `institutions`, `metrics` and `webhooks`.
 */
export interface GatewayContext extends FeedSources {
  /** `hub`, also for a swarm without links, or a shard's name. */
  readonly name: string;
  readonly chains: Chains<GatewayContext>;
  /** By BIC. */
  readonly institutions: ReadonlyMap<string, ClientInstitution>;
  readonly netting: NettingAccess;
  /** Aborted when the gateway stops following this chain. */
  readonly signal: AbortSignal;
  readonly submission: SubmissionOptions;
  readonly config: GatewayConfig;
  readonly files: Pipeline;
  readonly decider: Decider;
  readonly readFeed: ReadFeed;
  readonly webhooks: Webhooks;
  /** Resolves with the proof, in JSON, of a bank's netted payment; null if none is kept. */
  readonly proveNetted: (bic: string, uetr: string, fromEpoch: number) => Promise<string | null>;
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  /** Returns the block time up to which the directory, which is polled, is complete; ms since the Unix epoch. */
  readonly directoryTime: () => number;
  /** Returns why this chain cannot be used now; undefined when it can. */
  readonly notReady: () => string | undefined;
  /** BICs of institutions whose key cannot be used now: they get feeds and answers, but cannot send files. */
  readonly withoutKey: () => readonly string[];
}

export function searchScopeFor(
  gateway: GatewayContext,
  { index, institution }: { readonly index: number; readonly institution: ClientInstitution },
) {
  const { store, recent, netting } = gateway;
  const scope = gateway.scopeOf(index);
  const to = recipientOf(institution, scope.directory);
  const otherHomes = otherHomesOf(gateway.submission, index);
  const sender = { options: gateway.submission, client: institution, directory: scope.directory, institution: index };
  const linked = linkedScopesOf(sender);
  return { ...scope, linked, store, recent, books: netting.booksOf(index), otherHomes, to, terms: institution };
}

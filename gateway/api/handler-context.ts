/** The parts of a gateway that its handlers use. */

import type { Logger } from "pino";
import type { Validator } from "../../client/validator-pool.ts";
import type { SecurityLog } from "../../lib/security-log/security-log.ts";
import { type Chains, isUnavailable } from "../chain/chains.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { ReadFeed } from "../delivery/feed.ts";
import type { FeedSources } from "../delivery/feed-page.ts";
import type { Webhooks } from "../delivery/webhooks/service.ts";
import { BankHistory } from "../history/history.ts";
import type { View } from "../history/views.ts";
import type { MessageReader } from "../outcomes/message-reader.ts";
import type { RevocationLists } from "../revocation/lists.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import type { ClientInstitution, NettingAccess } from "../submission/attempt.ts";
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
 * share `config`, `institutions`, `metrics`, `security`, `revocationLists` and `webhooks`.
 */
export interface GatewayContext extends FeedSources {
  /** `hub`, also for a swarm without links, or a shard's name. */
  readonly name: string;
  readonly chains: Chains<GatewayContext>;
  /** By BIC. */
  readonly institutions: ReadonlyMap<string, ClientInstitution>;
  /** Returns the name of the gateways that serve a bank instead of this one; undefined if none is known to. */
  readonly servedBy: (bic: string) => string | undefined;
  readonly netting: NettingAccess;
  /** Aborted when the gateway stops following this chain. */
  readonly signal: AbortSignal;
  readonly messages: MessageReader;
  readonly now: () => number;
  /** Asks for the directory again soon. */
  readonly refreshDirectory: () => void;
  readonly config: GatewayConfig;
  readonly security: SecurityLog;
  readonly revocationLists: RevocationLists;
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
  /** Returns for how long validators have not confirmed the directory although they were asked, ms. */
  readonly unansweredMs: () => number;
  /** Returns why this chain cannot be used now; undefined when it can. */
  readonly notReady: () => string | undefined;
  /** Returns why this gateway's feeds and answers on this chain may be late; undefined near the chain's head. */
  readonly lagging: () => string | undefined;
  /** Returns why the netting writer cannot use its journals; undefined if it can, or this gateway is no writer. */
  readonly writerNotReady: () => string | undefined;
  /** BICs of institutions whose key cannot be used now: they get feeds and answers, but cannot send files. */
  readonly withoutKey: () => readonly string[];
  /** Names each key that this process has never reached, with the cause. */
  readonly unreachedKeys: () => readonly string[];
}

/** Returns whether a revocation could have been missed on this chain. */
export const isCutOff = (chain: GatewayContext): boolean => chain.unansweredMs() > 1_000;

type Bank = { readonly index: number; readonly institution: ClientInstitution };

export const historyOf = ({
  gateway,
  caller,
}: {
  readonly gateway: GatewayContext;
  readonly caller: Bank;
}): BankHistory => new BankHistory(gateway, { institution: caller.index, bank: caller.institution });

export const searchScopeFor = (gateway: GatewayContext, caller: Bank): View => historyOf({ gateway, caller }).view;

/** Each chain has residency zones of its own, and its own time for a change of a bank's second reference. */
export function directoryAtHome({ chains, directory }: GatewayContext, bic: string): Directory | undefined {
  const index = directory()?.institution(bic);
  const home = index === undefined ? undefined : chains.homeOf(index);
  return home && !isUnavailable(home) ? home.directory() : directory();
}

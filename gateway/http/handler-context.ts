/** The parts of a gateway that its HTTP handlers use. */
import type { Directory } from "../chain/participant-directory.ts";
import type { Validator } from "../chain/validator-client.ts";
import type { InstitutionFeeds } from "../delivery/institution-feeds.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { ChainFolders } from "../store/chain-folders.ts";
import type { Store } from "../store/idempotency-store.ts";
import type { ClientInstitution } from "../submission/pre-signing-checks.ts";
import type { FileSubmitter } from "../submission/submit.ts";

export interface Institution extends ClientInstitution, InstitutionFeeds {
  readonly webhook: string | undefined;
  /** True if this gateway did not serve it before. */
  readonly isNew: boolean;
}

export interface GatewayContext {
  readonly config: GatewayConfig;
  readonly metrics: Metrics;
  readonly files: FileSubmitter;
  readonly store: Store;
  readonly validators: readonly Validator[];
  readonly institutions: ReadonlyMap<string, Institution>;
  readonly directory: () => Directory | undefined;
  /** Returns why the gateway cannot serve now; undefined when it can. */
  readonly notReady: () => string | undefined;
  /** BICs of institutions whose key cannot be used now: they get feeds and answers, but cannot send files. */
  readonly withoutKey: () => readonly string[];
  readonly records: ChainFolders;
}

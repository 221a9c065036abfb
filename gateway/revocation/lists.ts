/**
 * Follows the revocation lists of the served banks' authorities (docs/operations/revocation-lists.md). Only the chain
 * names their addresses, so neither a caller nor a setting can choose one or turn the check off.
 */
import type { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { serialOf } from "../../lib/net/revocation-list.ts";
import { type ClientCertificate, type Grant, parseAuthority } from "../../protocol/bank-certificates.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { isAllowed } from "./download.ts";
import { FollowedList } from "./followed-list.ts";
import { distributionPointsOf } from "./verify.ts";

interface Options {
  readonly config: Pick<GatewayConfig, "institutions" | "bankEndpoints" | "revocationListRefreshMs">;
  readonly directory: () => Directory | undefined;
  readonly metrics: Metrics;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

interface Entry {
  readonly labels: { readonly bic: string; readonly authority: string };
  readonly followed: FollowedList;
}

/** A bank, and the authority through which it vouches for a certificate. */
type Voucher = Pick<Grant, "institution" | "authority">;

const CAUSES = ["missing", "distribution-point"] as const;

/** Why no list says whether a certificate is revoked. */
export interface Uncovered {
  readonly reason: string;
  /** Those of `gateway_revocation_list_refusals_total`. */
  readonly labels: Entry["labels"] & { readonly cause: (typeof CAUSES)[number] };
}

const TICK_MS = 250;

/** A certificate is parsed once for its connection, and not for each request. */
const points = new WeakMap<ClientCertificate, readonly string[]>();

function pointsIn(certificate: ClientCertificate): readonly string[] {
  if (!points.has(certificate)) points.set(certificate, distributionPointsOf(certificate.x509));
  return points.get(certificate)!;
}

export class RevocationLists {
  readonly #options: Options;
  /** The installation's `editorPolicy.bankEndpoints`. A change applies with the next fetch. */
  endpoints: readonly string[];
  #directory: Directory | undefined;
  /** By the bank's index and the authority's name. */
  #entries = new Map<string, Entry>();
  /** The lists that the chain named when this gateway started, and still names. Only these delay its readiness. */
  #first: readonly Entry[] | undefined;
  /** Number of the served banks' authorities, with a list or without, and of their self-signed principals. */
  #waysIn = 0;

  constructor(options: Options) {
    this.#options = options;
    this.endpoints = options.config.bankEndpoints;
  }

  /** Returns whether the list of the grant's authority has the certificate. A list of any age suffices for that. */
  revokes(grant: Voucher, certificate: ClientCertificate): boolean {
    if (!grant.authority?.revocationLists?.length) return false;
    return this.#followedFor(grant)?.list?.serials.has(serialOf(certificate.x509)) ?? false;
  }

  /**
   * Returns why the certificate could be revoked although no list has it; undefined if it cannot. `now`: ms. `grants`:
   * all of the bank `bic`. It may have one authority under two names, and then the list of either counts for both.
   */
  whyUnknown(
    bic: string,
    grants: readonly Voucher[],
    certificate: ClientCertificate,
    now: number,
  ): Uncovered | undefined {
    const listed = grants.filter(({ authority }) => authority?.revocationLists?.length);
    const gaps = listed.map((grant) => this.#whyNotCovered(bic, grant, certificate, now));
    return gaps.includes(undefined) ? undefined : gaps[0];
  }

  #whyNotCovered(bic: string, grant: Voucher, certificate: ClientCertificate, now: number): Uncovered | undefined {
    const authority = grant.authority!.name;
    const followed = this.#followedFor(grant);
    if (!followed || now > followed.end)
      return {
        reason: `this gateway has no usable revocation list of the authority ${authority}: check that the list is published and current, or ask those who run the gateway`,
        labels: { bic, authority, cause: "missing" },
      };
    const scope = followed.list?.scope;
    if (scope === undefined || pointsIn(certificate).some((point) => scope.includes(point))) return undefined;
    return {
      reason: `the revocation list of the authority ${authority} is for another distribution point than this certificate's`,
      labels: { bic, authority, cause: "distribution-point" },
    };
  }

  /**
   * Returns why this gateway must not replace a running one yet; undefined if it may. A list that fails, or is named
   * later, keeps no other bank waiting. But if none has arrived, the cause may be this pod's network, and only the
   * running gateways still have the lists.
   */
  whyNotReady(): string | undefined {
    const missing = this.#neverFetched();
    if (missing.some(({ followed }) => followed.isUntried)) return "revocation lists are being fetched";
    const admitsNobody = missing.length > 0 && missing.length === this.#waysIn;
    return admitsNobody ? "no revocation list could be fetched, so no bank could be admitted" : undefined;
  }

  /** Names each list that this gateway has asked for in vain since it started, with the cause. */
  unreached(): readonly string[] {
    return this.#neverFetched()
      .filter(({ followed }) => !followed.isUntried)
      .map(({ labels, followed }) => `the list of ${labels.bic}'s authority ${labels.authority}: ${followed.faults}`);
  }

  #neverFetched(): readonly Entry[] {
    this.#current();
    return this.#first?.filter(({ followed }) => followed.list === undefined) ?? [];
  }

  /** Resolves when the signal aborts. Rejects only for a bug. */
  async run(): Promise<void> {
    const { config, signal } = this.#options;
    const bugs: unknown[] = [];
    for (; !signal.aborted; await sleep(Math.min(TICK_MS, config.revocationListRefreshMs), signal)) {
      if (bugs.length > 0) throw bugs[0];
      // No round is awaited, so that no bank's server delays another's list.
      for (const { followed } of this.#current().values()) followed.refreshIfDue().catch((bug) => bugs.push(bug));
      this.#measure();
    }
  }

  #measure(): void {
    const { gateway_revocation_list_current: current, gateway_revocation_list_end_timestamp_seconds: end } =
      this.#options.metrics;
    for (const { labels, followed } of this.#entries.values()) {
      current.set(labels, followed.isCurrent(Date.now()) ? 1 : 0);
      end.set(labels, followed.end / 1_000);
    }
  }

  #followedFor({ institution, authority }: Voucher): FollowedList | undefined {
    return this.#current().get(`${institution} ${authority?.name}`)?.followed;
  }

  /** Returns the entries for the newest directory. */
  #current(): ReadonlyMap<string, Entry> {
    const { config, directory, metrics } = this.#options;
    const newest = directory();
    if (newest === undefined || newest === this.#directory) return this.#entries;
    const before = this.#entries;
    this.#directory = newest;
    this.#entries = new Map();
    this.#waysIn = 0;
    for (const { bic } of config.institutions) {
      const bank = newest.institutions.get(newest.institution(bic) ?? -1);
      const { authorities = [], principals = [] } = bank?.policy?.access ?? {};
      this.#waysIn += authorities.length + principals.filter(({ keys }) => keys?.length).length;
      for (const authority of authorities) {
        const { name, revocationLists = [] } = authority;
        const parsed = revocationLists.length > 0 && parseAuthority(authority);
        if (!parsed) continue;
        const key = `${bank?.index} ${name}`;
        const known = before.get(key);
        const labels = { bic, authority: name };
        const entry = known?.followed.renew(parsed) ? known : { labels, followed: this.#follow(labels, parsed) };
        entry.followed.useAddresses(revocationLists);
        this.#entries.set(key, entry);
      }
    }
    const kept = new Set(this.#entries.values());
    this.#first = this.#first?.filter((entry) => kept.has(entry)) ?? [...kept];
    for (const [key, { labels }] of before) {
      if (this.#entries.has(key)) continue;
      metrics.gateway_revocation_list_current.remove(labels);
      metrics.gateway_revocation_list_end_timestamp_seconds.remove(labels);
      for (const cause of CAUSES) metrics.gateway_revocation_list_refusals_total.remove({ ...labels, cause });
    }
    return this.#entries;
  }

  #follow(labels: Entry["labels"], authority: X509Certificate): FollowedList {
    const { config, log, metrics, signal } = this.#options;
    // Prometheus sees no increase in a series that begins with its first refusal.
    for (const cause of CAUSES) metrics.gateway_revocation_list_refusals_total.inc({ ...labels, cause }, 0);
    const source = {
      bic: labels.bic,
      isAllowed: (url: string) => isAllowed(this.endpoints, labels.bic, url),
      refreshMs: config.revocationListRefreshMs,
      log: log.child(labels),
      signal,
    };
    return new FollowedList(source, authority);
  }
}

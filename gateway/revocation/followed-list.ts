/** The newest revocation list that this gateway has seen of one authority of one bank. */
import { hash, type X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { runAsInstitution, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { download } from "./download.ts";
import { endOf, isOlder, type VerifiedList, verifyList } from "./verify.ts";

export interface ListSource {
  readonly bic: string;
  readonly isAllowed: (url: string) => boolean;
  readonly refreshMs: number;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Callers are refused while there is no list, so it is asked for sooner. */
const RETRY_MS = 5_000;

function isSameAuthority(one: X509Certificate, other: X509Certificate): boolean {
  try {
    return one.raw.equals(other.raw) || (one.subject === other.subject && one.publicKey.equals(other.publicKey));
  } catch {
    // A bank can register a certificate whose key cannot be read.
    return false;
  }
}

export class FollowedList {
  readonly #source: ListSource;
  #authority: X509Certificate;
  #urls: readonly string[] = [];
  #held: { readonly list: VerifiedList; readonly digest: string } | undefined;
  /** By `performance.now()`. */
  #dueAt = 0;
  #isFetching = false;
  /** Whether an address has served the held list in the last round; undefined before the first has ended. */
  #isConfirmed: boolean | undefined;
  #faults = "";

  constructor(source: ListSource, authority: X509Certificate) {
    this.#source = source;
    this.#authority = authority;
  }

  /** Takes a certificate with the same name and key as before, for which the held list stays. Returns whether it did. */
  renew(authority: X509Certificate): boolean {
    const isSame = isSameAuthority(this.#authority, authority);
    if (isSame) this.#authority = authority;
    return isSame;
  }

  /** Each address serves the same list. The held one stays, so a move neither leaves a gap nor brings an older one. */
  useAddresses(urls: readonly string[]): void {
    if (String(urls) !== String(this.#urls)) this.#dueAt = 0;
    this.#urls = urls;
  }

  /** The newest list, however old it is. */
  get list(): VerifiedList | undefined {
    return this.#held?.list;
  }

  /** Until when the list counts, ms since the Unix epoch; 0 without one. */
  get end(): number {
    return this.list ? endOf(this.list) : 0;
  }

  /** What went wrong at each address in the last round; "" if nothing did. */
  get faults(): string {
    return this.#faults;
  }

  get isUntried(): boolean {
    return this.#held === undefined && this.#isConfirmed === undefined;
  }

  isCurrent(now: number): boolean {
    return this.#isConfirmed !== false && now <= (this.list?.nextUpdate ?? 0);
  }

  /** Asks every address, unless a round is under way or not due. Rejects only for a bug. */
  async refreshIfDue(): Promise<void> {
    if (this.#isFetching || performance.now() < this.#dueAt) return;
    const { refreshMs, log, signal } = this.#source;
    const urls = this.#urls;
    this.#isFetching = true;
    const results = await Promise.all(urls.map((url) => this.#fetch(url)));
    this.#isFetching = false;
    if (signal.aborted) return;
    this.#isConfirmed = results.includes(undefined);
    const waitMs = Date.now() <= this.end ? refreshMs : Math.min(refreshMs, RETRY_MS);
    if (String(urls) === String(this.#urls)) this.#dueAt = performance.now() + waitMs;
    const faults = results.flatMap((reason, at) => (reason === undefined ? [] : [`${urls[at]}: ${reason}`]));
    if (this.#isConfirmed && !this.isCurrent(Date.now())) faults.push("the authority has not renewed its list in time");
    if (faults.length > 0 && String(faults) !== this.#faults) log.warn({ faults }, "revocation-list-unusable");
    this.#faults = String(faults);
  }

  /** Takes the list at this address unless it is older. Returns why not; undefined if it is the held one now. */
  async #fetch(url: string): Promise<string | undefined> {
    const { bic, isAllowed, log, signal } = this.#source;
    if (!isAllowed(url)) return `editorPolicy.bankEndpoints does not allow this address for ${bic}`;
    const bytes = await download(url, signal);
    if ("reason" in bytes) return bytes.reason;
    const digest = hash("sha256", bytes);
    if (digest === this.#held?.digest) return undefined;
    const list = await runAsInstitution(bic, () => runCooperatively(verifyList(bytes, this.#authority, Date.now())));
    if (list.kind === "unusable") return list.reason;
    const known = this.list;
    if (known && isOlder(list, known)) return "the list is older than one that this gateway has";
    this.#held = { list, digest };
    if (!known || isOlder(known, list))
      log.info({ issued: new Date(list.thisUpdate), entries: list.serials.size }, "revocation-list-renewed");
    return undefined;
  }
}

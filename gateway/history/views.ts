/** A bank's view of one chain, and the ways from there to its other homes. */

import type { Work } from "../../lib/async/slices.ts";
import type { Followed, HomeChain, Unavailable } from "../chain/chains.ts";
import { type Chains, isUnavailable } from "../chain/chains.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { EntryTerms } from "../delivery/entry-size.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { IdProfile, PaymentIds } from "../iso20022/payment-ids.ts";
import type { IdempotencyScope } from "../outcomes/idempotency.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import type { MessageReader } from "../outcomes/message-reader.ts";
import type { Row } from "../outcomes/status-report-builder.ts";
import type { LinkedScopes, SearchableBooks, SearchScope } from "../search/known-payment.ts";
import type { Reported } from "./answers.ts";

/** One chain that a gateway follows. */
export interface HistoryChain extends Followed {
  readonly chains: Pick<
    Chains<HistoryChain>,
    "all" | "directory" | "names" | "named" | "homeOf" | "allHomesOf" | "formerHomesOf" | "recentHomeOf" | "mayHavePaid"
  >;
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly messages: MessageReader;
  /** Gives the books of a bank whose netted payments the ledger does not know. */
  readonly netting: {
    booksOf(institution: number): Books | undefined;
    /** Undefined unless the file asks to be netted. */
    routeOf(transfer: Pick<CreditTransfer, "group">): object | undefined;
  };
  readonly now: () => number;
}

export interface HistoryOwner {
  readonly institution: number;
  readonly bank: IdProfile & EntryTerms;
}

/** A netting writer's books of one bank. While they cannot answer, lookups resolve with undefined. */
export interface Books extends SearchableBooks {
  findFile(messageId: string): Promise<NettedOutcomes | undefined>;
  /** Finds one payment by its UETR, or else its second reference. */
  findPayment(ids: PaymentIds): Promise<NettedOutcomes | undefined>;
}

/** Some or all payments of a file. A received payment has no file. */
export interface NettedOutcomes {
  readonly file?:
    | {
        readonly total: number;
        readonly content: string;
        readonly lastDate?: number | undefined;
        readonly received: number;
      }
    | undefined;
  readonly payments: readonly {
    readonly state: "refused" | "open" | "settled" | "void" | "received";
    readonly references: ReportedPayment;
  }[];
  rows(): Work<readonly Row[]>;
  /** Builds the report on those rows, once they are up to date. */
  report(rows: readonly Row[]): Work<Reported>;
}

export interface View extends SearchScope {
  readonly books: Books | undefined;
  readonly terms: HistoryOwner["bank"];
}

/** A bank waits for a lookup, and another validator may answer it, ms. */
const QUERY_TIMEOUT_MS = 2_000;

export function viewOf(chain: HistoryChain, owner: HistoryOwner): View {
  const { institution, bank } = owner;
  const scope = chain.scopeOf(institution);
  return {
    ...scope,
    timeoutMs: Math.min(scope.timeoutMs, QUERY_TIMEOUT_MS),
    recent: chain.recent,
    now: chain.now,
    messages: chain.messages,
    books: chain.netting.booksOf(institution),
    to: recipientOf(bank, scope.directory),
    terms: bank,
    otherHomes: otherHomesOf(chain, institution),
    linked: scope.directory.isLinked ? linkedViewsOf(chain, owner) : undefined,
  };
}

export const hasMoved = (chain: HistoryChain, institution: number): boolean =>
  Boolean(chain.directory()?.institutions.get(institution)?.moves);

/** See `Chains.recentHomeOf`. The time is the newest block's, once there is one. */
export const oldHomeOf = ({ chains, recent, now }: HistoryChain, institution: number) =>
  chains.recentHomeOf(institution, recent.time || now());

/** Returns where else a moved bank's payments may have settled; see `IdempotencyScope.otherHomes`. */
function otherHomesOf(chain: HistoryChain, institution: number): IdempotencyScope["otherHomes"] {
  if (!hasMoved(chain, institution)) return undefined;
  const home = chain.chains.homeOf(institution);
  const old = oldHomeOf(chain, institution);
  return [isUnavailable(home) ? home : { chain: home, height: 0 }, ...(old ? [old] : [])].flatMap((one) => {
    if (isUnavailable(one)) return [undefined];
    if (one.chain.name === chain.name) return [];
    const recent = { height: Math.max(one.height, one.chain.recent.height) };
    return [{ ...one.chain.scopeOf(institution), recent, books: undefined }];
  });
}

/** Below `height`, a former home may lack some of a bank's payments, so it has no view yet. */
export const viewFrom = (home: HomeChain<HistoryChain> | Unavailable, owner: HistoryOwner): View | undefined =>
  isUnavailable(home) || home.chain.recent.height < home.height ? undefined : viewOf(home.chain, owner);

function linkedViewsOf({ name, chains }: HistoryChain, owner: HistoryOwner): LinkedScopes {
  const view = (chain: HistoryChain | Unavailable) => (isUnavailable(chain) ? undefined : viewOf(chain, owner));
  return {
    named: (other) => view(chains.named(other)),
    all: () => [chains.all()].flat().map(view),
    mayHavePaid: (bank) => chains.mayHavePaid(name, bank),
    homesOf: (bank) => [view(chains.homeOf(bank)), ...chains.formerHomesOf(bank).map((one) => viewFrom(one, owner))],
  };
}

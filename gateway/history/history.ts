/**
 * Answers "what became of this id or payment?" for one bank. Its callers need not know where the answer lies: at
 * validators, in the archive, in a former home or in netting books. It only reads, and keeps nothing, so every gateway
 * answers alike.
 */

import { referencePauseMs, type SecondReference } from "../../protocol/ledger/state/institutions/second-reference.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import type { Unavailable } from "../chain/chains.ts";
import { isUnavailable, unavailable } from "../chain/chains.ts";
import { idHashOf } from "../chain/id-hash.ts";
import { formerReferencesOf } from "../chain/participant-directory.ts";
import { hasClosed } from "../chain/settlement-date.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import type { LedgerId } from "../iso20022/shown-ids.ts";
import type { Question, Verdict } from "../outcomes/idempotency.ts";
import { askOtherHomes, strongestVerdicts, wasSettled } from "../outcomes/idempotency.ts";
import type { ExecutedMessage, ReportedPayment } from "../outcomes/message-content.ts";
import type { MessageLookup } from "../outcomes/message-reader.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import type { Answer, Reported, Unknown } from "./answers.ts";
import { isUnknown, UNDECIDED } from "./answers.ts";
import type { DocumentIdentity, Earlier } from "./copies.ts";
import { compareNetted, DATES_CLOSED, findEarlierIn, TAKEN } from "./copies.ts";
import { reportOnFile, reportOnNetted } from "./files.ts";
import type { Numbered } from "./hidden-duplicates.ts";
import {
  earlierReferencesOf,
  findOldCopies,
  findUnderOtherReferences,
  idsInDocument,
  mayBeOldCopy,
  wasAnyAttemptSettled,
} from "./hidden-duplicates.ts";
import type { PaymentQuery } from "./payments.ts";
import { PAID_ELSEWHERE } from "./payments.ts";
import { findFirstKnown, findOwnFile, findQuoted } from "./status-request.ts";
import type { HistoryChain, HistoryOwner, NettedOutcomes, View } from "./views.ts";
import { hasMoved, oldHomeOf, viewFrom, viewOf } from "./views.ts";

export class BankHistory {
  private readonly chain: HistoryChain;
  private readonly owner: HistoryOwner;

  /** `chain`: the bank's home. For a status or a search, any chain will do. */
  constructor(chain: HistoryChain, owner: HistoryOwner) {
    this.chain = chain;
    this.owner = owner;
  }

  /** The bank's view of that chain, for `search/`. */
  get view(): View {
    return viewOf(this.chain, this.owner);
  }

  /** Returns the status of a file that the bank sent. */
  fileStatus(messageId: string, reserve: ReserveCapacity): Promise<Answer> {
    return this.askChains(reserve, (query) => findOwnFile(query, messageId), true);
  }

  /** Returns the status of a payment that the bank sent, or else received. `ids`: from `ledgerIdsOf`. */
  paymentStatus(ids: readonly LedgerId[], reserve: ReserveCapacity): Promise<Answer> {
    return this.askChains(reserve, (query) => findFirstKnown(query, ids));
  }

  /** Returns the status of what a pacs.028 quotes. */
  quotedStatus(original: OriginalPayment, reserve: ReserveCapacity): Promise<Answer> {
    return this.askChains(reserve, (query) => findQuoted(query, original));
  }

  /** Reports on a file of the bank's home again, after later blocks. */
  reportAgain(messages: readonly ExecutedMessage[]): Promise<Reported | Unknown | Unavailable> {
    return reportOnFile(this.view, messages);
  }

  /**
   * True if the document's id should be looked up before it is submitted: recent blocks may have it, the bank has
   * moved, or its dates have closed. It asks nobody.
   */
  mayHaveEarlier(document: DocumentIdentity): boolean {
    const { chain, owner } = this;
    const created = parseDateTime(document.transfer.group.creationTime ?? "") ?? 0;
    return (
      chain.recent.mayHave(owner.institution, idHashOf(document.messageId), created) ||
      hasMoved(chain, owner.institution) ||
      this.hasClosed(document)
    );
  }

  /** Returns what has used up a document's id. A bank's new home knows nothing of its earlier files. */
  async findEarlier(document: DocumentIdentity): Promise<Earlier> {
    const { chain, owner } = this;
    const isClosed = this.hasClosed(document);
    const homes = isClosed
      ? chain.chains.formerHomesOf(owner.institution)
      : [oldHomeOf(chain, owner.institution) ?? []].flat();
    for (const home of homes) {
      const view = viewFrom(home, owner);
      const earlier = view ? await findEarlierIn(view, document) : OLD_HOME_SILENT;
      // The rest of a split file that a move has cut off needs a new id.
      if (earlier.kind === "executed") return TAKEN;
      if (earlier.kind !== "free") return earlier.kind === "reported" ? { ...earlier, messages: undefined } : earlier;
    }
    const { view } = this;
    const earlier = await findEarlierIn(view, document);
    // A netted file leaves nothing on the chain, and a bank that has left its group has no books to ask.
    const isLost = earlier.kind === "free" && isClosed && !view.books && chain.netting.routeOf(document.transfer);
    return isLost ? DATES_CLOSED : earlier;
  }

  /** Like `findEarlier`, for the file that the netting writer has under the document's id. */
  compareNetted(document: DocumentIdentity, found: NettedOutcomes): Promise<Earlier> {
    return compareNetted(this.view, document, found);
  }

  /** Reports on payments that the netting writer has just taken. */
  reportOnNetted(found: NettedOutcomes): Promise<Reported | Unknown | Unavailable> {
    return reportOnNetted(this.view, found);
  }

  /** Returns the message that has used up an id at the bank's home, or at the one that it has lately left. */
  async findMessage(idHash: Uint8Array): Promise<MessageLookup> {
    const { chain, owner } = this;
    const old = oldHomeOf(chain, owner.institution);
    for (const view of [...(old ? [viewFrom(old, owner)] : []), this.view]) {
      const found = await view?.messages.find(view, idHash, Number.POSITIVE_INFINITY);
      if (found !== "none") return found;
    }
    return "none";
  }

  /** Returns a verdict on each payment; undefined while one may yet settle. `awaitsPending`: see `IdempotencyScope`. */
  wasSettled(questions: readonly Question[], awaitsPending = false): Promise<readonly Verdict[] | undefined> {
    return wasSettled({ ...this.view, awaitsPending }, questions);
  }

  /** Like `wasSettled`, for payments of a report, under every id that another attempt may have. */
  wereReportedSettled(payments: readonly (Question & ReportedPayment)[]) {
    return wasAnyAttemptSettled({ ...this.view, awaitsPending: true }, payments);
  }

  /** Like `wasSettled`, for the refused payments of a document, under every id that a copy may have had. */
  wereRefusedSettled(transfer: CreditTransfer, refused: readonly (Question & Numbered)[], awaitsPending: boolean) {
    return wasAnyAttemptSettled({ ...this.view, awaitsPending }, refused, idsInDocument(transfer));
  }

  /**
   * Returns the verdicts on these payments from where the ledger cannot look; undefined, without a promise, if it sees
   * all their possible copies. `time`: by when they will have been executed, ms since the Unix epoch.
   */
  findHiddenCopies(transfer: CreditTransfer, payments: readonly Payment[], time: number) {
    const { chain, owner } = this;
    const scope = chain.scopeOf(owner.institution);
    const isOld = mayBeOldCopy(scope, transfer, time);
    const isMoved = hasMoved(chain, owner.institution);
    const former = formerReferencesOf(scope.directory, owner.institution, chain.now());
    if (payments.length === 0 || !(isOld || isMoved || former.length > 0)) return undefined;
    const { view } = this;
    // An attempt under the reference that ended last can be executed until then.
    const ended = former.find(({ until }) => until <= chain.now());
    const deadline = ended && ended.until + referencePauseMs;
    const questions = () => payments.map(({ uetr, reference }) => ({ uetr, reference, since: chain.now() }));
    return strongestVerdicts([
      ...(isOld ? [findOldCopies(view, transfer, payments)] : []),
      ...(isMoved ? [askOtherHomes(view, questions())] : []),
      ...(earlierReferencesOf(view, chain.now()).length > 0
        ? [findUnderOtherReferences({ ...view, awaitsPending: true }, payments, idsInDocument(transfer), deadline)]
        : []),
    ]);
  }

  /** See `earlierReferencesOf`. A home that is unavailable now is left out, and `findHiddenCopies` then has no answer. */
  earlierReferences(time: number): readonly SecondReference[] {
    return earlierReferencesOf(this.view, time);
  }

  private hasClosed({ lastDate }: DocumentIdentity): boolean {
    const { chain } = this;
    return hasClosed(chain.directory()!, lastDate, Math.max(chain.recent.time, chain.now()));
  }

  /**
   * Asks the bank's home, then its former homes and the hub, until one knows. Unless `isHomesOnly`, the other chains follow: a received
   * payment has settled in its sender's home. "Unknown" needs the answers of all.
   */
  private async askChains(reserve: ReserveCapacity, find: Find, isHomesOnly = false): Promise<Answer> {
    const { chain, owner } = this;
    const homes = chain.chains.allHomesOf(owner.institution);
    // A bank asks for funding at the hub, wherever it pays.
    const senders = new Set([...homes, chain.chains.named(hubName)]);
    async function askInTurn(asked: Iterable<HistoryChain | Unavailable>, isSentOnly: boolean): Promise<Answer> {
      let weakest: Answer | undefined;
      for (const each of asked) {
        const answer = isUnavailable(each)
          ? each
          : await askChain({ ...viewOf(each, owner), reserve, isSentOnly, isAway: !senders.has(each) }, find);
        if (!(isUnavailable(each) || answer === PAID_ELSEWHERE || isUnknown(answer))) return answer;
        if (!weakest || DENIES_LESS.indexOf(answer.kind) > DENIES_LESS.indexOf(weakest.kind)) weakest = answer;
      }
      return weakest!;
    }
    if (isHomesOnly) return askInTurn(senders, false);
    // A received payment must not answer for a sent one with the same UETR, in whichever home that is.
    const sent = homes.length > 1 || homes.some(isUnavailable) ? await askInTurn(homes, true) : undefined;
    if (sent && !isUnknown(sent)) return sent;
    return askInTurn(new Set([...homes, ...chain.chains.names().map((name) => chain.chains.named(name))]), false);
  }
}

type Find = (query: PaymentQuery) => Promise<Answer>;

/** When no chain has a report, the answer is the last of these that any chain gave, since that claims the least. */
const DENIES_LESS: readonly Answer["kind"][] = ["absent", "forgotten", "ambiguous", "unavailable"];
const OLD_HOME_SILENT = unavailable("the institution's former shard does not answer: repeat the request, unchanged");

/** An archive that fails must not hide what validators know. Without it, "unknown" is no answer. */
async function askChain(query: PaymentQuery, find: Find): Promise<Answer> {
  const answer = await find(query);
  if (answer !== UNDECIDED || !query.archives?.length) return answer;
  const known = await find({ ...query, archives: [] });
  return known.kind === "reported" ? known : answer;
}

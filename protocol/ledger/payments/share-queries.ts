/** Answers questions about shares and funds outside a block's execution. */
import { entryOffset } from "../../codec/payment-bundle.ts";
import { creditBundle, entryLength, type PaymentMessage } from "../../codec/payment-message.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";
import type { Resource } from "../state/share-limits.ts";
import { partOfVolumeUsed, resourceNames, type Share } from "../state/shares/allocation.ts";
import { lacksCover } from "./cover.ts";
import { keptDateOf } from "./id-lifetime.ts";
import { type Books, validationInputs } from "./message-execution.ts";
import type { ValidationInputs } from "./rules.ts";
import { hasOnlyDecisions, type Records, recordsOf, recordsOfEntry, worstDemand } from "./shares/demand.ts";
import { ShareMeter, type ShareUse } from "./shares/meter.ts";
import { recordWords } from "./transfers.ts";

export interface ShareQueries {
  /** Returns the institution's share and use after the newest executed block; undefined if it does not exist. */
  shareUse(institution: number): ShareUse | undefined;
  /**
   * Returns why the next block would probably answer `share-full` to the message, or to every entry of the bundle; ""
   * if not.
   */
  checkShare(message: PaymentMessage): string;
  /**
   * Returns why a volume with room for so many more ids should not take the message; "" if it may. Only a volume that
   * is too small for the shares turns a message away. No block enforces this, so one entry decides for its bundle.
   */
  checkIdRoom(message: PaymentMessage, freeIds: number): string;
  /** Returns whether the next block would probably answer `not-covered` to the message, or to every entry of the bundle. */
  lacksCover(message: PaymentMessage): boolean;
}

function* entriesOf(rules: ValidationInputs, bundle: PaymentMessage): Generator<Records> {
  const words = recordWords(bundle);
  for (let at = 0; at < words.length; at += entryLength / 4)
    yield recordsOfEntry(words[at + entryOffset.institution / 4]!, words, at, keptDateOf(rules, words, at, at + 1));
}

const recordsByBank = (rules: ValidationInputs, message: PaymentMessage): Iterable<Records> =>
  message.header.kind === creditBundle ? entriesOf(rules, message) : [recordsOf(rules, message)];

/**
 * Returns the ids that a bank may have on a volume that is too small for the shares. This is the dynamic threshold of
 * shared buffers (Choudhury and Hahne, 1998): n banks that flood leave at least one part in n + 1 to the others. The
 * threshold for decisions is higher, so that a bank that has reached it can still decide and cancel.
 */
const dynamicThreshold = (records: Records, freeIds: number): number =>
  hasOnlyDecisions(records) ? 2 * freeIds : freeIds;

/** Tells a message that fits later from one that would be retried forever. */
function describeShortage(rules: ValidationInputs, records: Records, share: Share, resource: Resource): string {
  const name = resourceNames[resource];
  const isStrict = resource === "ids" || (resource !== "keptIds" && !share.borrows[resource]);
  return isStrict && records.count > 1 && worstDemand(rules, records)[resource] > share[resource]
    ? `the message exceeds its bank's whole share of ${name} (${share[resource]}): send smaller files, or have the share raised`
    : `the message does not fit into what is left of its bank's share of ${name}`;
}

function openMeter(books: Books, time: number) {
  const rules = validationInputs(books, time);
  const meter = new ShareMeter(books, rules);
  const ids = meter.shares.map((_, bank) => meter.useOf(bank).used.ids);
  const unusedIds = meter.shares.reduce((sum, share, bank) => sum + Math.max(0, share.ids - ids[bank]!), 0);
  return { state: books.state, rules, meter, ids, unusedIds };
}

/** `now`: the ledger after its newest block, and that block's time, ms. */
export function createShareQueries(ids: RememberedIds, now: () => Books & { readonly time: number }): ShareQueries {
  let opened: ReturnType<typeof openMeter> | undefined;

  function current() {
    const books = now();
    if (opened?.state !== books.state) opened = openMeter(books, books.time);
    return opened;
  }

  return {
    shareUse(institution) {
      const { state, meter } = current();
      return state.institutions[institution] && meter.useOf(institution);
    },
    checkShare(message) {
      const { state, rules, meter } = current();
      let reason = "";
      for (const records of recordsByBank(rules, message)) {
        if (!state.institutions[records.sender]) continue;
        const resource = meter.findShortage(records);
        if (!resource) return "";
        reason ||= describeShortage(rules, records, meter.shares[records.sender]!, resource);
      }
      return reason;
    },
    lacksCover(message) {
      const { rules } = current();
      for (const records of recordsByBank(rules, message)) if (!lacksCover(rules, ids, records)) return false;
      return true;
    },
    checkIdRoom(message, freeIds) {
      const { rules, ids: used, unusedIds } = current();
      if (freeIds >= unusedIds) return "";
      for (const records of recordsByBank(rules, message))
        if ((used[records.sender] ?? 0) > dynamicThreshold(records, freeIds)) return partOfVolumeUsed;
      return "";
    },
  };
}

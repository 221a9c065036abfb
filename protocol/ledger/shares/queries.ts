/** Answers questions about shares outside a block's execution. */
import { entryOffset } from "../../codec/payment-bundle.ts";
import { creditBundle, entryLength, type PaymentMessage } from "../../codec/payment-message.ts";
import { recordWords } from "../accounts/transfers.ts";
import { keptDateOf } from "../payments/id-lifetime.ts";
import { type Books, validationInputs } from "../payments/message-execution.ts";
import type { ValidationInputs } from "../payments/rules.ts";
import { type Resource, resourceNames, type Share } from "./allocation.ts";
import { type Records, recordsOf, recordsOfEntry, worstDemand } from "./demand.ts";
import { ShareMeter, type ShareUse } from "./meter.ts";

export interface ShareQueries {
  /** Returns the institution's share and use after the newest executed block; undefined if it does not exist. */
  shareUse(institution: number): ShareUse | undefined;
  /**
   * Returns why the next block would probably answer `share-full` to the message, or to every entry of the bundle; ""
   * if not.
   */
  checkShare(message: PaymentMessage): string;
}

function* entriesOf(rules: ValidationInputs, bundle: PaymentMessage): Generator<Records> {
  const words = recordWords(bundle);
  for (let at = 0; at < words.length; at += entryLength / 4)
    yield recordsOfEntry(words[at + entryOffset.institution / 4]!, words, at, keptDateOf(rules, words, at, at + 1));
}

/** Tells a message that fits later from one that would be retried forever. */
function describeShortage(rules: ValidationInputs, records: Records, share: Share, resource: Resource): string {
  const name = resourceNames[resource];
  const isStrict = resource === "keys" || (resource !== "keptIds" && !share.borrows[resource]);
  return isStrict && records.count > 1 && worstDemand(rules, records)[resource] > share[resource]
    ? `the message exceeds its bank's whole share of ${name} (${share[resource]}): send smaller files, or have the share raised`
    : `the message does not fit into what is left of its bank's share of ${name}`;
}

function openMeter(books: Books, time: number) {
  const rules = validationInputs(books, time);
  return { state: books.state, rules, meter: new ShareMeter(books, rules) };
}

/** `now`: the ledger after its newest block, and that block's time, ms. */
export function createShareQueries(now: () => Books & { readonly time: number }): ShareQueries {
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
      const all = message.header.kind === creditBundle ? entriesOf(rules, message) : [recordsOf(rules, message)];
      let reason = "";
      for (const records of all) {
        if (!state.institutions[records.sender]) continue;
        const resource = meter.findShortage(records);
        if (!resource) return "";
        reason ||= describeShortage(rules, records, meter.shares[records.sender]!, resource);
      }
      return reason;
    },
  };
}

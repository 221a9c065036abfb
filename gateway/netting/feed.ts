/** The `netting` feed: deliveries and final reports of netted payments. The chain has neither, so the writer serves them. */

import { sleep } from "../../lib/async/sleep.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { businessDayAt } from "../../protocol/ledger/state/business-days.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { ReadFeed } from "../delivery/feed.ts";
import { oldestOf, placeOf, type Resume, resumeAt } from "../delivery/feed-cursor.ts";
import { buildEntry, buildReportEntry, type FeedEntry, toSettledPayment } from "../delivery/feed-entry-builder.ts";
import { bankOf, type FeedSources } from "../delivery/feed-page.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import { writeDelivery } from "../iso20022/output.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { type GatewayConfig, isNettingWriter } from "../runtime/config.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { orUnknown } from "../runtime/storage-error.ts";
import { deliveryIdOf } from "./deliveries.ts";
import type { Netting } from "./netting.ts";
import { buildNettedReport, nettedRowsOf } from "./report.ts";
import type { NettedEntry } from "./writer-api.ts";

const POLL_MS = 250;

/** Any holder of the webhooks' Lease can read this feed from the writer. Without a Lease, the writer pushes it. */
export const pushesNettingFeed = (config: GatewayConfig): boolean =>
  config.webhookLease ? config.netting !== undefined : isNettingWriter(config);

/** Adds this feed to those that the chain has. */
export const withNettingFeed =
  (readFeed: ReadFeed, netting: Netting, sources: FeedSources): ReadFeed =>
  (institution, name, after, signal, options) =>
    name === "netting"
      ? readNettingFeed(netting, sources, institution, after, signal, options?.sender)
      : readFeed(institution, name, after, signal, options);

/** Waits for a writer that does not answer. This feed opens no lanes, but a webhook's cursor may have some. */
async function* readNettingFeed(
  netting: Netting,
  { scopeOf, institutions }: FeedSources,
  institution: number,
  after: Resume,
  signal: AbortSignal,
  only: number | undefined,
) {
  const lanes = new Map(after.behind);
  function resumeFrom(read: bigint): Resume {
    const later = (cursor: bigint) => (cursor > read ? cursor : read);
    return resumeAt(
      later(after.cursor),
      Array.from(lanes, ([sender, at]) => [sender, later(at)]),
    );
  }
  for (let cursor = oldestOf(after); !signal.aborted;) {
    const writer = netting.ofMember(institution);
    const page = writer ? await orUnknown(writer.readFeed({ after: `${cursor}` })) : { entries: [], prunedUntil: "0" };
    if (page && cursor > 0n && cursor < BigInt(page.prunedUntil)) {
      yield {
        kind: "gone",
        detail: "the netting writer no longer keeps these entries",
        ...resumeFrom(BigInt(page.prunedUntil)),
      } as const;
      return;
    }
    for (const entry of page?.entries ?? []) {
      const scope = scopeOf(institution);
      const sender = entry.credits.length > 0 ? scope.directory.institution(entry.sender)! : institution;
      cursor = BigInt(entry.cursor);
      const isWanted = sender === (only ?? sender) && cursor > (lanes.get(sender) ?? after.cursor);
      if (!isWanted || entry.payments.length === 0) continue;
      // A reader may stay connected past the day of a profile's release.
      const { to } = bankOf({ institution, institutions }, scope.directory);
      const written = await runCooperatively(toFeedEntry(entry, scope, to));
      yield { kind: "entries" as const, entries: [{ ...written, resume: resumeFrom(cursor) }] };
    }
    const isCurrent = page?.entries.length === 0;
    // At the feed's end no lane is behind, also if the cursor names no entry.
    if (isCurrent) lanes.clear();
    yield { kind: "progress", ...resumeFrom(cursor), isCurrent } as const;
    if (!page?.entries.length) await sleep(POLL_MS, signal);
  }
}

function* toFeedEntry(entry: NettedEntry, scope: LookupScope, to: Recipient | undefined): Generator<void, FeedEntry> {
  const { directory, institution } = scope;
  const { time, references, cycle } = entry.payments[0]!;
  const place = { ...placeOf(BigInt(entry.cursor)), time };
  if (entry.credits.length === 0) {
    const report = yield* buildNettedReport(entry, yield* nettedRowsOf(entry, directory), institution);
    return { ...buildReportEntry({ directory, to }, institution, report, place), cycle };
  }
  const sender = directory.institution(entry.sender)!;
  const currency = references.currency!;
  const accountOf = (owner: number) => directory.account(owner, currencyByNumber(currency)!.code)!;
  const valueDate = businessDayAt(directory.calendars.get(currency), time).date;
  const none = new Uint8Array(0);
  const common = { debtor: accountOf(sender), creditor: accountOf(institution), currency, valueDate, commitment: none };
  const payments = [];
  for (const [at, { amount, content }] of entry.credits.entries()) {
    const record = { ...common, amount, uetr: uuidToBytes(entry.payments[at]!.references.uetr!) };
    const payment = toSettledPayment(record, { salt: none, content: Buffer.from(content) }, sender, time, directory);
    payments.push({ ...payment, fields: payment.fields && { ...payment.fields, clearingSystemReference: cycle } });
    yield;
  }
  const messageId = deliveryIdOf(entry.sender, time, entry.credits[0]!.leaf, payments.length);
  return { ...buildEntry(writeDelivery({ messageId, time, payments }, to), payments, sender, place, directory), cycle };
}

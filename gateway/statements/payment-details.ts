/** Fetches the references and parties of booked payments from their private payloads, within bounded memory. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { fetchExcerpts } from "../chain/excerpts.ts";
import { type LookupScope, payloadSources } from "../chain/message-lookup.ts";
import { fetchMessages } from "../chain/private-payload-fetcher.ts";
import { yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import type { AccountBooking as Booking } from "./account-history.ts";

/** A group above this size is fetched again, message by message. */
const MAX_GROUP_BYTES = 2 ** 20;
const MAX_GROUP_MESSAGES = 100;
/** Groups that are fetched at once. */
const READ_AHEAD = 8;

/** Consecutive bookings, with the private content of those that have one. "missing": no source serves it. */
export type Detailed = readonly (readonly [Booking, (Uint8Array | "missing" | undefined)?])[];

const nameOf = ({ origin }: Booking) => (origin ? toHex(origin.message) : "");

/** Splits bookings into runs from at most `limit` messages. */
function groupByOrigin(bookings: readonly Booking[], limit: number): readonly (readonly Booking[])[] {
  const groups: { readonly names: Set<string>; readonly run: Booking[] }[] = [];
  for (const booking of bookings) {
    const last = groups.at(-1);
    if (last && last.names.add(nameOf(booking)).size <= limit) last.run.push(booking);
    else groups.push({ names: new Set([nameOf(booking)]), run: [booking] });
  }
  return groups.map(({ run }) => run);
}

/** Returns undefined if the payloads exceed `maxBytes`, unless that is 0. */
async function fetchGroup(
  scope: LookupScope,
  run: readonly Booking[],
  maxBytes: number,
): Promise<Detailed | undefined> {
  const { directory, institution, timeoutMs } = scope;
  const wanted = run.filter(({ record }) => record?.commitment.some(Boolean));
  const contents = new Map<Booking, Uint8Array | "missing">(wanted.map((booking) => [booking, "missing"]));
  const isSent = ({ debit }: Booking) => directory.accounts.get(Number(debit))?.institution === institution;
  const originsOf = (bookings: readonly Booking[]) => [
    ...new Map(bookings.map((booking) => [nameOf(booking), booking.origin!])).values(),
  ];
  const listed = await fetchExcerpts(scope, originsOf(wanted), maxBytes);
  if (!listed) return undefined;
  for (const booking of wanted) {
    const found = listed.get(nameOf(booking));
    if (typeof found === "object") contents.set(booking, found.items?.get(booking.origin!.index)?.content ?? "missing");
  }
  // Validators have what a zone's archiver has not reached yet, and an archiver serves payloads while it rebuilds its lists.
  const unlisted = wanted.filter((booking) => !listed.has(nameOf(booking)));
  for (const [sent, bookings] of Map.groupBy(unlisted, isSent)) {
    const options = { recipient: sent ? undefined : scope, maxBytes };
    const { opened, isTooLarge } = await fetchMessages(payloadSources(scope), originsOf(bookings), timeoutMs, options);
    if (isTooLarge) return undefined;
    for (const booking of bookings)
      contents.set(booking, opened.get(nameOf(booking))?.items?.[booking.origin!.index]?.content ?? "missing");
  }
  return run.map((booking) => [booking, contents.get(booking)]);
}

/** Yields the bookings in order. The archive works on the next groups while the caller works on one. */
export async function* withDetails(scope: LookupScope, bookings: readonly Booking[]): AsyncGenerator<Detailed> {
  const groups = groupByOrigin(bookings, MAX_GROUP_MESSAGES);
  function begin(run: readonly Booking[]) {
    const fetching = fetchGroup(scope, run, MAX_GROUP_BYTES);
    // A failure waits for its turn, which never comes if the caller stops early.
    fetching.catch(() => {});
    return fetching;
  }
  const ahead = groups.slice(0, READ_AHEAD).map(begin);
  for (const [at, group] of groups.entries()) {
    const detailed = await ahead.shift();
    ahead.push(...groups.slice(at + READ_AHEAD, at + READ_AHEAD + 1).map(begin));
    // The request is sent only when the event loop turns.
    await yieldToEventLoop();
    if (detailed) yield detailed;
    else for (const run of groupByOrigin(group, 1)) yield (await fetchGroup(scope, run, 0))!;
  }
}

/** Makes one page of a search from those of several chains. Pure. */
import type { DeskPage } from "./desk-search.ts";
import type { KnownPayment } from "./known-payment.ts";

/** Returns the payments, newest first after those that ids have found, and where each chain continues. */
export function mergePages(pages: readonly DeskPage[], limit: number) {
  const listed = (chain: number) => (payment: KnownPayment) => ({ chain, payment });
  if (pages.length === 1) return { found: pages[0]!.payments.map(listed(0)), next: [pages[0]!.next] };
  const found = pages.flatMap(({ payments, foundById }, chain) => payments.slice(0, foundById).map(listed(chain)));
  const rests = pages.map(({ payments, foundById }) => payments.slice(foundById));
  // What a chain has yet to read may be newer than all that the others have left.
  const mustReadOn = () => rests.some((rest, chain) => rest.length === 0 && pages[chain]!.next !== undefined);
  for (let count = 0; count < limit && !mustReadOn(); count++) {
    const times = rests.map(([first]) => (first ? (first.time ?? 0) : -1));
    const chain = times.indexOf(Math.max(...times));
    const payment = rests[chain]?.shift();
    if (payment === undefined) break;
    found.push({ chain, payment });
  }
  return { found, next: rests.map(([first], chain) => first ?? pages[chain]!.next) };
}

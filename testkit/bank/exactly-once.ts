/** Judges from two banks' feeds whether payments were made exactly once. Pure. */

type Feed = readonly { readonly uetrs: readonly string[]; readonly xml: string }[];

/** `missing` may still arrive; `wrong` can never be mended. Entries about other payments are ignored. */
export function judgeFeeds(uetrs: readonly string[], reports: Feed, deliveries: Feed) {
  const rejected = byUetr(reports.filter(({ xml }) => /Sts>(RJCT|PART)</.test(xml)));
  const expected = Object.entries({
    "reported as settled": byUetr(reports.filter(({ xml }) => xml.includes("Sts>ACSC<"))),
    // Without the customers' details, the creditor's bank could not book it.
    delivered: byUetr(deliveries.filter(({ xml }) => xml.includes("<IBAN>"))),
  });
  const missing: string[] = [];
  const wrong: string[] = [];
  for (const uetr of uetrs) {
    for (const { xml } of rejected.get(uetr) ?? []) wrong.push(`${uetr} was rejected: ${xml}`);
    for (const [what, entries] of expected) {
      const times = entries.get(uetr)?.length ?? 0;
      if (times === 0) missing.push(`${uetr} was not ${what}`);
      if (times > 1) wrong.push(`${uetr} was ${what} ${times} times`);
    }
  }
  return { missing, wrong };
}

function byUetr(feed: Feed) {
  const mentions = feed.flatMap(({ uetrs, xml }) => uetrs.map((uetr) => ({ uetr, xml })));
  return Map.groupBy(mentions, ({ uetr }) => uetr);
}

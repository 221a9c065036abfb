/** Founds a chain among devnet sites as `swarm site card`, `found` and `join` do, and pays between their banks. */
import { setTimeout as delay } from "node:timers/promises";
import { fetchGenesis } from "../../cli/sites/site-steps.ts";
import { foundFromCards } from "../../operator/sites/found.ts";
import { parseTerms } from "../../operator/sites/terms.ts";
import { connectBank } from "./bank-client.ts";
import { termsFor } from "./manifests.ts";
import type { DevnetSite } from "./site.ts";

/**
 * Resolves when every site has the genesis; to false if one had it before, as after a restart. `terms` replaces fields
 * of the default terms.
 */
export async function foundChain(sites: readonly DevnetSite[], terms: object = {}): Promise<boolean> {
  const known = await Promise.all(sites.map((site) => fetchGenesis(site, site.name)));
  const accepted = known.find((each) => each.kind === "genesis");
  const genesis = accepted?.text ?? (await buildGenesis(sites, terms));
  await Promise.all(sites.map((site, at) => known[at]?.kind === "genesis" || site.join(genesis)));
  return accepted === undefined;
}

async function buildGenesis(sites: readonly DevnetSite[], terms: object): Promise<string> {
  const cards = await Promise.all(sites.map((site) => site.card()));
  const parsed = parseTerms(
    JSON.stringify({ ...termsFor(cards.flatMap(({ content }) => content.site.institutions)), ...terms }),
  );
  const made = parsed.kind === "ok" ? foundFromCards(parsed.terms, cards, Date.now()) : parsed;
  if (made.kind === "invalid") throw new Error(made.reason);
  return new TextDecoder().decode(made.bytes);
}

const paymentTimeoutMs = 90_000;

/** Pays from each bank to every other. Rejects unless each payer reads ACSC and each payee the pacs.008. */
export async function payInAllDirections(sites: readonly DevnetSite[]) {
  const banks = sites.map((site) => ({ ...connectBank(site), name: site.name }));
  const late = delay(paymentTimeoutMs, undefined, { ref: false });
  async function pay(from: (typeof banks)[number], to: typeof from) {
    const fail = (what: string) =>
      Promise.reject(new Error(`The payment from ${from.name} to ${to.name} was ${what}.`));
    const step = async (what: string, done: Promise<string>) =>
      (await Promise.race([done, late])) ?? fail(`not ${what} in time`);
    const started = performance.now();
    const uetr = await step("accepted", from.pay(to.bic));
    if ((await step("settled", from.report(uetr))) !== "ACSC") await fail("rejected");
    await step("delivered", to.delivery(uetr));
    return { from: from.name, to: to.name, uetr, ms: performance.now() - started };
  }
  try {
    return await Promise.all(banks.flatMap((from) => banks.flatMap((to) => (to === from ? [] : pay(from, to)))));
  } finally {
    for (const bank of banks) bank.close();
  }
}

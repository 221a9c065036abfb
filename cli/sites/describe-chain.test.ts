import { expect, test } from "vitest";
import { found } from "../../operator/sites/found.ts";
import { openChain } from "../../operator/sites/join.ts";
import { keyOf, sampleCards, valid } from "../../operator/sites/testing/cards.ts";
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import { describeChain } from "./describe-chain.ts";

const now = 1_800_000_000_000;
const { terms, cards } = sampleCards("consortium");
const owned = cards.map((card) => ({ ...card, site: { ...card.site, owner: keyOf(card.site.name) } }));
const [primary = "", secondary = ""] = new Set(cards.flatMap(({ seats }) => seats.map(({ region }) => region)));

/** No card has roles, so only this text shows a founder that the genesis' author has added some. */
function shownWith(roles: Roles | undefined): string {
  const { bytes } = valid(found({ ...terms, roles }, owned, now));
  return describeChain(valid(openChain({ genesis: Buffer.from(bytes).toString() }, now)));
}

test("founders see which regions the genesis of several sites lets lead", () => {
  const leads = `; primary region ${primary}, which leads most views;`;
  expect(shownWith({ primary })).toContain(`${leads} protocol version`);
  expect(shownWith({ primary, secondary })).toContain(`${leads} secondary region ${secondary};`);
  expect(shownWith(undefined)).not.toMatch(/primary|secondary/);
});

test("founders see the lock and retention with which one of them binds all, and who has no access", () => {
  const controls = { retentionDays: 36_500, lock: { mode: "Compliance", days: 9_000 }, delaySeconds: 60 } as const;
  const changed = owned.map((card, i) =>
    i > 0
      ? card
      : { ...card, institutions: card.institutions.map(({ access: _, ...bank }) => ({ ...bank, controls })) },
  );
  const { bytes } = valid(found(terms, changed, now));
  const shown = describeChain(valid(openChain({ genesis: Buffer.from(bytes).toString() }, now)));
  expect(shown).toContain("retention 36500 days; lock Compliance for 9000 days; backupLock none.");
  expect(shown).toContain("waits 60 s or 72 h.");
  expect(shown).toContain("QSWADEFFXXX nobody, QSWBUS33XXX 1");
});

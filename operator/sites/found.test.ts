import { describe, expect, test } from "vitest";
import { signatureChecks } from "../../protocol/crypto/set-signature-checks.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { encodeAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { genesisAnchor } from "../../protocol/ledger/proofs/validator-set-handover.ts";
import { initialChainState } from "../../protocol/ledger/state/chain-state.ts";
import { chainId, parseGenesis } from "../../protocol/ledger/state/genesis.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { keyProofOf } from "../../protocol/ledger/testing/chain.ts";
import { withEdits } from "../api/testing/invalid-specs.ts";
import { readSample } from "../api/testing/samples.ts";
import { buildCard, signCard, type UnsignedCard } from "./card.ts";
import { directoryOf } from "./directory.ts";
import { found, foundFromCards } from "./found.ts";
import { checkJoin } from "./join.ts";
import { parseTerms } from "./terms.ts";
import { cardInputOf, keyOf, sampleCards, signerOf, valid } from "./testing/cards.ts";

const now = 1_800_000_000_000;
const { terms, cards: samples } = sampleCards("consortium");
const unsigned = samples.map((card) => ({ ...card, site: { ...card.site, owner: keyOf(card.site.name) } }));
const sign = (card: UnsignedCard, at = now) => signCard(card, signerOf(card.site.name).sign, at);
const cards = await Promise.all(unsigned.map((card, i) => sign(card, now - i * 1_000)));
const frankfurt = unsigned[0]!;
const { genesis } = valid(foundFromCards(terms, cards, now));
const refused = (reason: string) => ({ kind: "invalid", reason: expect.stringContaining(reason) });

describe("founding", () => {
  test("gives the same chain on another day and with the cards in another order", () => {
    expect(foundFromCards(terms, cards.toReversed(), now + dayMs)).toMatchObject({ chainId: chainId(genesis) });
  });

  test("refuses an altered, expired, postdated, foreign or repeated card", async () => {
    const altered = { ...cards[0]!, content: { ...cards[0]!.content, institutions: [] } };
    for (const [card, reason] of [
      [altered, "was altered"],
      [await sign(frankfurt, now - 11 * dayMs), "has expired"],
      [await sign(frankfurt, now + dayMs), "dated in the future"],
      [await sign({ ...frankfurt, chainName: "other" }), "is for the chain other"],
      [cards[1]!, "two cards of site new-york"],
    ] as const)
      expect(foundFromCards(terms, cards.with(0, card), now)).toEqual(refused(reason));
  });

  test("refuses a governor who has signed neither a card nor a proof for this chain", () => {
    const neutral = signerOf("central bank");
    const keys = [frankfurt.site.owner, keyOf("central bank")];
    const provenFor = (...chains: string[]) => {
      const proofs = chains.map((chain) => keyProofOf(chain, keyOf("central bank"), neutral.sign));
      return foundFromCards({ ...terms, governance: { threshold: 1, keys, proofs } }, cards, now);
    };
    expect(provenFor()).toEqual(refused("swarm key prove FILE --chain consortium"));
    expect(provenFor("staging")).toEqual(refused("a proof for another chain"));
    expect(provenFor("consortium").kind).toBe("ok");
  });

  test("refuses a site that could stop the chain alone, unless the terms accept that", () => {
    const few = { ...terms, accounts: [], requireNeutralKey: false };
    expect(found(few, unsigned.slice(1), now)).toEqual(
      refused("new-york holds 12 of 36 voting power, more than the 11 that the chain can lose"),
    );
    expect(found({ ...few, surviveSiteLoss: false }, unsigned.slice(1), now).kind).toBe("ok");
  });

  test.each([2, 3])("refuses %i sites without a neutral key that can decide, unless the terms accept that", (count) => {
    const few = unsigned.slice(0, count);
    const owners = few.map(({ site }) => site.owner);
    const keys = [...owners, keyOf("central bank")];
    const under = (more: object) =>
      found({ ...terms, accounts: [], surviveSiteLoss: false, governance: {}, ...more }, few, now);
    for (const governance of [{}, { keys, threshold: keys.length }, { keys: [...owners, frankfurt.site.operator] }])
      expect(under({ governance })).toEqual(refused("Add a neutral party's key"));
    expect([under({ governance: { keys } }).kind, under({ requireNeutralKey: false }).kind]).toEqual(["ok", "ok"]);
  });

  test("refuses settings in the wrong file instead of ignoring them", () => {
    const withConsensus = (settings: string) => parseTerms(`{ chainName: a, consensus: { ${settings} } }`);
    expect(withConsensus("minTimeout: 500")).toEqual(refused("consensus.minTimeout: Each site sets this"));
    expect(withConsensus("advanced: { idleInterval: 500 }")).toEqual(
      refused("consensus.advanced.idleInterval: Each site sets this in its own spec"),
    );
    expect(withConsensus("advanced: { epochBlocks: 500 }").kind).toBe("ok");
    const input = cardInputOf(readSample("quickstart"));
    const spec = { ...input.spec, site: { chainName: "a", owner: keyOf("a") } };
    expect(buildCard({ ...input, spec })).toEqual(refused("in the terms"));
  });
});

describe("joining", () => {
  test.each([
    ["operator", { "governance.sites.0.operator": keyOf("thief") }],
    ["owner", { "governance.sites.0.owner": keyOf("thief") }],
    ["profile", { "governance.sites.0.profile.authorities": ["dGhpZWY="] }],
    ["regions, seats", { "governance.sites.0.regions.0.weight": 7, "members.0.power": 1 }],
    ["institution QSWADEFFXXX", { "institutions.0.delegate": { key: keyOf("thief"), limits: [] } }],
  ])("refuses a genesis that alters the card: %s", (parts, edits) => {
    const forged = parseGenesis(withEdits(JSON.parse(canonicalJson(genesis)), edits));
    const request = { genesis: canonicalJson(forged.kind === "ok" ? forged.genesis : forged) };
    expect(checkJoin(request, frankfurt, false, now)).toEqual(refused(`alters the card of frankfurt: ${parts}.`));
  });

  test("on day 400 needs an invitation whose anchor is recent and matches its sites", () => {
    const later = now + 400 * dayMs;
    const manifest = readSample("consortium/new-york").replace("new-york", "toronto").replace("QSWBUS33", "QSWECATT");
    const { card } = valid(buildCard(cardInputOf(manifest)));
    const id = chainId(genesis);
    const directory = directoryOf(initialChainState(genesis, id));
    const anchor = encodeAnchor(genesis.chainName, { ...genesisAnchor(genesis, id, signatureChecks), time: later });
    const bare = { genesis: canonicalJson(genesis) };
    const invited = { ...bare, invitation: { anchor, directory } };
    expect(checkJoin(invited, card, false, later)).toMatchObject({ kind: "ok", fingerprint: expect.any(String) });
    expect(checkJoin(bare, card, false, now)).toEqual(refused("has no site toronto"));
    expect(checkJoin(bare, card, false, later)).toEqual(refused("trust anchor expired"));
    expect(checkJoin(invited, card, false, later + 15 * dayMs)).toEqual(refused("trust anchor expired"));
    const sites = directory.sites.map((site) => ({ ...site, profile: { ...site.profile, authorities: ["dGhpZWY="] } }));
    const impersonating = { ...bare, invitation: { anchor, directory: { ...directory, sites } } };
    const [honest, forged] = [invited, impersonating].map((each) => valid(checkJoin(each, card, false, later)));
    expect(forged?.fingerprint).not.toBe(honest?.fingerprint);
    const hiding = { anchor, directory: { ...directory, members: directory.members.slice(1) } };
    expect(checkJoin({ ...bare, invitation: hiding }, card, false, later)).toEqual(refused("do not match"));
  });
});

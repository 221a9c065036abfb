/** Founds a chain: the same terms and cards give the same genesis, in whatever order the cards come. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { verifySignature } from "../../lib/keys/hybrid.ts";
import { verifyPossession } from "../../protocol/crypto/bls.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import {
  encodeGenesis,
  type Genesis,
  maxGovernanceKeys,
  parseGenesis,
  type RestorePoint,
} from "../../protocol/ledger/state/genesis.ts";
import { type Card, checkCard } from "../../protocol/ledger/state/governance/site-card.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { parametersOf } from "../api/spec/consensus.ts";
import { sortAccounts } from "../api/spec/genesis.ts";
import { mergeFirstControls } from "../first-controls.ts";
import { convertAccount, type Invalid, invalid } from "../genesis-document.ts";
import { faultPower, powerOf, regionPowers } from "../plan/placement.ts";
import { buildCard, type CardInput, cardLifetimeMs, type UnsignedCard } from "./card.ts";
import { checkFoundingGovernors } from "./founding-governors.ts";
import { type Terms, termsOf } from "./terms.ts";

export type GenesisResult =
  { readonly kind: "ok"; readonly genesis: Genesis; readonly bytes: Uint8Array; readonly chainId: string } | Invalid;

/** How far a signer's clock may be ahead, ms. The chain starts that much earlier, so its first block need not wait. */
const maxClockLeadMs = 300_000;

/** Checks the cards at `now` (ms), which has no effect on the bytes: the chain's time begins with its newest card. */
export function foundFromCards(
  terms: Terms,
  cards: readonly Card[],
  now: number,
  restored?: RestorePoint,
): GenesisResult {
  const startOf = ({ content }: Card) => content.expiresAt - cardLifetimeMs - maxClockLeadMs;
  for (const card of cards) {
    const crypto = { verifyEd25519, verifySignature, provesPossession: verifyPossession };
    const fault = checkCard(card, { chainName: terms.chainName, time: now }, crypto);
    if (fault !== "") return invalid(`A card is not valid: ${fault}.`);
    if (startOf(card) > now) return invalid(`The card of ${card.content.site.name} is dated in the future.`);
  }
  const made = found(
    terms,
    cards.map(({ content }) => content),
    Math.max(...cards.map(startOf)),
    restored,
  );
  // A restored chain keeps the governors of its checkpoint.
  if (made.kind !== "ok" || restored) return made;
  const owners = cards.map(({ content }) => content.site.owner);
  const governors = { ...made.genesis.governance, proofs: terms.governance.proofs };
  const unproven = checkFoundingGovernors(governors, terms.chainName, now, owners);
  return unproven === "" ? made : invalid(unproven);
}

/** Builds the genesis of a single cluster. `time`: start of the chain, ms since the Unix epoch. */
export function foundAlone(input: CardInput & Pick<Terms, "shard"> & { readonly time: number }): GenesisResult {
  const built = buildCard(input);
  const terms = { ...termsOf(input.name, input.spec), shard: input.shard };
  return built.kind === "ok" ? found(terms, [built.card], input.time) : built;
}

/** Builds the genesis in its canonical bytes. With `restored`, institutions and accounts come from that checkpoint. */
export function found(
  terms: Terms,
  given: readonly UnsignedCard[],
  time: number,
  restored?: RestorePoint,
): GenesisResult {
  const cards = given.toSorted((a, b) => (a.site.name < b.site.name ? -1 : 1));
  const fault = checkCards(cards) || checkPlacement(terms, cards);
  if (fault !== "") return invalid(fault);
  const accounts = sortAccounts(terms.accounts).map(convertAccount);
  const wrong = accounts.find((account) => account.kind === "invalid");
  if (wrong) return wrong;
  const sites = cards.map(({ site }) => site);
  const members = cards.flatMap(({ site, seats }) => seats.map((seat) => ({ ...seat, site: site.name })));
  const institutions = registerInstitutions(cards);
  if (typeof institutions === "string") return invalid(institutions);
  const { keys = [...new Set(sites.flatMap(({ owner }) => owner ?? []))] } = terms.governance;
  if (keys.length > maxGovernanceKeys)
    return invalid(`At most ${maxGovernanceKeys} keys govern a chain. Name them in governance.keys of the terms.`);
  const { threshold = Math.ceil((2 * keys.length) / 3) } = terms.governance;
  // A restored chain keeps the governors of its checkpoint.
  if (terms.requireNeutralKey && !restored && cards.length < 4 && !hasNeutralKey(cards, keys, threshold))
    return invalid(
      "Fewer than four sites may be unable to expel one of them. Add a neutral party's key to governance.keys, with a threshold that is reached without any one site, or set requireNeutralKey to false in the terms.",
    );
  const parsed = parseGenesis({
    chainName: terms.chainName,
    time,
    faultModel: terms.faultModel,
    members,
    requiredRegions: terms.consensus.coverage.requiredRegions,
    roles: terms.roles,
    parameters: parametersOf(terms.consensus),
    protocolVersion: terms.protocolVersion,
    governance: { threshold, keys, sites },
    zones: [...new Set(members.flatMap(({ zones }) => zones))].sort(),
    restored,
    shard: terms.shard,
    ...(!restored && {
      paymentsPerDay: terms.paymentsPerDay,
      institutions: institutions.toSorted((a, b) => (a.bic < b.bic ? -1 : 1)),
      accounts: accounts.flatMap((account) => (account.kind === "ok" ? [account.account] : [])),
    }),
    expiryWindow: terms.expiryWindowSeconds * 1_000,
    duplicateWindow: terms.duplicateWindowDays * dayMs,
  });
  if (parsed.kind === "refused") return invalid(parsed.reasons.join(" "));
  const { genesis, chainId } = parsed;
  return { kind: "ok", genesis, bytes: encodeGenesis(genesis), chainId };
}

/** Returns whether a governance key belongs to no site, and no site's keys are needed for the threshold. */
function hasNeutralKey(cards: readonly UnsignedCard[], keys: readonly string[], threshold: number): boolean {
  const held = cards.map(({ site, institutions }) => [
    site.owner,
    site.operator,
    ...institutions.map(({ key }) => key),
  ]);
  const without = (own: readonly (string | undefined)[]) => keys.filter((key) => !own.includes(key)).length;
  return without(held.flat()) > 0 && held.every((own) => without(own) >= threshold);
}

function checkCards(cards: readonly UnsignedCard[]): string {
  for (const [i, { site, seats }] of cards.entries()) {
    if (cards[i - 1]?.site.name === site.name) return `There are two cards of site ${site.name}.`;
    for (const { id, blsKey, peerKey, proofOfPossession } of seats)
      if (!verifyPossession(hexToBytes(blsKey), hexToBytes(peerKey), hexToBytes(proofOfPossession)))
        return `${id} does not prove that it holds its key.`;
  }
  return "";
}

type Institution = UnsignedCard["institutions"][number];

/** Returns each institution of the cards once, or why two cards disagree about one. */
function registerInstitutions(cards: readonly UnsignedCard[]): readonly Institution[] | string {
  const registered = new Map<string, { readonly site: string; readonly institution: Institution }>();
  for (const { site, institutions } of cards)
    for (const institution of institutions) {
      const first = registered.get(institution.bic) ?? { site: site.name, institution };
      const { controls: earlier, ...identity } = first.institution;
      const both = `${first.site} and ${site.name} register ${institution.bic}`;
      if (canonicalJson(identity) !== canonicalJson({ ...institution, controls: undefined }))
        return `${both} with different keys, access or delegates.`;
      const controls = mergeFirstControls(earlier, institution.controls);
      if (controls === "conflict")
        return `${both} with different controls. Only its zone, its header signers, and the URLs and Secrets of its screening and webhooks may differ.`;
      registered.set(institution.bic, { ...first, institution: { ...identity, ...(controls && { controls }) } });
    }
  return Array.from(registered.values(), ({ institution }) => institution);
}

/** Checks the rules about the whole chain, which no single site's spec can show. */
function checkPlacement(terms: Terms, cards: readonly UnsignedCard[]): string {
  const members = cards.flatMap(({ seats }) => seats);
  const fault = faultPower(members, terms.faultModel);
  const guarantees = [
    ["surviveSiteLoss", "site", cards.map(({ site, seats }) => [site.name, powerOf(seats)] as const)],
    ["surviveRegionLoss", "region", regionPowers(members)],
  ] as const;
  for (const [field, unit, powers] of guarantees) {
    const heavy = terms[field] && powers.find(([, power]) => power > fault);
    if (heavy)
      return `The ${unit} ${heavy[0]} holds ${heavy[1]} of ${powerOf(members)} voting power, more than the ${fault} that the chain can lose: it could stop the chain alone. Use at least ${terms.faultModel === "Byzantine" ? 4 : 3} ${unit}s of equal weight, lower its weight, or set ${field} to false in the terms.`;
  }
  return "";
}

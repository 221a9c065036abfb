/** Makes a shard's banks, accounts, calendars and governors those of the hub's directory. */

import { buildAccountFields } from "../governance/banks/accounts.ts";
import { resetDelegated } from "../governance/banks/institutions.ts";
import { endProposal } from "../governance/proposals.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import { changeSettings } from "../state/accounts/accounts.ts";
import { currencyOf } from "../state/accounts/currencies.ts";
import { followPlan, noCalendar } from "../state/business-days.ts";
import { type ChainState, type InstitutionState, labelsOf } from "../state/chain-state.ts";
import { governorsDigest } from "../state/governance/state.ts";
import { controlsOf, controlsOfRecords, weakens } from "../state/institutions/controls.ts";
import { encodePolicy } from "../state/institutions/policy.ts";
import { formerReferencesAfter } from "../state/institutions/second-reference.ts";
import { type Links, maxLinkedAccounts, maxLinkedInstitutions, withLink } from "../state/links/state.ts";
import { findInstitution } from "../state/lookup.ts";
import { accountRowOf, ownerOf, type Page } from "./directory.ts";
import { takeMovedShares } from "./moved-shares.ts";
import { checkMoves, noteMove } from "./recovery.ts";
import { keepOwnSuspensions } from "./suspensions.ts";

export type LinkedState = ChainState & { readonly links: Links };
type PageOf<Kind> = Extract<Page, { kind: Kind }>;

/**
 * Returns why these pages cannot follow the state; "" if they can. Only a restored hub gives an index, or the number of a
 * move, another meaning.
 */
export function checkPages(state: ChainState, accounts: Accounts, pages: readonly Page[]): string {
  const bics = state.institutions.map(({ bic }) => bic);
  let { count } = accounts;
  for (const page of pages) {
    if (page.kind === "institutions") {
      if (page.first > bics.length) return "the directory has a gap";
      for (const [i, row] of page.rows.entries()) {
        const { bic } = row;
        bics[page.first + i] ??= bic;
        if (bics[page.first + i] !== bic) return `the hub has ${bic} where this shard has ${bics[page.first + i]}`;
        const conflict = checkMoves(state, page.first + i, row, page.awaited);
        if (conflict) return conflict;
      }
    }
    if (page.kind !== "accounts") continue;
    if (page.first > count || page.rows.some((row) => !bics.includes(row.institution)))
      return "the directory has a gap";
    for (const [i, row] of page.rows.slice(0, Math.max(0, accounts.count - page.first)).entries()) {
      const own = ownerOf(accountRowOf(state, accounts, page.first + i));
      if (own !== ownerOf(row)) return `the hub has the account ${ownerOf(row)} where this shard has ${own}`;
    }
    count = Math.max(count, page.first + page.rows.length);
  }
  return bics.length > maxLinkedInstitutions || count > maxLinkedAccounts ? "the directory is too large" : "";
}

/** Adopts a page that `checkPages` has passed. `time`: the block's, ms. */
export function adoptPage(state: LinkedState, accounts: Accounts, page: Page, time: number): LinkedState {
  switch (page.kind) {
    case "terms": {
      const { expiryWindow, duplicateWindow, governors } = page;
      const isNew = governors.keys.length > 0 && governorsDigest(governors) !== governorsDigest(state.governance);
      const links = { ...state.links, governors: isNew ? governors : undefined };
      return { ...state, expiryWindow, duplicateWindow, links };
    }
    case "institutions":
      return takeMovedShares(state, keepOwnSuspensions(adoptInstitutions(state, accounts, page, time), page));
    case "accounts":
      return adoptAccounts(state, accounts, page);
    case "calendar": {
      const calendar = followPlan(state.calendars[page.currency] ?? noCalendar, page.plan, time);
      return { ...state, calendars: { ...state.calendars, [page.currency]: calendar } };
    }
  }
}

function adoptInstitutions(state: LinkedState, accounts: Accounts, page: PageOf<"institutions">, time: number) {
  const { first, rows } = page;
  const institutions = [...state.institutions];
  const link = state.links.all[0]!;
  let { ahead } = link;
  for (const [i, row] of rows.entries()) {
    const theirs = endRevokedKeys(row, time);
    const own = institutions[first + i];
    institutions[first + i] = own ? mergeInstitution(own, theirs, { time, expiryWindow: state.expiryWindow }) : theirs;
    ahead = noteMove(ahead, first + i, own, theirs);
    if (own && own.delegate?.key !== theirs.delegate?.key) resetDelegated(accounts, first + i);
  }
  return { ...state, institutions, links: withLink(state.links, { ...link, ahead }) };
}

/** The hub's clock may be ahead of this chain's, and a revoked key must not count for the difference. */
function endRevokedKeys(bank: InstitutionState, time: number): InstitutionState {
  const revokedAt = bank.stoppedAt?.key ?? 0;
  if (revokedAt <= time) return bank;
  const retired = bank.retired?.map(({ key, until }) => ({
    key,
    until: until <= revokedAt ? Math.min(until, time) : until,
  }));
  return { ...bank, retired };
}

function mergeInstitution(
  own: InstitutionState,
  theirs: InstitutionState,
  now: { readonly time: number; readonly expiryWindow: number },
): InstitutionState {
  // A restored hub must not send a bank back to a home that it has left.
  const { home, firstHome, moves, movedBy, formerHomes } = (own.moves ?? 0) > (theirs.moves ?? 0) ? own : theirs;
  // This chain may hear of a change late, and its banks' messages with the former reference must still expire first.
  const formerReferences = formerReferencesAfter(own, theirs.secondReference ?? "TxId", now);
  const merged = {
    ...theirs,
    home,
    firstHome,
    moves,
    movedBy,
    formerHomes,
    formerReferences,
    ...keepRecords(own, theirs),
  };
  return { ...merged, policyRevision: revisionAfter(own, merged) };
}

/**
 * A restored hub must not lift a legal hold that came after its checkpoint, so this chain keeps its stricter controls of
 * records until the hub's next order for the bank. The other controls must agree, or no gateway would satisfy both chains.
 */
function keepRecords(own: InstitutionState, theirs: InstitutionState): Partial<InstitutionState> {
  if ((own.policyAt ?? 0) <= (theirs.policyAt ?? 0)) return {};
  const [from, to] = [controlsOf(own), controlsOf(theirs)];
  const kept = controlsOfRecords.filter((name) => weakens(name, from, to)).map((name) => [name, from[name]]);
  return kept.length > 0
    ? { controls: { ...theirs.controls, ...Object.fromEntries(kept) }, policyAt: own.policyAt }
    : {};
}

/** A restored hub counts from an earlier revision, and this chain's gateways follow only one that grows. */
function revisionAfter(own: InstitutionState, next: InstitutionState): number | undefined {
  const textOf = ({ access, controls, announced }: InstitutionState) => encodePolicy({ access, controls, announced });
  const least = (own.policyRevision ?? 0) + (textOf(own) === textOf(next) ? 0 : 1);
  return Math.max(least, next.policyRevision ?? 0) || undefined;
}

function adoptAccounts(state: LinkedState, accounts: Accounts, { first, rows }: PageOf<"accounts">): LinkedState {
  const issued = { ...state.issued };
  for (const [i, row] of rows.entries()) {
    const index = first + i;
    const owner = findInstitution(state, row.institution);
    const fields = buildAccountFields({ ...row, openingBalance: 0 }, owner, currencyOf(row.currency)!.numeric);
    if (index === accounts.count) accounts.open(fields);
    changeSettings(accounts.columns, index, fields);
    accounts.touch(index);
    issued[row.currency] ??= 0;
  }
  const accountLabels = { ...state.accountLabels, ...labelsOf(rows, first) };
  return { ...state, issued, accountLabels };
}

/** Lets the hub's new governors take over, in a block that closes its epoch. Proposals of the former ones end. */
export function adoptGovernors(state: ChainState, time: number): ChainState {
  const { links } = state;
  if (!links?.governors) return state;
  const ended = (state.governance.proposals ?? []).reduce(
    (next, { id }) => endProposal(next, id, "lapsed", time),
    state,
  );
  return {
    ...ended,
    governance: { ...ended.governance, ...links.governors },
    links: { ...links, governors: undefined },
  };
}

/**
 * Executes netting actions on chain state and accounts (docs/internals/netting.md). A member's prefunding is a
 * hold on its main account, so only a cycle's nets move money.
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import type { NettingAction, NettingOrder, SettleCycle } from "../../netting/actions.ts";
import { settleCycle, type VerifyCycleProof } from "../../netting/cycle-settlement.ts";
import { newestWriters, nextFence } from "../../netting/fence.ts";
import { fenced, renewed, retireMember } from "../../netting/generations.ts";
import {
  debitOf,
  fieldFromHex,
  type GroupTerms,
  lastCycle,
  maxGroups,
  type NettingGroup,
  type NettingMember,
} from "../../netting/group.ts";
import { matureNotices, membersUnder, releaseRetired } from "../../netting/notices.ts";
import { type ActionResult, grant, refuse } from "../governance/action-result.ts";
import type { LedgerCrypto } from "../governance/execution.ts";
import { nextRequestTime, requestRates } from "../governance/request-rate-limit.ts";
import { countOn } from "../payments/controls.ts";
import { dayOf } from "../payments/open-days.ts";
import { needsReserved } from "../payments/reservations.ts";
import { type Accounts, maxBalance } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import type { ActionOf, Authority } from "../state/governance/action.ts";
import type { PendingTable } from "../state/pending/table.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { checkDebit, mainAccounts } from "./controls.ts";

interface Context {
  readonly state: ChainState;
  readonly accounts: Accounts;
  readonly crypto: Pick<LedgerCrypto, "verifySignature" | "verifyCycleProof">;
  readonly authority: Authority;
  /** Of the block; time in ms. */
  readonly height: number;
  readonly time: number;
}

const rates = {
  // Each start of a writer voids its group's cycle in progress.
  writer: { intervalMs: 300_000, burst: 16 },
  agent: { intervalMs: 1_000, burst: 8 },
  proofCheck: { intervalMs: 250, burst: 4 },
} as const;

/** How long a closed group keeps its name and place at least, ms. It outlasts every order. */
const closedGroupMs = 30 * dayMs;

const groupOf = ({ netting }: ChainState, { group }: NettingAction) => netting?.find(({ name }) => name === group);
const memberOf = (state: ChainState, order: NettingOrder) =>
  groupOf(state, order)?.members.find(({ bic }) => bic === order.bic);

/** Executes an authorized action. `holdPrefunding` must follow. */
export function applyNettingAction(action: NettingAction, context: Context): ActionResult {
  if (action.kind === "open-netting-group") return openGroup(action, context);
  const { state, accounts, time } = context;
  if (time < notBefore(state, action)) return refuse("its signer's rate limit is reached: submit it again later");
  const next = decide(action, context);
  if (typeof next === "string") return refuse(next);
  if (action.kind === "settle-cycle")
    for (const [index, { account }] of next.members.entries()) {
      const position = action.positions[index]!;
      const debit = debitOf(position);
      accounts.columns.balance[account]! += position.net;
      if (debit > 0) countOn(accounts.columns, account, dayOf(time, state.calendars[next.currency]), debit);
      accounts.touch(account);
    }
  const netting = state.netting?.map((group) => (group.name === next.name ? next : group));
  return grant({ ...state, institutions: withPayersNoted(state, next), netting });
}

/** Returns the same array unless a member has paid for the first time, since its readers cache what they derive. */
function withPayersNoted({ institutions }: ChainState, { members }: NettingGroup): ChainState["institutions"] {
  const payers = new Set(members.filter(({ head }) => fieldFromHex(head) !== 0n).map(({ bic }) => bic));
  const isNew = ({ bic, hasNetted }: (typeof institutions)[number]) => !hasNetted && payers.has(bic);
  if (!institutions.some(isNew)) return institutions;
  return institutions.map((bank) => (isNew(bank) ? { ...bank, hasNetted: true } : bank));
}

/** A proof takes 15 ms to refuse, so an agent could otherwise stall validators. Local, and no part of the state. */
const nextProofCheck = new WeakMap<NettingGroup, number>();

/** For pools: returns the block time from which an authorized request may execute, or why it would be refused. */
export function earliestNettingTime(action: NettingOrder | SettleCycle, context: Context): number | string {
  const { state, crypto, time } = context;
  let earliest = notBefore(state, action);
  const verifyCycleProof: VerifyCycleProof = (...args) => {
    const group = groupOf(state, action)!;
    earliest = Math.max(earliest, nextProofCheck.get(group) ?? 0);
    // An early transaction is checked again when it is due, and execution checks every proof.
    if (earliest > time || !crypto.verifyCycleProof) return true;
    nextProofCheck.set(group, nextRequestTime(rates.proofCheck, time, nextProofCheck.get(group)));
    return crypto.verifyCycleProof(...args);
  };
  const next = decide(action, { ...context, crypto: { ...crypto, verifyCycleProof } });
  return typeof next === "string" ? next : earliest;
}

/** Returns whether the request was executed, or another with its number was. */
export function isSupersededNetting(state: ChainState, action: NettingOrder | SettleCycle): boolean {
  if (action.kind !== "settle-cycle") return action.sequence < (memberOf(state, action)?.sequence ?? 0);
  const group = groupOf(state, action);
  return group !== undefined && action.cycle <= lastCycle(group);
}

function notBefore(state: ChainState, action: NettingAction): number {
  if (action.kind === "settle-cycle") return groupOf(state, action)?.notBefore ?? 0;
  const member = "bic" in action ? memberOf(state, action) : undefined;
  const writer = action.kind === "register-netting-writer" ? member?.writer : undefined;
  return Math.max(member?.notBefore ?? 0, writer?.notBefore ?? 0);
}

/** Returns the group after the action, or why it is refused. Changes nothing. */
function decide(
  action: Exclude<NettingAction, { kind: "open-netting-group" }>,
  context: Context,
): NettingGroup | string {
  const group = groupOf(context.state, action);
  if (!group || group.closedAt !== undefined) return `no netting group ${action.group} is open`;
  if ("currency" in action && action.currency && action.currency !== group.currency)
    return `the group's currency is ${group.currency}`;
  const maturesAt = context.time + 1_000 * group.noticeSeconds;
  switch (action.kind) {
    case "change-netting-group": {
      const { agent = group.agent, auditorKey = group.auditorKey, terms } = action;
      const change = terms ? { maturesAt, terms } : group.change;
      return (terms && checkTerms(terms, group, context)) || { ...group, agent, auditorKey, change };
    }
    case "close-netting-group":
      return { ...group, change: { maturesAt } };
    case "retire-netting-member": {
      const member = group.members.find(({ bic }) => bic === action.member);
      return member ? retireMember(group, member, context.time) : `${action.member} is not a member of ${group.name}`;
    }
    case "settle-cycle":
      return context.authority === "agent" ? decideCycle(group, action, context) : "only the agent submits cycles";
    default:
      return decideOrder(group, action, maturesAt, context);
  }
}

function openGroup(action: ActionOf<"open-netting-group">, context: Context): ActionResult {
  const { group: name, currency, agent, auditorKey, terms } = action;
  const { state, accounts, time } = context;
  const kept = state.netting ?? [];
  if (kept.some((group) => group.name === name)) return refuse(`${name} is open, or was closed recently`);
  if (kept.length >= maxGroups) return refuse("the chain's table of netting groups is full");
  const empty = { name, currency, agent, auditorKey, openedAt: time, members: [], cycles: [], notBefore: 0 };
  const invalid = checkTerms(terms, empty, context);
  if (invalid !== "") return refuse(invalid);
  const members = membersUnder(terms, empty, mainAccounts(state, accounts), time);
  return grant({ ...state, netting: [...kept, { ...empty, ...terms, members }] });
}

function checkTerms(
  terms: GroupTerms,
  { members, currency }: Pick<NettingGroup, "members" | "currency">,
  { state, accounts }: Context,
): string {
  const bics = terms.members.map(({ bic }) => bic);
  if (new Set(bics).size < bics.length) return "a member is named twice";
  if (members.some(({ bic }, index) => bics[index] !== bic))
    return "list the present members first and in order; mark those that leave as retired";
  if (terms.requireProof && !terms.verifyingKey) return "requireProof needs a verifying key";
  const unknown = bics.find((bic) => mainAccounts(state, accounts)(bic, currency).account < 0);
  return unknown ? `${unknown} has no main account in ${currency}` : "";
}

function decideOrder(
  group: NettingGroup,
  order: NettingOrder,
  maturesAt: number,
  context: Context,
): NettingGroup | string {
  const { time } = context;
  const member = memberOf(context.state, order);
  if (context.authority !== "institution") return "only the member itself gives this order";
  if (!member || member.retired) return `${order.bic} is not a member of ${group.name}`;
  if (order.sequence !== member.sequence) return `the next order of ${order.bic} has the sequence ${member.sequence}`;
  if (order.expiresAt < time) return "the order has expired";
  // A refused order keeps its sequence, so it could be replayed for as long as it is valid.
  if (order.expiresAt > time + dayMs) return "the order must expire within a day";
  const changed = applyOrder(member, order, maturesAt, context);
  if (typeof changed === "string") return changed;
  const turn = {
    sequence: member.sequence + 1,
    notBefore: nextRequestTime(requestRates.institution, time, member.notBefore),
  };
  return {
    ...group,
    members: group.members.map((each) => (each === member ? { ...changed, ...turn } : each)),
  };
}

function applyOrder(
  member: NettingMember,
  order: NettingOrder,
  maturesAt: number,
  context: Context,
): NettingMember | string {
  switch (order.kind) {
    case "prefund-netting":
      return (
        checkFunds(context.accounts, member.account, order.amount) || {
          ...member,
          balance: member.balance + order.amount,
        }
      );
    case "give-netting-notice":
      return { ...member, notice: { maturesAt, withdraw: order.withdraw ?? member.notice?.withdraw ?? 0 } };
    case "register-netting-writer":
      return registerWriter(member, order, context);
    case "renew-netting-journal":
      return renewed(member);
  }
}

/** A writer cannot know all that its predecessor signed or reserved, so both end here. */
function registerWriter(
  member: NettingMember,
  { writer }: ActionOf<"register-netting-writer">,
  context: Context,
): NettingMember {
  const { bic, writer: current, writerRevoked } = member;
  const fence = nextFence(newestWriters(context.state.netting).get(bic), writer.id, context);
  const hasPredecessor = current ? current.id !== writer.id : writerRevoked;
  return {
    ...(hasPredecessor ? fenced(member) : member),
    writer: { ...writer, fence, notBefore: nextRequestTime(rates.writer, context.time, current?.notBefore) },
    writerRevoked: undefined,
  };
}

function checkFunds(accounts: Accounts, account: number, amount: number): string {
  const { balance, debitCap } = accounts.fields(account);
  const held = accounts.columns.held[account]! + amount;
  if (held > maxBalance || balance - held < -debitCap) return "the account's available funds do not cover the amount";
  return needsReserved(accounts.columns, account, amount, "other")
    ? "the funds that would cover the amount are reserved for urgent or instant payments"
    : "";
}

function decideCycle(
  group: NettingGroup,
  cycle: SettleCycle,
  { state, accounts, crypto, height, time }: Context,
): NettingGroup | string {
  const institutionOf = (bic: string) => state.institutions.find((each) => each.bic === bic)!;
  const next = settleCycle(group, cycle, {
    chainId: state.chainId,
    height,
    time,
    checkMember: (member, debit) => checkDebit(accounts, dayOf(time, state.calendars[group.currency]), member, debit),
    isSignedBy(bic, digest, signature) {
      const institution = institutionOf(bic);
      const overlapping = institution.retired?.filter(({ until }) => time < until) ?? [];
      return [institution, ...overlapping].some(({ key }) =>
        crypto.verifySignature(hexToBytes(key), digest, signature),
      );
    },
    verifyCycleProof(...args) {
      if (!crypto.verifyCycleProof) throw new Error("the verifier of netting proofs is not loaded");
      return crypto.verifyCycleProof(...args);
    },
  });
  if (typeof next === "string") return next;
  const { balance, held } = accounts.columns;
  const full = group.members.find(
    ({ account }, index) => Math.max(balance[account]!, held[account]!) + cycle.positions[index]!.net > maxBalance,
  );
  return full
    ? `the balance of ${full.bic} would not fit`
    : { ...next, notBefore: nextRequestTime(rates.agent, time, group.notBefore) };
}

/** Returns the block time at which the next notice matures, ms; infinite if there is none. */
export function nextMaturity({ netting = [] }: ChainState): number {
  const notices = netting.flatMap(({ change, members }) => [change, ...members.map(({ notice }) => notice)]);
  return Math.min(...notices.flatMap((each) => each?.maturesAt ?? []));
}

/** Returns the state after the notices that are due at this block time, ms, and releases their holds. */
export function matureNetting(state: ChainState, accounts: Accounts, table: PendingTable, time: number): ChainState {
  const { netting: before } = state;
  if (!before) return state;
  // A former member's gateways ask its writer for duplicates this long.
  const keptMs = Math.max(closedGroupMs, state.duplicateWindow);
  const netting = before
    .filter(({ closedAt = time }) => time - closedAt < keptMs)
    .map((group) => releaseRetired(matureNotices(group, time, mainAccounts(state, accounts)), time - keptMs));
  if (before.every((group, index) => group === netting[index])) return state;
  holdPrefunding(table, before, netting);
  return { ...state, netting: netting.length > 0 ? netting : undefined };
}

/** Makes the accounts' holds follow the members' balances. */
export function holdPrefunding(table: PendingTable, before: ChainState["netting"], after: ChainState["netting"]): void {
  if (before === after) return;
  for (const { members } of before ?? []) for (const { account, balance } of members) table.hold(account, -balance);
  for (const { members } of after ?? []) for (const { account, balance } of members) table.hold(account, balance);
}

/** The part of the executed state that the driver reads between two blocks. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { computeThresholds } from "../../../protocol/consensus/voting-power.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { calendarOf, dayOf } from "../../../protocol/ledger/payments/open-days.ts";
import { instantReserve } from "../../../protocol/ledger/payments/reservations.ts";
import { currencyByNumber } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../../../protocol/ledger/state/accounts/settings.ts";
import { businessDayAt, type Calendar } from "../../../protocol/ledger/state/business-days.ts";
import { banksWithWriter } from "../../../protocol/ledger/state/extension-sections.ts";
import { encodePolicy } from "../../../protocol/ledger/state/institutions/policy.ts";
import { waitsForHub } from "../../../protocol/ledger/state/links/timing.ts";
import { decodeTotals } from "../../../protocol/ledger/state/links/totals.ts";
import type { AccountStates, BankShare, Directory, DirectoryInstitution, Horizon } from "../service-interfaces.ts";

export interface ChainView {
  /** Returns whether the institution exists and is not suspended. */
  isActive(institution: number): boolean;
  /**
   * Returns the institution's ed25519 keys that are valid at this block time, even while it is suspended. Execution
   * compares signatures with these.
   */
  keysAt(institution: number, time: number): readonly Uint8Array[];
  /** Returns the ed25519 key that signs bundles for the institution; undefined if it has none or is suspended. */
  delegateOf(institution: number): Uint8Array | undefined;
  /** Returns the name of a zone by its index in messages; index 0 is "". Undefined if the chain has no such zone. */
  zoneName(index: number): string | undefined;
  /** Longest life of a message, ms of block time. */
  readonly expiryWindow: number;
  /** Time of the newest executed block, or the anchor's. */
  readonly time: number;
  readonly checkShare: SettlementLedger["checkShare"];
  readonly checkIdRoom: SettlementLedger["checkIdRoom"];
  readonly lacksCover: SettlementLedger["lacksCover"];
  readonly judgePacket: SettlementLedger["judgePacket"];
  shares(): readonly BankShare[];
  horizon(): Horizon;
  directory(): Directory;
  accounts(institution: number): AccountStates;
}

interface KeyedInstitution extends DirectoryInstitution {
  /** Each key is valid until block time `until`, ms; newest first. */
  readonly keys: readonly { readonly key: Uint8Array; readonly until: number }[];
}

/** `restored`: where the chain comes from, if its genesis document restores another one. */
export function createChainView(
  ledger: () => SettlementLedger,
  time: () => number,
  restored?: Directory["restored"],
): ChainView {
  let source: SettlementLedger["state"]["institutions"] | undefined;
  let institutions: readonly KeyedInstitution[] = [];
  let directory: { readonly height: number; readonly value: Directory } | undefined;

  /** Keys are parsed again only when governance has changed an institution: the ledger then has a new array. */
  function getInstitutions(): readonly KeyedInstitution[] {
    const now = ledger().state.institutions;
    if (now === source) return institutions;
    source = now;
    institutions = now.map((institution, index) => {
      const { bic, access, suspended, reachableParties = [], retired = [], delegate } = institution;
      const key = hexToBytes(institution.key);
      const keys = [
        { key, until: Number.POSITIVE_INFINITY },
        ...retired.toReversed().map((before) => ({ key: hexToBytes(before.key), until: before.until })),
      ];
      return {
        index,
        bic,
        key,
        ...(access && { access }),
        policy: encodePolicy(institution),
        ...(institution.policyRevision && { policyRevision: institution.policyRevision }),
        ...(institution.lei && { lei: institution.lei }),
        ...(institution.secondReference && { secondReference: institution.secondReference }),
        ...(institution.formerReferences && { formerReferences: institution.formerReferences }),
        ...(institution.hasNetted && { hasNetted: true }),
        ...(institution.home && { home: institution.home }),
        ...(institution.firstHome && { firstHome: institution.firstHome }),
        ...(institution.moves && { moves: institution.moves, formerHomes: institution.formerHomes }),
        suspended,
        reachableParties,
        keys,
        delegate: delegate && {
          key: hexToBytes(delegate.key),
          decides: delegate.decides === true,
          limits: delegate.limits.map(({ currency, perPaymentLimit }) => {
            return { currency, payment: BigInt(perPaymentLimit) };
          }),
        },
      };
    });
    return institutions;
  }

  return {
    isActive: (institution) => getInstitutions()[institution]?.suspended === false,
    keysAt: (institution, at) =>
      (getInstitutions()[institution]?.keys ?? []).filter(({ until }) => at < until).map(({ key }) => key),
    delegateOf(institution) {
      const { suspended, delegate } = getInstitutions()[institution] ?? {};
      return suspended ? undefined : delegate?.key;
    },
    zoneName: (index) => (index === 0 ? "" : ledger().state.zones[index - 1]),
    get expiryWindow() {
      return ledger().state.expiryWindow;
    },
    get time() {
      return time();
    },
    judgePacket: (packet) => ledger().judgePacket(packet),
    checkShare: (message) => ledger().checkShare(message),
    checkIdRoom: (message, freeIds) => ledger().checkIdRoom(message, freeIds),
    lacksCover: (message) => ledger().lacksCover(message),
    shares: () => ledger().state.institutions.map(({ bic }, i) => ({ bic, ...ledger().shareUse(i)! })),
    horizon: () => ({ forgottenUntil: ledger().forgottenUntil, height: ledger().executed.height, time: time() }),
    directory() {
      const { height } = ledger().executed;
      if (directory?.height !== height)
        directory = { height, value: directoryOf(ledger(), getInstitutions(), restored, time()) };
      return directory.value;
    },
    accounts: (institution) => accountsOf(ledger(), institution, time()),
  };
}

/** Nearly every call and every block of a stream needs the institutions, and few the accounts, which may be many. */
function directoryOf(
  ledger: SettlementLedger,
  institutions: readonly DirectoryInstitution[],
  restored: Directory["restored"],
  time: number,
): Directory {
  const { state } = ledger;
  let accounts: Directory["accounts"] | undefined;
  const { members, faultModel } = state.set;
  return {
    chainId: state.chainId,
    institutions,
    restored,
    get accounts() {
      accounts ??= directoryAccountsOf(ledger);
      return accounts;
    },
    banksWithWriter: banksWithWriter(state),
    links: state.links,
    awaitsHub: waitsForHub(state.links, time),
    calendars: state.calendars,
    zones: state.zones,
    expiryWindow: state.expiryWindow,
    duplicateWindow: state.duplicateWindow,
    members: members.map(({ id, power, region, zones }) => ({ seat: id, power, region, zones })),
    faultPower: computeThresholds(members, faultModel).fault,
    leaders: ledger.epochConfig,
  };
}

function directoryAccountsOf({ state, accounts }: SettlementLedger): Directory["accounts"] {
  return Array.from({ length: accounts.count }, (_, index) => {
    const account = accounts.committed(index);
    const { institution, currency, balance, debitCap } = account;
    return {
      index,
      institution,
      currency: currencyByNumber(currency)?.code ?? "",
      balance: BigInt(balance),
      debitCap: BigInt(debitCap),
      ...mapFlags((name) => account[name] ?? false),
      ...labelOf(state, index),
    };
  });
}

function labelOf({ accountLabels }: SettlementLedger["state"], index: number) {
  const { name = "", iban = "" } = accountLabels[index] ?? {};
  return { name, iban };
}

/** Sums of a queue or a schedule may exceed what a reply can hold. */
const atMostU64 = (sum: bigint) => (sum < 2n ** 64n ? sum : 2n ** 64n - 1n);

function liquidityOf({ accounts, state, pending, liquidity }: SettlementLedger, index: number, time: number) {
  const { urgentReservation: urgent, instantReservation: instant, floor, ceiling } = liquidity.committed(index);
  const { held, heldForPayments, queued, queuedPayments } = pending.totals(index);
  const today = businessDayAt(calendarOf(state.calendars, accounts.columns.currency[index]!), time);
  const due = pending.dueSums.on(index, today);
  const optional = (amount: number | undefined) => (amount === undefined ? undefined : BigInt(amount));
  return {
    held: BigInt(held),
    queued: atMostU64(queued),
    queuedPayments,
    urgentReservation: BigInt(urgent.amount),
    urgentRemaining: BigInt(urgent.left),
    instantReservation: BigInt(instant.amount),
    instantRemaining: BigInt(instantReserve(instant.left, heldForPayments)),
    floor: optional(floor.amount),
    ceiling: optional(ceiling.amount),
    dueScheduled: atMostU64(due.scheduled),
    dueUnderReview: atMostU64(due.underReview),
    dueIncoming: atMostU64(due.incoming),
  };
}

function accountsOf(ledger: SettlementLedger, institution: number, time: number): AccountStates {
  const { accounts, executed, state, shareUse } = ledger;
  const limit = (amount: number) => (Number.isFinite(amount) ? BigInt(amount) : undefined);
  const swept = decodeTotals(state.links?.swept ?? "");
  const own = Array.from({ length: accounts.count }, (_, index) => ({ index, ...accounts.committed(index) }));
  return {
    height: executed.height,
    time,
    shareUse: shareUse(institution),
    accounts: own
      .filter((account) => account.institution === institution)
      .map(({ index, currency, balance, day, dayTotal, ...settings }) => ({
        index,
        currency: currencyByNumber(currency)?.code ?? "",
        balance: BigInt(balance),
        ...(state.links && { swept: swept[index] ?? 0n }),
        ...mapAmounts((name) => BigInt(settings[name])),
        ...mapLimits((name) => limit(settings[name])),
        paidToday: BigInt(day === dayOf(time, calendarOf(state.calendars, currency)) ? dayTotal : 0),
        ...describeOpenDay(calendarOf(state.calendars, currency), time),
        ...liquidityOf(ledger, index, time),
        ...labelOf(state, index),
      })),
  };
}

function describeOpenDay(calendar: Calendar, time: number) {
  const { date, closesAt, customerCutOff } = businessDayAt(calendar, time);
  return {
    businessDate: date,
    closesAt: BigInt(closesAt),
    ...(customerCutOff !== undefined && { customerCutOff: BigInt(customerCutOff) }),
    nextBusinessDate: businessDayAt(calendar, closesAt).date,
  };
}

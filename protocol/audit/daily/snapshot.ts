/**
 * The daily snapshot that an auditor signs: ledger totals under a certified root, the validators, and the root's proof.
 */
import { utcDayOf } from "../../../lib/utc-day.ts";
import { decodeHeader } from "../../codec/block.ts";
import type { SettlementLedger } from "../../ledger/block-execution.ts";
import { dayOf } from "../../ledger/payments/open-days.ts";
import { type FinalityDocument, verifyFinality } from "../../ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../ledger/proofs/settlement-proof.ts";
import { currencyByNumber } from "../../ledger/state/accounts/currencies.ts";
import { type DailySnapshot, dailySnapshotSchema } from "./snapshot-schema.ts";

export type { DailySnapshot };

type DayTotal = DailySnapshot["totals"][number];

/** Share of a limit from which it is listed. */
const nearlyUsed = 0.9;

/** `ledger` is the state at the root that `finality` proves. */
export function buildDailySnapshot(
  { state, accounts }: Pick<SettlementLedger, "state" | "accounts">,
  { height, time, stateRoot }: Pick<DailySnapshot, "height" | "time" | "stateRoot">,
  finality: FinalityDocument,
): DailySnapshot {
  const all = new Map<string, DayTotal>();
  const institutions = state.institutions.map(({ bic, suspended }) => ({
    bic,
    suspended,
    accounts: new Map<string, DayTotal>(),
  }));
  const limits: DailySnapshot["limits"] = [];
  for (let i = 0; i < accounts.count; i++) {
    const { institution, currency: number, balance, day, dayTotal, perDayLimit, debitCap } = accounts.fields(i);
    const currency = currencyByNumber(number)?.code ?? String(number);
    // The business day of this date may have closed hours ago.
    const paid = day === dayOf(time) || day === dayOf(time, state.calendars[currency]) ? dayTotal : 0;
    const bic = institutions[institution]?.bic ?? "";
    for (const [of, limit, used] of [
      ["day", perDayLimit, paid],
      ["debt", debitCap, -balance],
    ] as const)
      if (used > 0 && used >= nearlyUsed * limit) limits.push({ bic, currency, of, limit, used });
    for (const totals of [all, institutions[institution]?.accounts]) {
      const before = totals?.get(currency);
      totals?.set(currency, { currency, balance: (before?.balance ?? 0) + balance });
    }
  }
  return {
    chainId: state.chainId,
    day: utcDayOf(time),
    height,
    time,
    stateRoot,
    settledPayments: state.settledPayments,
    totals: [...all.values()],
    institutions: institutions.map((each) => ({ ...each, accounts: [...each.accounts.values()] })),
    limits,
    epoch: state.set.epoch,
    members: state.set.members.map(({ id, region, power, zones }) => ({ seat: id, region, power, zones: [...zones] })),
    offenders: [...state.set.offenders],
    degradedRegions: [...state.coverage.degraded],
    finality,
  };
}

/** The head of a validator's audit trail. */
export interface TrailInDay {
  readonly seat: string;
  /** Number of entries. */
  readonly size: number;
  /** Hexadecimal. */
  readonly root: string;
}

/**
 * Returns the newest head of each validator that led one of the day's proven blocks. `day` comes from
 * `verifyDailySnapshot`.
 */
export function collectTrailHeads({ finality, members, epoch }: DailySnapshot): readonly TrailInDay[] {
  const found = new Map<string, TrailInDay>();
  for (const text of (finality as FinalityDocument).headers) {
    const header = decodeHeader(Buffer.from(text, "hex"));
    if (header.kind === "refused" || header.value.epoch !== epoch) continue;
    const { trail, proposer } = header.value;
    const seat = members[proposer]?.seat;
    if (trail && seat !== undefined) found.set(seat, { seat, size: trail.size, root: trail.root });
  }
  return [...found.values()];
}

/** Returns the snapshot if it is proven from this genesis; otherwise the reason why not. */
export function verifyDailySnapshot(value: unknown, anchor: TrustAnchor): DailySnapshot | string {
  const parsed = dailySnapshotSchema.safeParse(value);
  if (!parsed.success) return "it is no snapshot of a day";
  const day = parsed.data;
  if (day.chainId !== anchor.config.chainId) return "it is of another chain";
  const proof = verifyFinality(day.finality, anchor);
  if (proof.kind === "refused") return `its state root is not proven: ${proof.reason}`;
  const header = proof.headers[0];
  const matches = header?.root === day.stateRoot && header.rootHeight === day.height && header.time === day.time;
  return matches ? day : "its state root is not the one that was certified";
}

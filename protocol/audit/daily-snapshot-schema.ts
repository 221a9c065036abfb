/** Schema of the daily snapshot that an auditor signs. */
import { z } from "zod";

const amount = z.int();
const digest = z.string().regex(/^[0-9a-f]{64}$/);
const count = z.int().min(0);
const names = z.array(z.string());
const totals = z.array(z.strictObject({ currency: z.string(), balance: amount, paid: amount }));

export const dailySnapshotSchema = z.strictObject({
  chainId: digest,
  /** UTC day, `YYYY-MM-DD`, of the block whose header has the root. */
  day: z.iso.date(),
  height: count,
  /** Time of that block, ms since the Unix epoch. */
  time: count,
  stateRoot: digest,
  /** Number of payments settled since genesis. */
  settledPayments: count,
  /** Minor units: sum of all balances in the currency, and what was paid from them so far on that day. */
  totals,
  institutions: z.array(z.strictObject({ bic: z.string(), suspended: z.boolean(), accounts: totals })),
  /**
   * Number of the day's payments by residency zone, rejected ones included; "" is no zone. Absent if the auditor's trails lacked
   * a block of the day.
   */
  zones: z.array(z.strictObject({ zone: z.string(), payments: count })).optional(),
  /**
   * Blocks of the day, views that ended without one, and the longest time between two blocks, ms. Absent when `zones` is.
   */
  blocks: z.strictObject({ final: count, viewsWithout: count, longestPause: count }).optional(),
  /** Limits of which nine tenths or more were used, minor units: by the payments of the day, or by debt at its end. */
  limits: z.array(
    z.strictObject({ bic: z.string(), currency: z.string(), of: z.enum(["day", "debt"]), limit: amount, used: amount }),
  ),
  epoch: count,
  members: z.array(
    z.strictObject({
      seat: z.string(),
      region: z.string(),
      power: z.int(),
      /** Residency zones whose private data the member may hold. */
      zones: names,
    }),
  ),
  /**
   * Seats that joined or left on that day, or got other keys, power, regions or zones; `time` is that of a block which the
   * new set made final.
   */
  changes: z.array(z.strictObject({ epoch: count, time: count, joined: names, left: names, changed: names })),
  /** Seats proven to have equivocated in the epoch, and regions that settlement does not wait for. */
  offenders: names,
  degradedRegions: names,
  /** Proof from genesis that the block is final, with later blocks, whose headers name the heads of audit trails. */
  finality: z.unknown(),
});
export type Day = z.infer<typeof dailySnapshotSchema>;

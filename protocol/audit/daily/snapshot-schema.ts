/** Schema of the state at a day's last checkpoint, which is part of a signed day. */
import { z } from "zod";

const amount = z.int();
const digest = z.string().regex(/^[0-9a-f]{64}$/);
const count = z.int().min(0);
const names = z.array(z.string());
const totals = z.array(z.strictObject({ currency: z.string(), balance: amount }));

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
  /** Minor units: sum of all balances in the currency. */
  totals,
  institutions: z.array(z.strictObject({ bic: z.string(), suspended: z.boolean(), accounts: totals })),
  /**
   * Blocks since midnight, views that ended without one, and the longest time between two blocks, ms. Absent if the
   * auditor's trails lacked a block.
   */
  blocks: z.strictObject({ final: count, viewsWithout: count, longestPause: count }).optional(),
  /** Limits of which nine tenths or more were used, minor units: by the payments of the day, or by debt. */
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
  /** Seats proven to have equivocated in the epoch, and regions that settlement does not wait for. */
  offenders: names,
  degradedRegions: names,
  /** Proof from genesis that the block is final, with later blocks, whose headers name the heads of audit trails. */
  finality: z.unknown(),
});
export type DailySnapshot = z.infer<typeof dailySnapshotSchema>;

/** The document that an auditor signs for a UTC day (docs/reference/formats.md, Signed day). */
import { z } from "zod";
import { canonicalJson, parseCanonicalJson } from "../../ledger/canonical-json.ts";
import { dailySnapshotSchema } from "./snapshot-schema.ts";

const count = z.int().min(0);
/** Minor units as decimal digits: a day's turnover may exceed 2^53. */
const sum = z.string().regex(/^(0|[1-9]\d{0,39})$/);

export const daySchema = z.strictObject({
  chainId: dailySnapshotSchema.shape.chainId,
  /** `YYYY-MM-DD`. Every block belongs to the UTC day of its time. */
  day: z.iso.date(),
  /** False if the archive did not reach the day's end yet. */
  hasEnded: z.boolean(),
  totals: z.array(z.strictObject({ currency: z.string(), payments: count, paid: sum })),
  accounts: z.array(z.strictObject({ bic: z.string(), currency: z.string(), paid: sum, received: sum })),
  /** Settled payments by residency zone; "" is no zone. */
  zones: z.array(z.strictObject({ zone: z.string(), payments: count })),
  /** Granted transactions, such as funding and changes of validators. `action`: canonical JSON. */
  governance: z.array(z.strictObject({ height: count, time: count, action: z.string() })),
  /** The state at the day's last checkpoint; absent if the auditor had none. */
  snapshot: dailySnapshotSchema.optional(),
  /** The archive's newest post-quantum seal at signing, base64; absent if none followed from the auditor's anchor. */
  seal: z.base64().optional(),
});
export type Day = z.infer<typeof daySchema>;

const signedDaySchema = z.strictObject({ report: daySchema, note: z.string() });
export type SignedDay = z.infer<typeof signedDaySchema>;

/** Returns the name of the log whose only entry is the day. */
export const dayOrigin = ({ chainId, day }: Day) => `validator-swarm/${chainId}/day/${day}`;

/** Returns the signed bytes of a day, or the file of a signed day. */
export const encodeDay = (day: Day | SignedDay): Uint8Array => Buffer.from(canonicalJson(day));

/** Returns undefined unless the file is canonical: a repeated or added field would show figures that are not signed. */
export const decodeSignedDay = (file: Uint8Array): SignedDay | undefined =>
  signedDaySchema.safeParse(parseCanonicalJson(file)).data;

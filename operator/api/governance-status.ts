/** `status.governance`, and the annotation by which users hand signed transactions to the operator. */
import { z } from "zod";
import { controlNameSchema } from "../../protocol/ledger/state/institutions/controls.ts";
import { maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";

const count = (description: string) => z.int().min(0).meta({ description });
const text = (length: number, description: string) => z.string().max(length).meta({ description });
const keys = (description: string) => z.array(z.string().max(64)).max(32).meta({ description });

/** Transactions that the operator relays at once, and outcomes that the status keeps. */
export const maxSubmissions = 8;
export const maxOutcomes = 16;
export const maxListedProposals = 256;

const holder = z.strictObject({
  name: text(63, "Name of the site; empty for all seats without one."),
  owner: text(64, "Public key of its owner.").optional(),
  operator: text(64, "Public key of its operator.").optional(),
  power: count("Voting power that it holds."),
  weight: count("Voting power that it is granted."),
  zones: keys("Residency zones whose private data it may hold."),
});

const seat = z.strictObject({
  id: text(63, "Name of the seat."),
  site: text(63, "Name of its holder."),
  power: count("Voting power."),
  zones: keys("Residency zones whose private data it may hold."),
});

const proposal = z.strictObject({
  id: text(64, "Digest that approvals sign, hexadecimal."),
  summary: text(256, "What it does, in one line."),
  expiresAt: text(32, "When it lapses, RFC 3339."),
  approvals: keys("Public keys that have approved it."),
  document: text(65_536, "The proposal as JSON. Unset if the status has no room for it.").optional(),
});

export const transaction = z.strictObject({
  id: text(64, "ID that its submitter chose."),
  outcome: z.enum(["Pending", "Recorded", "Granted", "Refused", "Superseded"]).meta({
    description:
      "Recorded: the proposal needs more approvals. Superseded: a later order of the same key was executed first.",
  }),
  message: text(1_024, "Reason, or what the transaction waits for; may be empty."),
});

export const governance = z.strictObject({
  threshold: count("Number of approvals that a proposal needs."),
  keys: keys(
    "Ed25519 or hybrid public keys that govern everything, hexadecimal. Empty: no key can change money or institutions.",
  ),
  faultModel: z.enum(["Byzantine", "Crash"]).optional().meta({ description: "The chain's fault model." }),
  holders: z
    .array(holder)
    .max(maxMembers + 1)
    .optional()
    .meta({ description: "Holders of voting power, with their keys." }),
  seats: z.array(seat).max(maxMembers).optional().meta({ description: "The seats to which proposed changes apply." }),
  proposals: z.array(proposal).max(maxListedProposals).optional().meta({ description: "Open proposals." }),
  transactions: z
    .array(transaction)
    .max(maxOutcomes)
    .optional()
    .meta({ description: "The last transactions that users submitted through this swarm." }),
});

export const maxAnnouncedChanges = 128;
export const maxAnnouncedValue = 512;

const announcedChange = z.strictObject({
  bic: text(11, "BIC of the bank."),
  control: controlNameSchema.meta({ description: "The control that is weakened." }),
  value: text(maxAnnouncedValue, "Its next value as JSON, cut if it is long. `swarm bank policy` shows all of it."),
  dueAt: text(32, "When it takes effect, RFC 3339."),
  by: z.enum(["bank", "governance"]).meta({ description: "Who has ordered it." }),
});
export type AnnouncedChange = z.infer<typeof announcedChange>;

/** `status.announcedChanges`. */
export const announcedChanges = z.array(announcedChange).max(maxAnnouncedChanges).optional().meta({
  description:
    "Changes that weaken a bank's control, and can be cancelled until they are due (docs/operations/controls.md). Unset while there is none.",
});

/** Only programs need these, to say what a proposal would change. They are kept outside the status. */
export const memberFields = { faultModel: true, holders: true, seats: true } as const;

export interface Submission {
  /** Chosen anew for each attempt, so that the same bytes can be tried again after a refusal. */
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** Writes the annotation: `ID:BASE64` for each, separated by spaces. */
export const formatSubmissions = (all: readonly Submission[]): string =>
  all.map(({ id, bytes }) => `${id}:${Buffer.from(bytes).toString("base64")}`).join(" ");

/** Reads the annotation's first `maxSubmissions` entries. A malformed one has bytes that are no transaction. */
export function parseSubmissions(annotation = ""): readonly Submission[] {
  return (annotation.match(/\S+/g) ?? []).slice(0, maxSubmissions).map((entry) => {
    const [id = "", encoded = ""] = entry.split(":");
    return { id: id.slice(0, 64), bytes: Buffer.from(encoded, "base64") };
  });
}

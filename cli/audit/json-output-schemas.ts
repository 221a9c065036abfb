/** JSON output of `swarm audit`. */
import { z } from "zod";
import { daySchema } from "../../protocol/audit/daily/signed-day.ts";
import { count, flag, text } from "../output/schema-fields.ts";

const damage = z.object({
  kind: z
    .enum(["changed", "left-out", "reordered", "added", "cut"])
    .meta({ description: "What happened to the first damaged record." }),
  entry: count("Number of the record."),
  last: count("Last record that may be the damaged one, if that is not certain."),
  file: text("File of the trail."),
  message: text("Damage in a sentence."),
});

export const trailsResultSchema = z.object({
  trails: z
    .array(
      z.object({
        folder: text("Folder of the trail."),
        origin: text("Name of the trail: chain and seat."),
        verdict: z.enum(["intact", "unproven", "damaged"]).meta({
          description:
            "`intact`: the records are consistent and anchored on chain. `unproven`: they are consistent but not anchored, so their author is unproven.",
        }),
        from: count("First record that is kept."),
        gaps: z
          .array(
            z.object({
              entry: count("First missing record."),
              last: count("Last missing record."),
              since: text("Time of the record before them; null if there is none.").nullable(),
              until: text("Time of the record after them; null if there is none.").nullable(),
              recorded: flag("Whether the trail records that its validator deleted them for space."),
            }),
          )
          .readonly()
          .meta({ description: "Records whose files are missing. The trail is damaged if it does not record that." }),
        size: count("Number of records so far; seals count as records."),
        isPrefix: flag("Whether this is an archive's copy, which another of the folders continues."),
        signed: count("Records below this number are covered by the newest signed checkpoint."),
        sealed: count("Records below this number have seals that match the first key.").nullable(),
        keyProven: flag(
          "Whether the first key is anchored in a final block. If not, an attacker may have replaced it and recomputed all seals.",
        ),
        anchored: z
          .object({
            size: count("Records below this number are as a final block has them, by the trail's hash."),
            height: count("Height of that block; 0: no block has the hash of a trail with this key."),
          })
          .nullable()
          .meta({
            description: "The prefix anchored on chain. Null if the genesis document is missing.",
          }),
        damage: damage.nullable().meta({ description: "Damage; null if the trail is intact." }),
      }),
    )
    .readonly()
    .meta({ description: "Trails, by folder." }),
  missing: z
    .array(
      z.object({
        origin: text("Name of the trail."),
        trail: count("Its number on the validator's volume."),
        size: count("Number of its records that are anchored on chain."),
        height: count("Height of the newest block that has the trail's hash."),
      }),
    )
    .readonly()
    .meta({ description: "Trails of current members that are anchored on chain but were not found." }),
  unconfirmed: z
    .array(z.object({ chainId: text("Hexadecimal."), from: count("Lowest height."), to: count("Highest height.") }))
    .readonly()
    .meta({
      description: "Chains with blocks that retired keys could have forged, because no current anchor confirms them.",
    }),
  contradictions: z
    .array(
      z.object({
        origin: text("Trail that lacks a message which its own validator signed."),
        by: text("Trail that has the message."),
        entry: count("Number of the record there."),
      }),
    )
    .readonly()
    .meta({ description: "Contradictions between two validators' trails: the first message for each pair." }),
});
export type TrailsResult = Readonly<z.infer<typeof trailsResultSchema>>;

export const recordOutputSchema = z.object({
  trail: text("Name of the trail: chain and seat."),
  entry: count("Number of the record in the trail."),
  time: text("Time by that validator's clock."),
  direction: z.enum(["received", "sent", "done"]).meta({
    description: "`received`: from `party`. `sent`: sent to all members. `done`: done by the validator itself.",
  }),
  party: text("Seat that sent the message, or client that called; empty for the validator itself."),
  what: text(
    "Kind of record: `proposal`, `vote`, `certificate`, `relayed`, `batch`, or the name of an administrative action.",
  ),
  vote: text("`notarize`, `nullify` or `finalize`.").optional(),
  epoch: count("Epoch of the validator set.").optional(),
  view: count("View in that epoch.").optional(),
  height: count("Height of the proposed block.").optional(),
  block: text("Hash of the block, hexadecimal.").optional(),
  signers: z
    .array(z.int())
    .readonly()
    .optional()
    .meta({ description: "Members that signed, by position in the epoch's validator set." }),
  batches: z.array(z.string()).readonly().optional().meta({ description: "Digests of the batches in the block." }),
  payments: z.array(z.string()).readonly().optional().meta({ description: "UETRs in the batch, hexadecimal." }),
  act: z
    .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
    .readonly()
    .optional()
    .meta({ description: "Details of an administrative action." }),
});
export type RecordOutput = Readonly<z.infer<typeof recordOutputSchema>>;

const zonedBatch = z.object({
  height: count("Height of the block in which the payments became final."),
  time: text("Time of that block."),
  payments: z.array(z.string()).readonly().nullable().meta({
    description:
      "UETRs, hexadecimal. Null if these trails do not include that of the validator that received the payments.",
  }),
  count: count("Number of payments."),
  members: z
    .array(
      z.object({
        seat: text("Name of the seat."),
        region: text("Its region in the epoch's validator set."),
        signed: flag("Whether it certified that it holds the payloads."),
      }),
    )
    .readonly()
    .meta({ description: "The zone's members at that block. All of them are sent the private payloads." }),
});

const zoneHolder = z.object({
  role: z.enum(["validator", "sender", "reader"]).meta({
    description: "A member of the zone; or a gateway, bank or archiver that submitted or fetched private payloads.",
  }),
  name: text("Seat, or subject of the client's certificate."),
  location: text("Region of the seat, or IP address of the client."),
  since: text("When it was first seen."),
  until: text("Latest time at which it may have got a payload."),
});

export const residencyOutputSchema = z.object({
  zone: text("Name of the residency zone."),
  batch: zonedBatch.optional().meta({ description: "Payments that became final together." }),
  holders: z.array(zoneHolder).readonly().optional().meta({
    description: "In the zone's last line, instead of `batch`: everyone who may hold any of the payments shown.",
  }),
  gaps: z.array(z.string()).readonly().meta({ description: "What these trails do not prove, a sentence each." }),
});
export type ResidencyOutput = Readonly<z.infer<typeof residencyOutputSchema>>;

const span = {
  from: text("ISO 8601."),
  until: text("ISO 8601; null if ongoing.").nullable(),
};

export const incidentOutputSchema = z.object({
  from: text("When the first late payment was received."),
  until: text("When the last late payment became final, or when the trails end."),
  late: z.array(z.string()).readonly().meta({ description: "UETRs of late payments, hexadecimal." }),
  value: z
    .array(
      z.object({
        currency: text("ISO 4217 alphabetic code."),
        payments: count("Late payments in this currency, rejected ones included."),
        amount: text("Their sum, decimal."),
      }),
    )
    .readonly()
    .nullable()
    .meta({
      description: "Value of the late payments, proven by the blocks that have them. Null if a block was not found.",
    }),
  unproven: count("Late payments whose block is in no log or history beside these trails."),
  longest: count("Longest wait, ms."),
  open: z
    .array(z.string())
    .readonly()
    .meta({ description: "Late payments that are in no final block of these trails." }),
  silent: z
    .array(z.object({ seat: text("Seat from which no votes were received, while others' were."), ...span }))
    .readonly()
    .meta({ description: "Members that did not vote." }),
  degraded: z
    .array(z.object({ region: text("Region for which settlement did not wait."), ...span }))
    .readonly()
    .meta({ description: "Degraded regions." }),
  acts: z
    .array(
      z.object({
        time: text("Time by that validator's clock."),
        seat: text("Seat whose trail has the record."),
        party: text("Who did it; empty for the validator itself."),
        act: z
          .record(z.string(), z.union([z.string(), z.number(), z.boolean()]))
          .readonly()
          .meta({ description: "Details of the action." }),
      }),
    )
    .readonly()
    .meta({ description: "Administrative actions, from ten minutes before the incident." }),
});
export type IncidentOutput = Readonly<z.infer<typeof incidentOutputSchema>>;

export const dayResultSchema = z.object({
  valid: flag(
    "Whether both keys of the auditor signed the day, and its state root, if any, is proven from the genesis document.",
  ),
  reason: text("Why the day is not valid.").optional(),
  signedAt: text("When the auditor signed.").optional(),
  report: daySchema.optional().meta({ description: "The signed day; amounts in minor units." }),
});
export type DayResult = Readonly<z.infer<typeof dayResultSchema>>;

/** Schemas of the JSON that the commands of `swarm link` write. */
import { z } from "zod";
import { linkStates } from "../../client/relay-status.ts";
import { amount, count, flag, text } from "../output/schema-fields.ts";

const list = <Item extends z.ZodType>(item: Item, description: string) =>
  z.array(item).readonly().meta({ description });
const bic = text("The bank.");
const currency = text("ISO 4217 code.");
const shard = text("Name of the shard.");

const direction = z.object({
  state: z.enum(linkStates).meta({ description: "As in the swarm's `status.link`." }),
  message: text("Why it is not current; empty if it is."),
  ageSeconds: count("Age of the newest packet taken. Absent while unknown, and before the first.").optional(),
});

export const linkStatusSchema = z.object({
  links: list(
    z.object({
      name: shard,
      toHub: direction.meta({ description: "Packets from the shard to the hub." }),
      fromHub: direction.meta({ description: "Packets from the hub to the shard." }),
    }),
    "The hub's links.",
  ),
  banks: list(
    z.object({ bic, home: text("Where it pays, or is moving to."), moving: flag("If true, it pays nowhere.") }),
    "Banks, as the hub knows them.",
  ),
});
export type LinkStatusResult = z.infer<typeof linkStatusSchema>;

const flow = z.object({
  from: text("The sending chain: `hub`, or a shard."),
  to: text("The receiving chain."),
  bic,
  currency,
  state: z
    .enum(["in-transit", "withheld", "owed"])
    .meta({ description: "`owed`: a debit that the receiving chain has not booked." }),
  amount: amount("Minor units."),
});
export type Flow = z.infer<typeof flow>;

const debt = z.object({ bic, currency, amount: amount("Minor units beyond the debit cap.") });
export type Debt = z.infer<typeof debt>;

export const linkAuditSchema = z.object({
  flows: list(flow, "Accounts whose totals differ at the ends of a link."),
  debts: list(debt, "After a restore: accounts that are overdrawn beyond their debit cap."),
  recovery: list(z.string(), "What the hub waits for after a restore."),
  homes: list(
    z.object({ bic, shard, atShard: text("Its home there."), atHub: text("Its home at the hub.") }),
    "Homes on which chains disagree.",
  ),
  lostBanks: list(
    z.object({ shard, index: count("Index of the bank."), bic, home: text("Its home before its last move, if any.") }),
    "Banks that a shard has and the hub lacks.",
  ),
  lostAccounts: list(
    z.object({
      shard,
      index: count("Index of the account."),
      bic,
      currency,
      name: text("Absent for the main account.").optional(),
    }),
    "Accounts that a shard has and the hub lacks.",
  ),
  restores: list(
    z.object({
      name: text("`hub`, or a shard."),
      chainId: text("The chain that was lost."),
      height: count("Its last block that was kept."),
      settledHeight: count("Its last block known to have settled. There may have been more."),
    }),
    "Restores, newest first for each chain.",
  ),
  problems: list(z.string(), "Directions that are not current."),
  unknown: list(z.object({ name: shard, reason: text("Why.") }), "Shards that could not be audited."),
});
export type LinkAuditResult = z.infer<typeof linkAuditSchema>;

export const linkChangeSchema = z.object({ result: text("What is now the case, in a sentence.") });

/**
 * Parameters of the protocol, with the names, bounds and defaults of the validator's own table (docs/reference/parameters.md).
 */
import { z } from "zod";
import { defaultParameters, parameterTable } from "../../../protocol/consensus/parameters.ts";
import type { Parameters } from "../../../protocol/consensus/types.ts";
import { anyText, mapOf } from "./fields.ts";

type NumericName = { [Name in keyof Parameters]: Parameters[Name] extends number ? Name : never }[keyof Parameters];

function row(name: keyof Parameters) {
  const found = parameterTable.find((each) => each.name === name);
  if (found === undefined) throw new Error(`no parameter ${name}`);
  return found;
}

/** Builds a numeric field. */
function numeric(name: NumericName) {
  const { range, unit, help } = row(name);
  const [least, most] = range;
  if (typeof least !== "number" || typeof most !== "number") throw new Error(`${name} is no number`);
  return z
    .int()
    .min(least)
    .max(most)
    .default(defaultParameters[name])
    .meta({ description: unit === "ms" ? `${help.slice(0, -1)}, ms.` : help });
}

/** Policy by which a view's timeout adapts to the network. */
export const timeoutPolicy = () => z.enum(["ema", "jacobson", "learned"]);

/** `spec.consensus`. */
export const consensus = z
  .strictObject({
    timeoutPolicy: timeoutPolicy()
      .default(defaultParameters.timeoutPolicy)
      .meta({
        description: row("timeoutPolicy").help,
      }),
    minTimeout: numeric("minTimeout"),
    maxTimeout: numeric("maxTimeout"),
    hintTimeout: numeric("hintTimeout"),
    silentViews: numeric("silentViews"),
    idleInterval: numeric("idleInterval"),
    settleInterval: numeric("settleInterval"),
    maxClockDrift: numeric("maxClockDrift"),
    maxBlockBatches: numeric("maxBlockBatches"),
    maxExecutionLag: numeric("maxExecutionLag"),
    suspectBlocks: numeric("suspectBlocks"),
    suspectAfter: numeric("suspectAfter"),
    epochBlocks: numeric("epochBlocks"),
    checkpointInterval: numeric("checkpointInterval"),
    revealInterval: numeric("revealInterval"),
    minReveals: numeric("minReveals"),
    coverage: z
      .strictObject({
        requiredRegions: mapOf(anyText(40), z.int().min(1).max(64_000_000), 96).optional().meta({
          description:
            "Least voting power that must sign from each region before a block is settled. Default: 1 from every region.",
        }),
      })
      .prefault({})
      .meta({ description: "Signatures that settlement waits for in addition to a quorum." }),
  })
  .prefault({});

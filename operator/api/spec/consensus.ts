/**
 * Parameters of the protocol, with the names, bounds and defaults of the validator's own table (docs/reference/parameters.md).
 */
import { z } from "zod";
import { defaultParameters, operatorRanges, parameterTable } from "../../../protocol/consensus/parameters.ts";
import type { Parameters } from "../../../protocol/consensus/types.ts";
import { anyText, integer, mapOf } from "./schema-field-builders.ts";

type NumericName = { [Name in keyof Parameters]: Parameters[Name] extends number ? Name : never }[keyof Parameters];

function findParameter(name: keyof Parameters) {
  const found = parameterTable.find((each) => each.name === name);
  if (found === undefined) throw new Error(`no parameter ${name}`);
  return found;
}

/** Builds a numeric field. */
function numericField(name: NumericName) {
  const { range, unit, help, scope } = findParameter(name);
  const [min, max] = range;
  if (typeof min !== "number" || typeof max !== "number") throw new Error(`${name} is no number`);
  const allowed = scope === "governed" ? operatorRanges[name] : undefined;
  const limit = allowed ? ` On a running chain, values outside ${allowed.join(" to ")} need the governance keys.` : "";
  return integer(min, max)
    .default(defaultParameters[name])
    .meta({ description: (unit === "ms" ? `${help.slice(0, -1)}, ms.` : help) + limit });
}

/** Policy by which a view's timeout adapts to the network. */
export const timeoutPolicy = () => z.enum(["ema", "jacobson", "learned"]);

/** `spec.consensus.advanced`: the settings that no sample or operations guide asks anyone to change. */
const advanced = z.strictObject({
  maxTimeout: numericField("maxTimeout"),
  silentViews: numericField("silentViews"),
  idleInterval: numericField("idleInterval"),
  tickInterval: numericField("tickInterval"),
  settleInterval: numericField("settleInterval"),
  maxPace: numericField("maxPace"),
  maxClockDrift: numericField("maxClockDrift"),
  maxBlockBatches: numericField("maxBlockBatches"),
  maxExecutionLag: numericField("maxExecutionLag"),
  suspectBlocks: numericField("suspectBlocks"),
  suspectAfter: numericField("suspectAfter"),
  reputationMargin: numericField("reputationMargin"),
  epochBlocks: numericField("epochBlocks"),
  revealInterval: numericField("revealInterval"),
  minReveals: numericField("minReveals"),
  gossip: z.enum(["proposals", "all"]).default("proposals").meta({
    description:
      "Consensus messages that are published on gossipsub. With `proposals`, votes, certificates and retransmissions use direct streams, which takes less CPU time.",
  }),
});

/** `spec.consensus`. */
export const consensus = z
  .strictObject({
    timeoutPolicy: timeoutPolicy()
      .default(defaultParameters.timeoutPolicy)
      .meta({
        description: findParameter("timeoutPolicy").help,
      }),
    minTimeout: numericField("minTimeout"),
    maxTimeGap: numericField("maxTimeGap"),
    aggregators: numericField("aggregators"),
    checkpointInterval: numericField("checkpointInterval"),
    coverage: z
      .strictObject({
        requiredRegions: mapOf(anyText(40), integer(1, 64_000_000), 96).optional().meta({
          description:
            "Minimum voting power that must sign from each region before a block is settled. Default: 1 from every region.",
        }),
      })
      .prefault({})
      .meta({ description: "Signatures that settlement waits for in addition to a quorum." }),
    advanced: advanced.prefault({}).meta({
      description: "Timers and limits inside the protocol. Their defaults suit most swarms.",
    }),
  })
  .prefault({});

/** Returns the protocol's parameters by their plain names, as a genesis and a validator's configuration have them. */
export function parametersOf(settings: z.infer<typeof consensus>) {
  const { coverage: _, advanced, ...common } = settings;
  const { gossip: __, ...others } = advanced;
  return { ...common, ...others };
}

/** Returns the path of a parameter in a spec, such as `consensus.advanced.epochBlocks`. */
export const fieldOfParameter = (name: string): string =>
  Object.hasOwn(advanced.shape, name) ? `consensus.advanced.${name}` : `consensus.${name}`;

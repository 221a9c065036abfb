/** `spec.links`, and what the status says of links. */
import { z } from "zod";
import { linkStates, maxMessageLength } from "../../../client/relay-status.ts";
import { maxLinks } from "../../../protocol/ledger/state/links/state.ts";
import { anyText, listMap, shortName } from "./schema-field-builders.ts";

const link = z.strictObject({
  name: shortName().meta({ description: "Name of the shard: its banks' `home`, and the name in `set-link`." }),
  hub: z
    .strictObject({ swarm: shortName().meta({ description: "Name of a ValidatorSwarm in this namespace." }) })
    .meta({ description: "The hub. Its certificates must come from the same authority as this swarm's." }),
});

export const links = z.array(link).min(1).max(1);
export type LinkSpec = z.infer<typeof link>;

/** Reads only the link of a swarm's unchecked spec, so that a shard stays one while the rest is invalid. */
export const linkOf = ({ spec }: Readonly<Record<string, unknown>>): LinkSpec | undefined =>
  links.safeParse(Object(spec).links).data?.[0];

const state = () =>
  z.enum(linkStates).meta({
    description:
      "Stale: no packet of the last minute is known. Withheld: the receiver has not credited all that was sent.",
  });

const direction = () =>
  z.strictObject({
    state: state(),
    ageMinutes: z
      .int()
      .min(0)
      .optional()
      .meta({ description: "Whole minutes since the newest packet. Unset while unknown, and before the first." }),
    message: anyText(maxMessageLength).meta({ description: "Why it is not current." }),
  });

export const linkStatus = z.strictObject({
  toHub: direction().meta({ description: "Packets from the shard to the hub." }),
  fromHub: direction().meta({ description: "Packets from the hub to the shard." }),
});
export type LinkStatus = z.infer<typeof linkStatus>;

export const shardsStatus = listMap(
  z.strictObject({
    name: anyText(63).meta({ description: "Name of the link." }),
    swarm: anyText(63).meta({ description: "Name of the shard's ValidatorSwarm." }),
    state: state(),
    opened: z
      .boolean()
      .optional()
      .meta({ description: "Its link was opened. The entry then outlasts its swarm, until the link is retired." }),
  }),
  ["name"],
  maxLinks,
);

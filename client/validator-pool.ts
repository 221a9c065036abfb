/** Connections to the validators of all sites, as a configuration lists them. The list changes while a program runs. */
import { z } from "zod";
import { siteTrustSchema } from "../lib/net/site-tls.ts";
import { url } from "../lib/service/config-fields.ts";
import { type Connection, type ConnectOptions, connectValidator, type SettlementClient } from "./connect.ts";
import type { FailoverTarget } from "./failover.ts";

const listedValidator = z.strictObject({
  seat: z.string().min(1).max(253).describe("Name of the validator's seat."),
  url,
  power: z.int().min(1).optional().describe("The seat's voting power. Without it all seats weigh the same."),
  site: z
    .string()
    .optional()
    .describe("The other site that runs it, a key of `sites`. Validators without one are preferred."),
});

/** The fields of a configuration that say whom a program asks and believes. */
export const validatorListFields = {
  validators: z.array(listedValidator).max(2_048).describe("Validators to ask."),
  unlistedPower: z
    .int()
    .min(0)
    .default(0)
    .describe("Voting power of members that are not listed, such as those without an address. It counts in the total."),
  sites: z
    .record(z.string(), siteTrustSchema)
    .default({})
    .describe("The certificates under which other sites' validators count, by site."),
};

export type ValidatorList = z.input<z.ZodObject<typeof validatorListFields>>;

/** One validator's settlement service. */
export interface Validator extends FailoverTarget, Omit<z.output<typeof listedValidator>, "url"> {
  readonly client: SettlementClient;
  readonly roundTripMs?: Connection["roundTripMs"];
}

export interface ValidatorPool {
  /** A live array: always the same object, whose entries change. */
  readonly validators: readonly Validator[];
  readonly unlistedPower: () => number;
  /** Replaces the validators. Those that stay keep their connection, also when their power has changed. */
  readonly use: (list: ValidatorList) => void;
  readonly close: () => void;
}

export function openValidatorPool(first: ValidatorList, options: ConnectOptions): ValidatorPool {
  const open = new Map<string, Validator & Pick<Connection, "close">>();
  const validators: Validator[] = [];
  let unlistedPower = 0;

  function use(list: ValidatorList): void {
    const listed = list.validators.map(({ seat, url, site, power }) => {
      const pinnedTo = site === undefined ? undefined : (list.sites?.[site] ?? {});
      const key = JSON.stringify([seat, url, pinnedTo]);
      let validator = open.get(key);
      if (!validator) {
        const { settlement, isSilent, roundTripMs, close } = connectValidator(url, { ...options, pinnedTo });
        validator = { seat, site, client: settlement, isRemote: site !== undefined, isSilent, roundTripMs, close };
        open.set(key, validator);
      }
      validator.power = power;
      return validator;
    });
    validators.splice(0, validators.length, ...listed);
    unlistedPower = list.unlistedPower ?? 0;
    for (const [key, validator] of open) {
      if (listed.includes(validator)) continue;
      open.delete(key);
      validator.close();
    }
  }

  use(first);
  return { validators, unlistedPower: () => unlistedPower, use, close: () => use({ validators: [] }) };
}

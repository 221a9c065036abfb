/**
 * The fields of its configuration that each program follows while it runs. The operator replaces a program's pods when
 * any other field changes, so a field that is missing here costs a restart, and is never ignored. Validators are not
 * listed, because only the planner may restart them.
 */

const validatorList = ["validators", "unlistedPower", "sites"] as const;

export const reloadedFields = {
  gateway: [...validatorList, "archives", "shards", "elsewhere", "bankEndpoints", "log"],
  archiver: [
    "genesis",
    "anchor",
    "zones",
    "validators",
    "mainArchivers",
    "otherSites",
    "trailBytes",
    "intervalSeconds",
    "log",
  ],
  exporter: ["anchor", "sources", "link"],
  netting: validatorList,
} as const;

export type ReloadingProgram = keyof typeof reloadedFields;
export type ReloadedField<Name extends ReloadingProgram> = (typeof reloadedFields)[Name][number];

/** Returns the part of a configuration that the program needs a restart for. */
export function startupPart(program: ReloadingProgram, config: object): object {
  const reloaded: readonly string[] = reloadedFields[program];
  return Object.fromEntries(Object.entries(config).filter(([field]) => !reloaded.includes(field)));
}

/** The commands of `swarm audit`. */
import type { Command } from "commander";
import {
  type OutputOptions,
  parseCount,
  parseDay,
  parseName,
  parseSeconds,
  parseTime,
  trustingPeriodOption,
} from "../parsing/arguments.ts";
import type { CommandBuilder } from "../parsing/command-builder.ts";
import type { ResidencyOptions } from "./data-residency-report.ts";
import type { IncidentOptions } from "./incident-report.ts";
import type { SignDayOptions, VerifyDayOptions } from "./signed-days.ts";
import type { AuditShowOptions, AuditVerifyOptions } from "./trails.ts";

const genesis = [
  "--genesis <file>",
  "trusted genesis document; default: the one on the volume with the trail",
] as const;

const anchor = ["--anchor <file>", "current trust anchor, needed after the chain's first trusting period"] as const;

const missingFolders = (folders: readonly string[]) =>
  folders.length === 0 ? "the folders with the trails" : undefined;

const missingKeys = ({ keys }: SignDayOptions) =>
  keys === undefined ? "the auditor's keys with --keys FOLDER" : undefined;

export function addAuditCommands(builder: CommandBuilder): void {
  const { command, withDevnetDefault } = builder;
  const trailCommand = (name: string, description: string) =>
    command(name, description).argument(
      "[folders...]",
      "folders that contain audit trails, at any depth; default, unless a cluster is selected: SWARM_DIR",
    );
  trailCommand("verify", "Check whether audit trails are complete and unchanged, and agree with each other.")
    .option(
      "--key <file>",
      "the auditor's trail.key, or the wrapping key for trails without an auditor; needed to check seals; repeat it for earlier keys",
      (file: string, others: readonly string[] = []) => [...others, file],
    )
    .option(...genesis)
    .option(...anchor)
    .option(...trustingPeriodOption)
    .action((folders: readonly string[], options: AuditVerifyOptions & OutputOptions) =>
      withDevnetDefault(options, missingFolders(folders), async (output) =>
        (await import("./trails.ts")).verifyTrails(folders, options, output),
      ),
    );
  trailCommand("show", "Show records of audit trails in order of time.")
    .option("--payment <uetr>", "show this payment, from its batch to the block that settled it")
    .option("--view <number>", "show the messages of this view", parseCount)
    .option("--member <seat>", "show the records of this validator, and what others received from it", parseName)
    .option("--party <name>", "show administrative actions of parties whose name or public key contains this")
    .option("--since <time>", "records from this time on (ISO 8601)", parseTime)
    .option("--until <time>", "records up to this time (ISO 8601)", parseTime)
    .action((folders: readonly string[], options: AuditShowOptions & OutputOptions) =>
      withDevnetDefault(options, missingFolders(folders), async (output) =>
        (await import("./trails.ts")).showRecords(folders, options, output),
      ),
    );
  trailCommand(
    "residency",
    "Show which validators, gateways and other clients held payments of residency zones, and where they are.",
  )
    .option("--zone <name>", "show only this zone")
    .option("--payment <uetr>", "show only this payment, and those that became final with it")
    .option(...genesis)
    .option(...anchor)
    .option(...trustingPeriodOption)
    .action((folders: readonly string[], options: ResidencyOptions & OutputOptions) =>
      withDevnetDefault(options, missingFolders(folders), async (output) =>
        (await import("./data-residency-report.ts")).showResidency(folders, options, output),
      ),
    );
  addIncidentCommand(trailCommand, builder);
  addAuditorCommands(builder);
}

function addAuditorCommands({ command, run, withDevnetDefault }: CommandBuilder): void {
  command("keys", "Create an auditor's keys, or those that are missing.")
    .argument("<folder>", "folder for the keys, which only the auditor may read")
    .action((folder: string, options: OutputOptions) =>
      run(options, async (output) => (await import("./auditor-keys-command.ts")).generateAuditorKeys(folder, output)),
    );
  command("sign", "Add up whole days from the archive, and sign their totals as the auditor.")
    .argument("<location>", "folder with the archive, or a JSON file with its `destination`")
    .option(
      "--checkpoints <location>",
      "the same for the checkpoints and signed days, if they are not beside the archive",
    )
    .option(
      "--keys <folder>",
      "folder with the auditor's keys; default, unless a cluster is selected: the development auditor's, which npm start makes",
    )
    .requiredOption("--genesis <file>", "trusted genesis document")
    .option(...anchor)
    .option(...trustingPeriodOption)
    .requiredOption("-o, --out <file>", "file for the last day that is signed")
    .option("--day <date>", "day to sign, UTC (YYYY-MM-DD); default: all unsigned ones that have ended", parseDay)
    .option("--trails <folder>", "folder with the audit trails, if they are not beside the checkpoints")
    .action((location: string, options: SignDayOptions & OutputOptions) =>
      withDevnetDefault(options, missingKeys(options), async (output) =>
        (await import("./signed-days.ts")).signDay(location, options, output),
      ),
    );
  command("verify-day", "Verify a day's totals that an auditor signed, offline.")
    .argument("<file>", "file with the signed totals")
    .requiredOption("--auditor <file>", "file with the auditor's public keys")
    .requiredOption("--genesis <file>", "trusted genesis document")
    .option("--html <file>", "also write the totals to this file as an HTML document, for people")
    .action((file: string, options: VerifyDayOptions & OutputOptions) =>
      run(options, async (output) => (await import("./signed-days.ts")).verifyDay(file, options, output)),
    );
}

function addIncidentCommand(
  trailCommand: (word: string, description: string) => Command,
  { withDevnetDefault }: CommandBuilder,
): void {
  trailCommand(
    "incident",
    "Draft the report of an incident: late payments, members that did not vote, and what was done.",
  )
    .option(
      "--since <time>",
      "payments received from this time on (ISO 8601); default: those of the last incident",
      parseTime,
    )
    .option("--until <time>", "payments received up to this time (ISO 8601)", parseTime)
    .option("--late <seconds>", "time after which a payment counts as late", parseSeconds, 5)
    .option(...genesis)
    .option(...anchor)
    .option(...trustingPeriodOption)
    .option("--html <file>", "also write the draft to this file as an HTML document, which a person finishes")
    .action((folders: readonly string[], options: IncidentOptions & OutputOptions) =>
      withDevnetDefault(options, missingFolders(folders), async (output) =>
        (await import("./incident-report.ts")).showIncident(folders, options, output),
      ),
    );
}

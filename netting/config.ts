/** The agent's configuration: one JSON file. */
import { z } from "zod";
import { validatorListFields } from "../client/validator-pool.ts";
import type { Program } from "../lib/service/config.ts";
import { host, path, port, tlsFiles } from "../lib/service/config-fields.ts";
import { reloadedFields } from "../lib/service/reloaded-fields.ts";
import { groupSchema } from "../protocol/netting/group.ts";

export const agentSchema = z.strictObject({
  group: groupSchema.shape.name.describe("The netting group's name."),
  key: path.describe("The agent's key file, or a reference to a key on a device."),
  dataDir: path.describe("Folder for the agent's records."),
  listen: z.strictObject({ host, port }).describe("HTTPS, for members and the auditor."),
  metricsPort: port.default(0).describe("Port of the probes; 0: any free port."),
  ...validatorListFields,
  tls: tlsFiles
    .optional()
    .describe("PEM files of a certificate among the validators' `agents`, for calls to validators."),
  prover: z
    .strictObject({
      program: path.default("netting-prover").describe("The prover's executable."),
      keys: path.describe("Folder with its proving keys."),
    })
    .optional()
    .describe("Proves cycles that a member does not sign."),
  cycleSeconds: z
    .number()
    .positive()
    .max(86_400)
    .default(10)
    .describe("Time from one cycle's settlement to the next cut-off."),
  coSignSeconds: z
    .number()
    .positive()
    .max(3_600)
    .default(10)
    .describe("Wait for a member before the agent proves instead, or leaves it out."),
  retentionDays: z.number().positive().default(35).describe("How long settled cycles are kept."),
});

export type AgentConfig = z.output<typeof agentSchema>;
export type AgentSettings = z.input<typeof agentSchema>;

export const agentProgram: Program<AgentConfig> = {
  name: "netting",
  summary: "Runs the agent of a netting group. SIGUSR2 starts a cycle at once.",
  reloaded: reloadedFields.netting satisfies readonly (keyof AgentConfig)[],
  schema: agentSchema,
};

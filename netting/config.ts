/** The agent's configuration: one JSON file. Changes to the list of validators apply without a restart. */
import { z } from "zod";
import { validatorListFields } from "../client/validator-pool.ts";
import { groupSchema } from "../protocol/netting/group.ts";

const path = z.string().min(1).max(4_096);
const port = z.int().min(0).max(65_535);

export const agentSchema = z.strictObject({
  group: groupSchema.shape.name,
  /** The agent's key file, or a reference to a key on a device. */
  key: path,
  dataDir: path,
  /** HTTPS, for members and the auditor. */
  listen: z.strictObject({ host: z.string(), port }),
  /** Plain HTTP: `/metrics` and `/healthz`. */
  metricsPort: port.default(0),
  ...validatorListFields,
  /** PEM files of a reader's certificate, for calls to validators. */
  tls: z.strictObject({ cert: path, key: path, ca: path }).optional(),
  prover: z.strictObject({ program: path.default("netting-prover"), keys: path }).optional(),
  /** Time from one cycle's settlement to the next cut-off. */
  cycleSeconds: z.number().positive().max(86_400).default(10),
  /** Wait for a member before the agent proves instead. */
  coSignSeconds: z.number().positive().max(3_600).default(10),
  retentionDays: z.number().positive().default(35),
});

export type AgentConfig = z.output<typeof agentSchema>;
export type AgentSettings = z.input<typeof agentSchema>;

/** The agent's configuration: one JSON file. Changes to `validators` apply without a restart. */
import { z } from "zod";
import { maxIdentities } from "../protocol/ledger/membership/seat-limits.ts";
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
  /** The agent believes what at least a third of these seats report. */
  validators: z
    .array(z.strictObject({ seat: z.string().min(1), url: z.url({ protocol: /^https?$/ }) }))
    .max(maxIdentities),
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

import { z } from "zod";

export const kafkaSchema = z.strictObject({
  brokers: z
    .array(z.string().regex(/^\S+:\d{1,5}$/))
    .min(1)
    .max(32)
    .describe("Bootstrap servers, each HOST:PORT."),
  topic: z
    .string()
    .regex(/^[A-Za-z0-9._-]{1,200}$/)
    .describe("Also the transactional id, and the prefix of the topics `TOPIC.cursor` and `TOPIC.journal`."),
  tls: z.boolean().default(true).describe("True: TLS with a verified certificate and host name. False: no TLS."),
  sasl: z.enum(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]).optional().describe("Mechanism of authentication."),
  secretFolder: z
    .string()
    .min(1)
    .max(4_096)
    .optional()
    .describe("A mounted Secret; docs/integration/kafka.md lists its keys."),
});

export type KafkaConfig = z.output<typeof kafkaSchema>;

import { z } from "zod";

export const kafkaSchema = z.strictObject({
  /** Bootstrap servers, each HOST:PORT. */
  brokers: z
    .array(z.string().regex(/^\S+:\d{1,5}$/))
    .min(1)
    .max(32),
  /** Also the transactional id, and the prefix of the topics `TOPIC.cursor` and `TOPIC.journal`. */
  topic: z.string().regex(/^[A-Za-z0-9._-]{1,200}$/),
  /** True: TLS with a verified certificate and host name. False: no TLS. */
  tls: z.boolean().default(true),
  sasl: z.enum(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]).optional(),
  /** A mounted Secret; docs/integration/kafka.md lists its keys. */
  secretFolder: z.string().min(1).max(4_096).optional(),
});

export type KafkaConfig = z.output<typeof kafkaSchema>;

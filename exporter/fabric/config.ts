import { z } from "zod";

export const fabricSchema = z.strictObject({
  peers: z
    .array(z.string().regex(/^\S+:\d{1,5}$/))
    .min(1)
    .max(8)
    .describe("HOST:PORT of the Gateway services of the organization's peers. One is used until it fails."),
  channel: z.string().min(1).max(249).describe("The channel's name."),
  chaincode: z.string().min(1).max(249).default("validator-swarm").describe("The chaincode's name on the channel."),
  mspId: z.string().min(1).max(249).describe("The organization of the exporter's identity."),
  tls: z.boolean().default(true).describe("True: TLS with a verified certificate and host name. False: no TLS."),
  serverName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe("A name in the certificates of all peers. Default: each peer's host."),
  secretFolder: z
    .string()
    .min(1)
    .max(4_096)
    .describe(
      "A mounted Secret with `identity.crt` and `identity.key`, and optionally `ca.crt`, `tls.crt` and `tls.key`.",
    ),
});

export type FabricConfig = z.output<typeof fabricSchema>;

import { z } from "zod";

export const fabricSchema = z.strictObject({
  /** HOST:PORT of a peer's Gateway service. */
  peer: z.string().regex(/^\S+:\d{1,5}$/),
  channel: z.string().min(1).max(249),
  chaincode: z.string().min(1).max(249).default("validator-swarm"),
  mspId: z.string().min(1).max(249),
  /** True: TLS with a verified certificate and host name. False: no TLS. */
  tls: z.boolean().default(true),
  /** The name in the peer's certificate, if it is not the host of `peer`. */
  serverName: z.string().min(1).max(253).optional(),
  /** A mounted Secret with `identity.crt` and `identity.key`, and optionally `ca.crt`, `tls.crt` and `tls.key`. */
  secretFolder: z.string().min(1).max(4_096),
});

export type FabricConfig = z.output<typeof fabricSchema>;

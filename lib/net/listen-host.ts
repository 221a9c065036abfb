/** Listening on all addresses, in clusters with IPv4, IPv6 or both. */
import { once } from "node:events";
import { createServer } from "node:net";

/** Returns the host for `listen`. Without one, Node binds both families, or IPv4 alone if the kernel has no IPv6. */
export const listenHost = (host: string): string | undefined => (host === "::" ? undefined : host);

/** Returns false if the kernel has no IPv6. */
export async function hasIpv6(): Promise<boolean> {
  const server = createServer().listen(0, "::");
  const [bound] = await Promise.allSettled([once(server, "listening")]);
  server.close();
  return bound.status === "fulfilled";
}

/** Listening on all addresses, in clusters with IPv4, IPv6 or both. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";

/** Returns the host for `listen`. Without one, Node binds both families, or IPv4 alone if the kernel has no IPv6. */
export const listenHost = (host: string): string | undefined => (host === "::" ? undefined : host);

export interface Address {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
}

/** Binds the server and returns its port. Rejects with the system's error (`EADDRINUSE`, …) if that fails. */
export async function listen(server: Server, { host, port }: Address): Promise<number> {
  await once(server.listen(port, listenHost(host)), "listening");
  return (server.address() as AddressInfo).port;
}

/** Returns false if the kernel has no IPv6. */
export async function hasIpv6(): Promise<boolean> {
  const server = createServer().listen(0, "::");
  const [bound] = await Promise.allSettled([once(server, "listening")]);
  server.close();
  return bound.status === "fulfilled";
}

/** Protects a server that requires no credentials from web pages open in the user's browser. */
import type { IncomingHttpHeaders } from "node:http";
import type { Socket } from "node:net";

/** Hosts that a site cannot rebind through DNS: localhost and IP addresses. Any port, since it may be forwarded. */
const FIXED_HOST = /^(localhost|\d{1,3}(\.\d{1,3}){3}|\[[\da-f:]+\])(:\d+)?$/i;
const LOOPBACK_ADDRESS = /^((::ffff:)?127\.|::1$)/;

/**
 * Returns why a request must be refused; undefined if it may be served.
 *
 * A DNS name in `Host` is refused on the loopback interface, where it indicates DNS rebinding. On other interfaces the
 * server cannot know its names, such as a Service's, and refuses them only together with `Origin`, which browsers send
 * with every POST. `Origin` must always be the server's own.
 */
export function checkHostAndOrigin(request: {
  readonly headers: IncomingHttpHeaders;
  readonly socket: Pick<Socket, "localAddress">;
}): string | undefined {
  const { host = "", origin } = request.headers;
  const { localAddress = "::1" } = request.socket;
  if (!FIXED_HOST.test(host) && (origin !== undefined || LOOPBACK_ADDRESS.test(localAddress)))
    return "the Host header must be localhost or an IP address";
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`)
    return "cross-origin requests are not allowed";
  return undefined;
}

/** Records every request of the banks' HTTP port in the security log, below the router, so that no route is missed. */
import type { RequestListener, ServerResponse } from "node:http";
import type { GatewayContext } from "../api/handler-context.ts";
import { permissions } from "../api/permissions.ts";
import { Visit } from "../api/visit.ts";
import { problemsSent } from "../runtime/http-responses.ts";

interface VisitedResponse extends ServerResponse {
  visit: Visit;
  /** The id of the pending payment that the request decides on. */
  decides: string | undefined;
}

export const visitOf = (response: ServerResponse): Visit => (response as VisitedResponse).visit;

/** Has the log name the pending payment that this request decides on. */
export function noteDecision(response: ServerResponse, id: string | undefined): void {
  (response as VisitedResponse).decides = id;
}

export const withVisits =
  (gateway: GatewayContext, route: RequestListener): RequestListener =>
  (request, response) => {
    const visited = response as VisitedResponse;
    visited.visit = new Visit(gateway, request.socket);
    visited.writeHead = writeHead as VisitedResponse["writeHead"];
    route(request, response);
  };

/** Every answer begins here, in both versions of HTTP: before its first byte, and also if its client has left. */
function writeHead(this: VisitedResponse, status: number, ...rest: unknown[]): ServerResponse {
  const { visit, decides } = this;
  // Load balancers probe all the time, and learn nothing by it.
  const isPublic = permissions[visit.operation] === "anyone" && status !== 403;
  if (!isPublic) visit.answered(status, status < 400 ? undefined : problemsSent.get(this));
  visit.decided(decides, status);
  return Object.getPrototypeOf(this).writeHead.call(this, status, ...rest);
}

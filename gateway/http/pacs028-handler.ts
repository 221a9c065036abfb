/** Answers status requests (pacs.028) with the current pacs.002. */
import type { IncomingMessage } from "node:http";
import { type HttpResponse, type ReserveCapacity, rejectResponse, wantsJson } from "../runtime/http-responses.ts";
import type { GatewayContext } from "./handler-context.ts";
import { getFileStatus, getPaymentStatus } from "./status-query-handlers.ts";

/** Answers the institution with this index. `references` are those of the request, by element name. */
export async function handleStatusRequest(
  gateway: GatewayContext,
  institution: number,
  references: ReadonlyMap<string, string>,
  request: IncomingMessage,
  reserveCapacity: ReserveCapacity,
): Promise<HttpResponse> {
  const xml = !wantsJson(request);
  const reject = (status: number, reason: string, description: string): HttpResponse =>
    rejectResponse(status, { reference: references.get("MsgId"), reason, description, time: Date.now() }, request);
  // A request for several payments of one file gets the file's report.
  const [uetr, messageId] = [references.get("OrgnlUETR"), references.get("OrgnlMsgId")];
  if (!uetr && !messageId)
    return reject(422, "NOTSUPPORTED", "ask for one payment by its OrgnlUETR, or for one file by its OrgnlMsgId");
  const answer = uetr
    ? await getPaymentStatus(gateway, institution, uetr, xml, reserveCapacity)
    : await getFileStatus(gateway, institution, messageId ?? "", xml, reserveCapacity);
  // Any other status says nothing of whether there is such a payment or file.
  if (answer.status !== 400 && answer.status !== 404) return answer;
  return reject(answer.status, "NOTFOUND", "no payment or file of yours with these references is known here");
}

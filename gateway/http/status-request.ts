/** Answers status requests (pacs.028) with the current pacs.002. */
import type { IncomingMessage } from "node:http";
import type { Gateway } from "../gateway.ts";
import { type Answer, rejectAnswer, type TakeRoom, wantsJson } from "../runtime/responses.ts";
import { messageStatus, paymentStatus } from "./status.ts";

/** Answers the institution with this index. `references` are those of the request, by element name. */
export async function answerStatusRequest(
  gateway: Gateway,
  institution: number,
  references: ReadonlyMap<string, string>,
  request: IncomingMessage,
  takeRoom: TakeRoom,
): Promise<Answer> {
  const xml = !wantsJson(request);
  const reject = (status: number, reason: string, description: string): Answer =>
    rejectAnswer(status, { reference: references.get("MsgId"), reason, description, time: Date.now() }, request);
  // Of several payments in one file, the file's report tells.
  const [uetr, messageId] = [references.get("OrgnlUETR"), references.get("OrgnlMsgId")];
  if (!uetr && !messageId)
    return reject(422, "NOTSUPPORTED", "ask for one payment by its OrgnlUETR, or for one file by its OrgnlMsgId");
  const answer = uetr
    ? await paymentStatus(gateway, institution, uetr, xml, takeRoom)
    : await messageStatus(gateway, institution, messageId ?? "", xml, takeRoom);
  // Any other status says nothing of whether there is such a payment or file.
  if (answer.status !== 400 && answer.status !== 404) return answer;
  return reject(answer.status, "NOTFOUND", "no payment or file of yours with these references is known here");
}

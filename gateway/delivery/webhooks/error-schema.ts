import { z } from "zod";

/** The last failure of a webhook, as a feed's record stores it and as the webhook's status shows it. */
export const webhookError = z.object({
  time: z.iso.datetime(),
  reason: z.string().max(200).describe("Such as `HTTP 413` or `ECONNREFUSED`"),
  from: z.string().max(11).optional().describe("BIC of the entry's sender"),
  messageId: z.string().max(35).optional().describe("MsgId of the entry"),
});
export type WebhookError = z.infer<typeof webhookError>;

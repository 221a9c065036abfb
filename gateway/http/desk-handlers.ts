/** What the compliance desk reads beside its holds, which `review-handlers.ts` serves. */

import type { Exchange } from "../api/exchange.ts";
import { historyOf } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnknown } from "../history/answers.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { shownIds } from "../iso20022/shown-ids.ts";
import { type HttpResponse, jsonResponse, problem, retryLater } from "../runtime/http-responses.ts";
import { DIRECTORY_OVERDUE_MS } from "../screening/watch.ts";

const UNKNOWN = retryLater(503, 1_000, "the answer is not known yet: repeat the request");

/** A refused record has its verdict in its private item. The screening service keeps all others. */
export async function listVerdicts(
  exchange: Exchange,
  query: { readonly messageId: string; readonly uetr?: string | undefined },
): Promise<HttpResponse> {
  const file = await historyOf(exchange).fileStatus(query.messageId, exchange.reserveCapacity);
  if (isUnknown(file)) return problem(file.kind === "absent" ? 404 : 410, file.detail);
  if (file.kind !== "reported") return file.kind === "too-large" ? TOO_MANY_UNREAD : UNKNOWN;
  const time = formatTime(file.messages?.[0]?.time ?? file.report.time);
  const verdicts = (file.payments ?? []).flatMap(({ uetr, statedUetr, screening, refused }) => {
    const ids = shownIds(uetr, statedUetr);
    const isAsked = query.uetr === undefined || query.uetr === ids.uetr || query.uetr === ids.paymentId;
    return screening && refused && isAsked ? { ...ids, time, ...screening } : [];
  });
  return jsonResponse({ verdicts: verdicts.slice(0, MAX_VERDICTS) });
}

const MAX_VERDICTS = 1_000;

export async function getParticipants({ caller }: Exchange): Promise<HttpResponse> {
  const run = caller.institution.screening?.directoryRun;
  const overdue = run === undefined || Date.now() > run.time + DIRECTORY_OVERDUE_MS;
  return jsonResponse({ screenedAt: run && formatTime(run.time), overdue, hits: run?.hits });
}

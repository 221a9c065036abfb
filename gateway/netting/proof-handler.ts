import type { Exchange } from "../api/exchange.ts";
import { ledgerIdsOf, NO_UETR } from "../iso20022/shown-ids.ts";
import { type HttpResponse, problem, retryLater } from "../runtime/http-responses.ts";

export async function getNettedProof(exchange: Exchange, asked: string, fromEpoch: number): Promise<HttpResponse> {
  const uetr = ledgerIdsOf(asked, "pacs.008")[0]?.uetr;
  if (!uetr) return problem(400, NO_UETR);
  // Building a cycle's tree costs as much as a large file.
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return retryLater(429, 1000, "too many proofs are being built");
  const proof = await exchange.gateway.proveNetted(exchange.caller.institution.bic, uetr, fromEpoch);
  if (proof === null) return problem(404, "no proof of a netted payment with this UETR is kept: ask for its status");
  return { status: 200, type: "application/json", body: `${proof}\n` };
}

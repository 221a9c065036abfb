/** The one way in which an institution's bytes become a document, so that no route avoids its signed headers. */

import type { Declined, ParseResult } from "../iso20022/parse-result.ts";
import {
  type CreditTransferParser,
  createCreditTransferParser,
  parseCreditTransfer,
} from "../iso20022/reader/parser.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import { MAX_SIGNED_BYTES } from "../iso20022/signature/forms.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { ClientInstitution } from "./attempt.ts";

/** Bytes of a file that are parsed in one step: about a millisecond for the densest markup. */
const SLICE_BYTES = 4 * 1024;

export function createParserFor({ verifySignature }: ClientInstitution, config: GatewayConfig): CreditTransferParser {
  const limits = { maxBytes: config.limits.maxFileBytes, maxTransactions: config.limits.maxTransactions };
  if (verifySignature === undefined) return createCreditTransferParser(limits);
  // This first pass keeps DTDs, deep nesting and excess bytes from the verifier. Nothing that it reads is executed.
  const guard = createCreditTransferParser(
    { ...limits, maxBytes: Math.min(limits.maxBytes, MAX_SIGNED_BYTES) },
    "general",
  );
  const chunks: Uint8Array[] = [];
  return {
    push: (chunk) => guard.push(chunk) && chunks.push(chunk) > 0,
    end() {
      const unverified = guard.end();
      if (unverified.kind === "declined") return unverified;
      if (unverified.kind === "refused") return decline(unverified.group.messageId, unverified.finding);
      const signed = verifySignature(Buffer.concat(chunks));
      if (signed instanceof Uint8Array) return parseCreditTransfer(signed, limits, "general");
      return decline((unverified.kind === "parsed" ? unverified.transfer.group : unverified).messageId, signed);
    },
  };
}

/** No rejection: the document may be the altered or outdated copy of a payment that has settled. */
function decline(reference: string | undefined, { code, element, message }: Finding): Declined {
  return { kind: "declined", reference, reason: code, description: `${code} ${element || "Document"}: ${message}` };
}

/** Parses bytes of a file; false when the file is refused already. */
export function* parseSlices(parser: CreditTransferParser, bytes: Uint8Array): Generator<void, boolean> {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    if (at > 0) yield;
    if (!parser.push(bytes.length <= SLICE_BYTES ? bytes : bytes.subarray(at, at + SLICE_BYTES))) return false;
  }
  return true;
}

/** Parses a document that came in no request, such as a webhook's response. */
export async function parseFrom(
  client: ClientInstitution,
  config: GatewayConfig,
  bytes: Uint8Array,
): Promise<ParseResult> {
  const parser = createParserFor(client, config);
  await runCooperatively(parseSlices(parser, bytes));
  return parser.end();
}

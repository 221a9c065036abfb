/** A bank's policy: it reads its access and controls here, and has the gateway relay its signed orders on them. */

import type { IncomingMessage } from "node:http";
import { submitOrder } from "../../client/submit-order.ts";
import { anySignal } from "../../lib/async/any-signal.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { supersededReason } from "../../protocol/ledger/governance-admission.ts";
import { isPolicyAction } from "../../protocol/ledger/state/governance/policy-actions.ts";
import { parseTransaction } from "../../protocol/ledger/state/governance/transaction.ts";
import { controlOf } from "../../protocol/ledger/state/institutions/controls.ts";
import type { Exchange } from "../api/exchange.ts";
import { type HttpResponse, jsonResponse, problem, retryLater } from "../runtime/http-responses.ts";
import { readBody } from "./request-body.ts";
import { withConnectionClose } from "./upload.ts";

/** The largest transaction with a hybrid signature fits, in base64. */
const MAX_ORDER_BYTES = 80 * 1024;
/** Pause between two questions about an order's outcome, ms. */
const POLL_MS = 250;

const NO_POLICY = retryLater(503, 1000, "the gateway does not know your policy yet; try again");

export async function getCaller({ gateway, caller }: Exchange): Promise<HttpResponse> {
  const policy = gateway.chains.directory()?.institutions.get(caller.index)?.policy;
  if (!policy) return NO_POLICY;
  const { name, roles } = caller.principal;
  const needsApproval = roles.includes("enter") && policy.controls.approveEntries === true;
  return jsonResponse({ bic: caller.institution.bic, name, roles, needsApproval });
}

export async function getPolicy({ gateway, caller }: Exchange): Promise<HttpResponse> {
  const directory = gateway.chains.directory();
  const policy = directory?.institutions.get(caller.index)?.policy;
  if (!directory || !policy) return NO_POLICY;
  const { authorities = [], principals = [] } = policy.access;
  const announced = policy.announced.map((each) => ({
    control: controlOf(each),
    change: each.change,
    dueAt: new Date(each.dueAt).toISOString(),
    by: each.by,
  }));
  // The hub's, since shards only copy a bank's policy.
  const chainId = gateway.directory()?.chainDigest;
  return jsonResponse({ chainId, authorities, principals, controls: policy.controls, announced });
}

/** The bank's key has signed the order, so the caller's certificate decides nothing but whose quota it uses. */
export async function relayOrder(exchange: Exchange, request: IncomingMessage): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  if (!exchange.takeStream()) return withConnectionClose(retryLater(429, 1000, "too many of your requests wait"));
  const { submitTimeoutMs } = gateway.config;
  const body = await readBody(request, MAX_ORDER_BYTES, submitTimeoutMs);
  if (!Buffer.isBuffer(body)) return body;
  const transaction = Buffer.from(body.toString("latin1"), "base64");
  const parsed = parseTransaction(transaction);
  if (parsed.kind === "refused") return problem(400, "the body is no signed order in base64");
  const { authority, action } = parsed.value;
  if (authority !== "institution" || !isPolicyAction(action) || action.bic !== caller.institution.bic)
    return problem(403, "a gateway relays only your own orders on your access and controls");
  const signal = anySignal(gateway.signal, AbortSignal.timeout(submitTimeoutMs));
  for (; !signal.aborted; await sleep(POLL_MS, signal)) {
    const directory = gateway.directory();
    const outcome = directory && (await submitOrder(gateway.validators, directory, transaction, submitTimeoutMs / 4));
    if (outcome?.kind === "refused" && outcome.reason.endsWith(supersededReason))
      return problem(409, "this order or a later one has been executed: read your policy, and sign anew what it lacks");
    if (outcome?.kind === "refused") return problem(409, `the validators refuse the ${outcome.reason}`);
    if (outcome?.kind !== "granted") continue;
    // Whoever reads the policy at this gateway next should find the change in it.
    const knownUntil = () => gateway.directory()?.institutions.get(caller.index)?.policy?.policyAt ?? 0;
    for (; !signal.aborted && knownUntil() < (action.signedAt ?? 0); await sleep(POLL_MS / 5, signal))
      gateway.refreshDirectory();
    return jsonResponse({ outcome: "granted" });
  }
  return retryLater(503, 1000, "no block has executed the order so far: send it again");
}

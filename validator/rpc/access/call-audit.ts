/** Records administrative calls in the audit trail: caller, method and result. */
import type { HandlerContext } from "@connectrpc/connect";
import type { SecurityLine } from "../../../lib/security-log/lines.ts";
import type { AuditAction } from "../../../protocol/audit/trail/record.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { callerKey, partyOf } from "./authorization.ts";

type AuditFields = (request: object) => Omit<AuditAction, "act"> | undefined;

const digestOf = (request: object, field: string): string => {
  const value = (request as Readonly<Record<string, unknown>>)[field];
  return value instanceof Uint8Array ? toHex(sha256(value)) : "";
};

const maxTextLength = 1_024;
const textOf = (request: object, field: string): string =>
  String((request as Readonly<Record<string, unknown>>)[field] ?? "").slice(0, maxTextLength);

/**
 * Fields to record, by method. Other methods are not recorded, nor is a call for which the function returns undefined.
 */
const auditedMethods: Readonly<Record<string, AuditFields>> = {
  ProvideGenesis: (request) => ({ genesis: digestOf(request, "genesis") }),
  SubmitGovernance: (request) => ({ transaction: digestOf(request, "transaction") }),
  ConfirmDate: (request) => ({ date: textOf(request, "date") }),
  RecordCommand: (request) => ({
    order: textOf(request, "order"),
    by: textOf(request, "by"),
    source: textOf(request, "source"),
  }),
  ReadCheckpoint: () => ({}),
  ReadTrail: () => ({}),
  // A state comes in many parts, and only the first is recorded.
  ProvideState: (request) => ("index" in request && request.index === 0 ? {} : undefined),
};

export type RecordAction = (party: string, act: AuditAction) => void;

/** `code`: `ok`, or gRPC's name of the failure. */
export function auditCall(record: RecordAction, context: HandlerContext, request: object, code: string): void {
  const facts = auditedMethods[context.method.name]?.(request);
  if (!facts) return;
  record(partyOf(context.values.get(callerKey)), { act: context.method.name, ...facts, code });
}

/**
 * Returns a function that records the security log's lines. Each outcome is a party of its own, so that they use up
 * neither each other's limit nor that of the caller's administrative calls. Ids stay out: the trail has the batches.
 */
export const keepInTrail =
  (record: RecordAction) =>
  (line: SecurityLine, party: string): void => {
    if (line.ids) return;
    const facts = Object.entries(line).filter(([, value]) => value !== undefined);
    record(`${party.trim()} (${line.outcome})`, { act: "security", ...Object.fromEntries(facts) });
  };

/** Notes administrators' calls in the audit trail: who called, what, and the result. */
import type { HandlerContext } from "@connectrpc/connect";
import type { Act } from "../../protocol/audit/record.ts";
import { toHex } from "../../protocol/codec/bytes.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import { callerKey } from "./caller.ts";

type Facts = (request: object) => Omit<Act, "act"> | undefined;

const digestOf = (request: object, field: string): string => {
  const value = (request as Readonly<Record<string, unknown>>)[field];
  return value instanceof Uint8Array ? toHex(sha256(value)) : "";
};

const longestText = 1_024;
const textOf = (request: object, field: string): string =>
  String((request as Readonly<Record<string, unknown>>)[field] ?? "").slice(0, longestText);

/** Facts to note, by method. Other methods are not noted, nor is a call for which the function returns undefined. */
const noted: Readonly<Record<string, Facts>> = {
  ProvideGenesis: (request) => ({ genesis: digestOf(request, "genesis") }),
  SubmitGovernance: (request) => ({ transaction: digestOf(request, "transaction") }),
  NoteOrder: (request) => ({
    order: textOf(request, "order"),
    by: textOf(request, "by"),
    source: textOf(request, "source"),
  }),
  ReadCheckpoint: () => ({}),
  ReadTrail: () => ({}),
  // A state comes in many parts, and only the first is noted.
  ProvideState: (request) => ("index" in request && request.index === 0 ? {} : undefined),
};

/** `code`: `ok`, or gRPC's name of the failure. */
export type NoteAct = (party: string, act: Act) => void;

export function noteCall(note: NoteAct, context: HandlerContext, request: object, code: string): void {
  const facts = noted[context.method.name]?.(request);
  if (!facts) return;
  const caller = context.values.get(callerKey);
  note(caller.kind === "local" ? "local" : caller.subject || "nobody", { act: context.method.name, ...facts, code });
}

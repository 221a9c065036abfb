/** Quorum reads of pending payments. Gateways store no resolutions: the ledger keeps them for the duplicate window. */
import { Code, ConnectError } from "@connectrpc/connect";
import { oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import { agreedHeight } from "../../client/trust.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import {
  type PendingPayment,
  type PendingStatus,
  PendingStatus_State as State,
  type WaitState,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { readUntilAgreed } from "./account-lookup.ts";
import { agreeOn, archiveScope, type LookupScope } from "./message-lookup.ts";
import type { RecentBlocks, Resolved } from "./recent-blocks.ts";

export type PendingState =
  | Resolved
  /** `payment` is absent while a block that ends it is about to settle. Only its sender may get `waitState`. */
  | {
      readonly kind: "pending";
      readonly payment?: PendingPayment | undefined;
      readonly waitState?: WaitState | undefined;
    }
  /** It was never pending, or ended before the duplicate window and is in no archive. */
  | { readonly kind: "unknown"; readonly payment?: undefined };

/** Ids of one request, whose replies are compared without yielding. */
export const MAX_LOOKED_UP_IDS = 500;
/** Pending ids of one request that are sought in the archive. If there are more, they stay unknown. */
const MAX_ARCHIVED_IDS = 1_024;

/** Ids or payments of one call to the archive, where each costs dozens of reads. */
export const MAX_ARCHIVE_LOOKUPS = 16;

/** Returns the state of each pending id, hexadecimal; undefined for those without a quorum. */
export async function readPendingStates(
  scope: LookupScope & { readonly recent: RecentBlocks },
  ids: readonly string[],
): Promise<readonly (PendingState | undefined)[]> {
  const { recent, timeoutMs } = scope;
  const states: (PendingState | undefined)[] = ids.map((id) => recent.resolutionOf(id));
  const open = [...states.keys().filter((at) => !states[at])];
  while (open.length > 0) {
    const some = open.splice(0, MAX_LOOKED_UP_IDS);
    const minHeight = recent.height;
    const request = { ids: some.map((at) => Buffer.from(ids[at]!, "hex")) };
    const ask = oncePerValidator(({ findPending }) => findPending(request, { timeoutMs }));
    // Each id has its own quorum: under load, validators that are a block apart differ in some of them.
    const read = async (at: number, i: number) => {
      const state = await agreeOnState(scope, async (client) => {
        const { statuses, settledHeight } = await ask(client);
        return statuses[i]?.state === State.RESOLVED || settledHeight >= minHeight ? statuses[i] : undefined;
      });
      states[at] = recent.resolutionOf(ids[at]!) ?? state;
    };
    await Promise.all(some.map(read));
  }
  const archive = archiveScope(scope)?.validators[0]?.client;
  const unknown = [...states.keys().filter((at) => states[at]?.kind === "unknown")];
  if (archive === undefined || unknown.length > MAX_ARCHIVED_IDS) return states;
  for (let from = 0; from < unknown.length; from += MAX_ARCHIVE_LOOKUPS) {
    const some = unknown.slice(from, from + MAX_ARCHIVE_LOOKUPS);
    const request = { ids: some.map((at) => Buffer.from(ids[at]!, "hex")) };
    const reply = await archive.findPending(request, { timeoutMs }).catch(() => undefined);
    for (const [i, at] of some.entries()) states[at] = reply && (resolvedIn(reply.statuses[i]) ?? states[at]);
    if (reply === undefined) break;
  }
  return states;
}

/** Says where a payment stands that a lookup by its ids has found. Undefined for another bank's, and without a quorum. */
export async function readWaitState(
  scope: LookupScope & { readonly recent: RecentBlocks },
  { id, sender }: PendingPayment,
): Promise<WaitState | undefined> {
  const [state] = sender === scope.institution ? await readPendingStates({ ...scope, archives: [] }, [toHex(id)]) : [];
  return state?.kind === "pending" ? state.waitState : undefined;
}

function resolvedIn(status: PendingStatus | undefined): Resolved | undefined {
  if (status?.state !== State.RESOLVED) return undefined;
  return { kind: "resolved", height: Number(status.height), code: status.code, reasonCode: status.reasonCode };
}

async function agreeOnState(
  scope: LookupScope,
  ask: (client: Validator["client"]) => Promise<PendingStatus | undefined>,
): Promise<PendingState | undefined> {
  const agree = (judge: (status: PendingStatus) => PendingState | undefined) =>
    agreeOn(scope, ask, (one) => one && judge(one));
  const state =
    (await agree((one) => resolvedIn(one) ?? (one.payment && { kind: "pending", payment: one.payment }))) ??
    (await agree(({ state }) => ({ kind: state === State.UNKNOWN ? "unknown" : "pending" })));
  if (state?.kind !== "pending" || state.payment?.sender !== scope.institution) return state;
  // Validators that are a block apart may differ in a payment's place and funds, and still agree on what blocks it.
  const waitState =
    (await agreeOn(scope, ask, (one) => one?.waitState)) ??
    (await agreeOn(scope, ask, (one) => one?.waitState && { ...one.waitState, rank: 0, missing: 0n }));
  return { ...state, waitState };
}

/** Reads a page of `ListPending`; `invalid` for a wrong token, undefined without a quorum. */
export const readPendingPage = (scope: LookupScope, request: Parameters<Validator["client"]["listPending"]>[0]) =>
  readUntilAgreed(scope, ({ listPending }, options) =>
    listPending(request, options).then(
      ({ payments, waitStates, total, nextPageToken }) => ({
        payments,
        waitStates,
        total,
        next: nextPageToken || undefined,
      }),
      (error) =>
        ConnectError.from(error).code === Code.InvalidArgument ? ("invalid" as const) : Promise.reject(error),
    ),
  );

/** Returns a height before which the institution has no hold to decide; undefined if too few validators answer. */
export async function readFirstHoldHeight({ validators, directory, institution, timeoutMs }: LookupScope) {
  const heights = new Map<string, number>();
  async function ask(client: Validator["client"], seat: string): Promise<undefined> {
    const { payments, settledHeight } = await client.listPending(
      { institution, toDecide: true, pageSize: 1 },
      { timeoutMs },
    );
    heights.set(seat, Number(payments[0]?.height ?? settledHeight + 1n));
  }
  await quorumRead(validators, directory, ask, String);
  return agreedHeight(directory, heights);
}

/** The MsgId of a decision request: the settlement date, `RQ`, and the pending id in base 36, as FedNow's form allows. */
export const requestIdOf = (id: Uint8Array, valueDate: number): string =>
  `${valueDate}RQ${BigInt(`0x${toHex(id)}`)
    .toString(36)
    .toUpperCase()
    .padStart(25, "0")}`;

/** Returns the pending id in a request's MsgId, hexadecimal; undefined for other text. */
export function pendingIdIn(messageId = ""): string | undefined {
  if (!/^\d{8}RQ[0-9A-Z]{25}$/.test(messageId)) return undefined;
  const id = [...messageId.slice(10)].reduce((sum, digit) => 36n * sum + BigInt(Number.parseInt(digit, 36)), 0n);
  return id < 2n ** 128n ? id.toString(16).padStart(32, "0") : undefined;
}

/** What a bank's history can answer. */

import type { Unavailable } from "../chain/chains.ts";
import { unavailable } from "../chain/chains.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage, ReportedPayment } from "../outcomes/message-content.ts";
import type { TimelineStep } from "./timeline.ts";

/** A report from final blocks or, for netted payments, from the bank's writer. */
export interface Reported {
  readonly kind: "reported";
  readonly report: StatusReport;
  /** The blocks that it rests on, and their chain if there are several. */
  readonly heights?: readonly number[] | undefined;
  readonly shard?: string | undefined;
  /** The payments of `report.transactions`, with their ids. */
  readonly payments?: readonly ReportedPayment[] | undefined;
  /** For a whole file on the bank's present home: its messages. */
  readonly messages?: readonly ExecutedMessage[] | undefined;
  /** For one payment. The fields are described in `http/schemas.ts`. */
  readonly about?: {
    /** The ledger's. */
    readonly id: string | undefined;
    readonly from?: string | undefined;
    readonly timeline?: readonly TimelineStep[] | undefined;
  };
}

/**
 * No report, which is never a verdict. `absent`: no block so far has it, but a copy may yet come. `forgotten`: a block
 * may have had it, and no source keeps that. `ambiguous`: the question does not name one payment of the bank.
 */
export interface Unknown {
  readonly kind: "absent" | "forgotten" | "ambiguous";
  readonly detail: string;
}

/** `too-large`: the bank has too many unread answers for this one to be built. */
export type Answer = Reported | Unknown | Unavailable | { readonly kind: "too-large" };

export const TOO_LARGE = { kind: "too-large" } as const;
export const UNDECIDED = unavailable("whether it has settled is not known yet; try again");

export const isUnknown = (answer: { readonly kind: string }): answer is Unknown =>
  answer.kind === "absent" || answer.kind === "forgotten" || answer.kind === "ambiguous";

/** The answer is the same whether or not another bank has such a file or payment, so that its existence does not leak. */
export const absent = (what: string, height: number): Unknown => ({
  kind: "absent",
  detail: `no ${what} is known up to block ${height}. That is no rejection. If you sent it, resend or withdraw the file for a final answer`,
});

export const forgotten = (detail: string): Unknown => ({ kind: "forgotten", detail });

/** pacs.002 from a bank: its decisions on payments that are held for it, or its confirmations of settled ones. */
import { acceptedWithoutPosting } from "../../../protocol/codec/decision-record.ts";
import type { GroupHeader, Transaction } from "../document.ts";
import {
  AGENTS,
  agent,
  GROUP_HEADER,
  group,
  ORIGINAL_PAYMENT,
  originalMessage,
  reason,
  text,
  within,
} from "../field-mapping.ts";
import type { RequestType } from "../message-type.ts";
import { type OriginalPayment, originalOf } from "../original-payment.ts";
import type { Finding } from "../reason-codes.ts";

export interface Decision {
  /** As the document has it. */
  readonly status: string;
  /** The agent to which it is addressed, which may be the payer. */
  readonly payer: string | undefined;
  /** Undefined for a status that decides nothing. */
  readonly verdict: "accept" | "reject" | undefined;
  /** What it means once the payment was accepted without posting: ACCC, PDNG, BLCK or RJCT. */
  readonly postingStatus: string | undefined;
  /** Four capital letters or digits: the reason of a rejection, or `acceptedWithoutPosting`. */
  readonly reasonCode: string | undefined;
  readonly original: OriginalPayment;
}

export interface Decisions {
  readonly kind: "decisions";
  readonly messageId: string;
  /** The header's `Fr`, else the group's instructing agent. */
  readonly sender: string | undefined;
  /** At least one. */
  readonly decisions: readonly Decision[];
}

/** SCT Inst accepts with ACCP, FedNow with ACTC or ACWP, Pix with ACSP. */
const ACCEPTING = ["ACCP", "ACTC", "ACSP", "ACSC", "ACWP", "ACCC"];
/** FedNow's statuses that only follow ACWP: still under review, and blocked. */
const AFTER_ACWP = ["PDNG", "BLCK"];
/** "Reason has not been specified by agent". */
const NO_REASON = "MS03";

export const NO_DECISION = `a decision is RJCT or one of ${ACCEPTING.join(", ")}; ${AFTER_ACWP.join(" and ")} only follow ACWP`;

export const pacs002: RequestType<Decisions> = {
  kind: "pacs.002",
  versions: [10, 11, 12, 13, 14],
  maxTransactions: 1_000,
  mapping: {
    GrpHdr: GROUP_HEADER,
    OrgnlGrpInfAndSts: {
      role: "single",
      children: { ...originalMessage(group), GrpSts: group("status"), StsRsnInf: reason(group) },
    },
    TxInfAndSts: {
      role: "transaction",
      partOf: (names, at) => (at <= names.indexOf("StsRsnInf") ? "parties" : undefined),
      children: {
        ...ORIGINAL_PAYMENT,
        InstdAgt: agent(text("instructedAgent")),
        TxSts: text("status"),
        StsRsnInf: reason(text),
        OrgnlTxRef: within(AGENTS),
      },
    },
  },
  interpret({ header, group: all, transactions }) {
    const results =
      transactions.length === 0
        ? [decisionOf(all, {}, "OrgnlGrpInfAndSts/GrpSts")]
        : transactions.map((one, at) => decisionOf(all, one, `TxInfAndSts[${at + 1}]/TxSts`));
    const decisions = results.filter((one) => "verdict" in one);
    const fault = results.find((one) => "code" in one);
    return (
      fault ?? {
        kind: "decisions",
        messageId: all.messageId ?? "",
        sender: header.sender ?? all.instructingAgent,
        decisions,
      }
    );
  },
};

const verdictOf = (status = "") => (status === "RJCT" ? "reject" : ACCEPTING.includes(status) ? "accept" : undefined);

function decisionOf(all: GroupHeader, one: Partial<Transaction>, element: string): Decision | Finding {
  const status = one.status ?? all.status;
  if (status === undefined) return { code: "CH21", element, message: "the status is missing" };
  const verdict = verdictOf(status);
  if (verdict === undefined && !AFTER_ACWP.includes(status)) return { code: "CH16", element, message: NO_DECISION };
  if ((verdictOf(all.status) ?? verdict) !== verdict)
    return { code: "CH16", element, message: "the status contradicts GrpSts" };
  const stated = {
    status,
    verdict,
    payer: one.instructedAgent ?? all.instructedAgent,
    original: originalOf(all, one),
  } as const;
  if (status === acceptedWithoutPosting) return { ...stated, postingStatus: undefined, reasonCode: status };
  if (verdict === "accept") return { ...stated, postingStatus: "ACCC", reasonCode: undefined };
  // A rejection stands whatever its reason.
  const reasonCode = /^[A-Z0-9]{4}$/.exec(one.reasonCode ?? all.reasonCode ?? "")?.[0] ?? (verdict && NO_REASON);
  return { ...stated, postingStatus: status, reasonCode };
}

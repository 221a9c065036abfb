/** pacs.002 from a bank: its decisions on payments that are held for it. */
import { AGENTS, GROUP_HEADER, group, ORIGINAL_PAYMENT, originalMessage, text, within } from "../field-mapping.ts";
import type { RequestType } from "../message-type.ts";
import { type OriginalPayment, originalOf } from "../original-payment.ts";
import type { GroupHeader, Transaction } from "../pacs008/types.ts";
import type { Finding } from "../reason-codes.ts";

export interface Decision {
  readonly verdict: "accept" | "reject";
  /** Four capital letters or digits for a rejection, else undefined. */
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
/** "Reason has not been specified by agent". */
const NO_REASON = "MS03";

const reason = (field: typeof group | typeof text) => within({ Rsn: within({ Cd: field("reasonCode") }) });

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
      children: { ...ORIGINAL_PAYMENT, TxSts: text("status"), StsRsnInf: reason(text), OrgnlTxRef: within(AGENTS) },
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
  if (verdict === undefined)
    return { code: "CH16", element, message: `a decision is RJCT or one of ${ACCEPTING.join(", ")}` };
  if ((verdictOf(all.status) ?? verdict) !== verdict)
    return { code: "CH16", element, message: "the status contradicts GrpSts" };
  // A rejection stands whatever its reason.
  const code = /^[A-Z0-9]{4}$/.exec(one.reasonCode ?? all.reasonCode ?? "")?.[0] ?? NO_REASON;
  return { verdict, reasonCode: verdict === "reject" ? code : undefined, original: originalOf(all, one) };
}

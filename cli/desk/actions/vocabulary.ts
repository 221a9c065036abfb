/** What the commands and the page share besides orders: ids, amounts, and words for codes. It runs in a browser too. */

/** Returns a new order's id, such as `20270108-9f3a1c22e07b4d65`, and its time. */
export function newStamp(): { readonly id: string; readonly createdAt: string } {
  const createdAt = new Date().toISOString();
  const random = Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, "0"));
  return { id: `${createdAt.slice(0, 10).replaceAll("-", "")}-${random.join("")}`, createdAt };
}

/** Other banks write references and names. Line breaks could imitate rows, and bidirectional marks turn text around. */
export const plainText = (text: string): string =>
  text.replace(/[\t\n\r\u2028\u2029]/g, " ").replace(/[\p{Cc}\p{Bidi_Control}]/gu, "\ufffd");

const scale = 5;

/** Reads a decimal in units of 10⁻⁵, the finest of ISO 20022. */
export function unitsOf(amount: string): bigint {
  const [whole = "", fraction = ""] = amount.split(".");
  return BigInt(whole + fraction.padEnd(scale, "0"));
}

/** Reverses `unitsOf`, with as many decimals as `like` has. */
export function decimalOf(units: bigint, like: string): string {
  if (units < 0n) return `-${decimalOf(-units, like)}`;
  const digits = units.toString().padStart(scale + 1, "0");
  const fraction = digits.slice(-scale).slice(0, like.split(".")[1]?.length ?? 0);
  return digits.slice(0, -scale) + (fraction && `.${fraction}`);
}

interface FollowUp {
  readonly kind: string;
  readonly status: string;
  readonly amount?: string | undefined;
}

/** Returns what settled and waiting returns have left of a payment's amount. */
export function leftToReturn(amount: string, followUps: readonly FollowUp[] = []): string {
  const returns = followUps.filter(({ kind, status }) => kind === "return" && status !== "RJCT");
  return decimalOf(
    returns.reduce((left, one) => left - unitsOf(one.amount ?? "0"), unitsOf(amount)),
    amount,
  );
}

type Words = Readonly<Record<string, string>>;

export const priorityNames: Words = { URGT: "urgent", HIGH: "high", NORM: "normal" };

/** The message of each `type` of a pending payment. */
export const messageOfType: Words = {
  "customer-transfer": "pacs.008",
  "institution-transfer": "pacs.009",
  return: "pacs.004",
  "liquidity-transfer": "camt.050",
};

/** The usual ones of ISO's external code sets. */
export const reasons = {
  return: {
    AC01: "wrong account number",
    AC04: "account closed",
    AC06: "account blocked",
    AM05: "duplicate",
    FOCR: "following a recall",
    MS02: "refused by the customer",
    MS03: "no reason given",
  },
  recall: {
    CUST: "asked for by the customer",
    DUPL: "duplicate",
    FRAD: "fraud",
    TECH: "technical fault",
    AC03: "wrong account number",
    AM09: "wrong amount",
  },
  refusal: {
    CUST: "the customer refuses",
    NOAS: "the customer does not answer",
    LEGL: "legal decision",
    AC04: "account closed",
    AM04: "the customer lacks the funds",
    ARDT: "already returned",
  },
} as const satisfies Readonly<Record<string, Words>>;

/** Returns a code with its meaning, if that is known: "duplicate (DUPL)". */
export const describeCode = (words: Words, code: string): string =>
  Object.hasOwn(words, code) ? `${words[code]} (${code})` : code;

type References = Partial<Record<"endToEndId" | "transactionId" | "instructionId" | "messageId", string | undefined>>;

/** Returns the reference by which a person most likely knows a payment. */
export const referenceOf = ({ endToEndId, transactionId, instructionId, messageId }: References): string =>
  [endToEndId, transactionId, instructionId, messageId].find((one) => one && one !== "NOTPROVIDED") ?? "–";

interface Parties {
  readonly from: string;
  readonly to?: string | undefined;
  readonly funding?: string | undefined;
}

/** A request for funding goes to the funder, but its money comes from there. */
const flowOf = ({ from, to = "an unknown bank", funding }: Parties) => (funding === "fund" ? [to, from] : [from, to]);

/** Returns the way of a payment's money: "from QSWADEFFXXX to QSWDSESSXXX". */
export const describeFlow = (payment: Parties): string => `from ${flowOf(payment).join(" to ")}`;

/** Returns the way of a payment's money as one of its banks sees it: "to QSWDSESSXXX". */
export function describeOtherSide(payment: Parties, bank: string): string {
  const [payer, payee] = flowOf(payment);
  return payer === bank ? `to ${payee}` : `from ${payer}`;
}

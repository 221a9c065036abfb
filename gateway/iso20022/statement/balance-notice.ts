/** Writes the notice that a balance has crossed a floor or ceiling: a camt.052 with the two amounts, and no entries. */
import { formatTime } from "../field-validation.ts";
import { formatMinorUnits } from "../money.ts";
import { type StatementHeader, signedXml, writeStatementFrame } from "./writer.ts";

export interface BalanceNotice extends Pick<StatementHeader, "id" | "time" | "account" | "currency"> {
  readonly kind: "floor" | "ceiling";
  /** Minor units. */
  readonly balance: bigint;
  readonly threshold: bigint;
}

export function writeBalanceNotice({ kind, balance, threshold, ...header }: BalanceNotice): string {
  const { code, digits } = header.currency;
  const balanceXml = (type: string, amount: bigint) =>
    `<Bal><Tp><CdOrPrtry>${type}</CdOrPrtry></Tp>${signedXml(amount, header.currency)}` +
    `<Dt><DtTm>${formatTime(header.time)}</DtTm></Dt></Bal>\n`;
  const side = kind === "floor" ? "below" : "above";
  const text = `The balance of ${formatMinorUnits(balance, digits)} ${code} is ${side} the ${kind} of ${formatMinorUnits(threshold, digits)}.`;
  const [head, tail] = writeStatementFrame({ name: "camt.052", ...header });
  const balances = balanceXml("<Cd>ITBD</Cd>", balance) + balanceXml(`<Prtry>${kind.toUpperCase()}</Prtry>`, threshold);
  return `${head}${balances}<AddtlRptInf>${text}</AddtlRptInf>${tail}`;
}

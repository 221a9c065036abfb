/** Rules of the message definitions for what a gateway writes: those across elements, which no schema can express. */

/** The names of the rules that a document breaks. */
export function findRuleViolations(xml: string): readonly string[] {
  const rules = xml.includes("<FIToFICstmrCdtTrf>") ? deliveryRules(xml) : reportRules(xml);
  return Object.entries(rules).flatMap(([name, holds]) => (holds ? [] : [name]));
}

function deliveryRules(xml: string): Readonly<Record<string, boolean>> {
  const [group = "", ...payments] = xml.split("<CdtTrfTxInf>");
  const everyLacks = (element: string) => payments.every((payment) => !payment.includes(`<${element}>`));
  const isOnce = (element: string) => !group.includes(`<${element}>`) || everyLacks(element);
  const total = /<TtlIntrBkSttlmAmt Ccy="(\w+)">([\d.]+)</.exec(group);
  const amounts = payments.map((payment) => /<IntrBkSttlmAmt Ccy="(\w+)">([\d.]+)</.exec(payment));
  const sum = amounts.reduce((all, amount) => all + Number(amount?.[2]), 0);
  const hasDate = group.includes("<IntrBkSttlmDt>");
  return {
    InstructedAgentRule: isOnce("InstdAgt"),
    InstructingAgentRule: isOnce("InstgAgt"),
    PaymentTypeInformationRule: isOnce("PmtTpInf"),
    GroupHeaderInterbankSettlementDateRule: isOnce("IntrBkSttlmDt"),
    TransactionInterbankSettlementDateRule: hasDate || payments.every((payment) => payment.includes("<IntrBkSttlmDt>")),
    TotalInterbankSettlementAmountAndDateRule: total === null || hasDate,
    TotalInterbankSettlementAmountRule: total === null || amounts.every((amount) => amount?.[1] === total[1]),
    TotalInterbankSettlementAmountAndSumRule: total === null || Math.abs(sum - Number(total[2])) < 0.001,
    NumberOfTransactionsAndCreditTransfersRule: group.includes(`<NbOfTxs>${payments.length}</NbOfTxs>`),
  };
}

function reportRules(xml: string): Readonly<Record<string, boolean>> {
  const group = /<GrpSts>(\w+)</.exec(xml)?.[1] ?? "";
  const statuses = [...xml.matchAll(/<TxSts>(\w+)</g)].map(([, status]) => status);
  return {
    GroupStatusAcceptedRule: !/^AC/.test(group) || !statuses.includes("RJCT"),
    GroupStatusRejectedRule: group !== "RJCT" || statuses.every((status) => status === "RJCT"),
    StatusReasonRule: !/<Cd>NARR<\/Cd><\/Rsn><\/StsRsnInf>/.test(xml),
  };
}

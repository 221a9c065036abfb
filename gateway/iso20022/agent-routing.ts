/**
 * Decides between which settlement accounts a payment moves: from the instructing to the instructed agent, or else
 * to the next agent of its chain. The others may be anywhere (docs/decisions/gateway.md#routing).
 */
import { PRESENT, type Transaction } from "./document.ts";
import type { Finding } from "./reason-codes.ts";

/** The participants and their settlement accounts, from the chain's directory. */
export interface Participants {
  /** Returns an institution's index by its eleven-letter BIC. */
  institution(bic: string): number | undefined;
  /**
   * Returns the index of the institution through which an agent pays and is paid: itself, or its direct participant.
   */
  agent(name: string): number | undefined;
  /** Codes of the clearing systems in which agents have numbers, such as `USABA`. */
  readonly clearingSystems: readonly string[];
  /** Returns the index of an institution's settlement account in a currency; by default of its main one. */
  account(institution: number, currency: string, nameOrIban?: string): number | undefined;
  /** Returns the indexes of the accounts from which an institution funds other banks in a currency. */
  fundingAccounts(institution: number, currency: string): readonly number[];
  /** Returns the currencies of an institution's accounts, oldest account first. */
  currencies(institution: number): readonly string[];
  /** Returns the date, yyyymmdd, of the business day that is open at a time, ms. Default: the latest of all calendars, or 0. */
  openDate(time: number, currency?: number): number;
}

/** Indexes of the accounts to debit and to credit, and their alphabetic currency. */
export interface Route {
  readonly debtor: number;
  readonly creditor: number;
  readonly currency: string;
}

const agentFault =
  (code: Finding["code"]) =>
  (agent: string, message: string): Finding => ({ code, element: `${agent}/FinInstnId`, message });
const wrongAgent = agentFault("AGNT");
const unknownSender = agentFault("DNOR");
const unreachable = agentFault("CNOR");

const INTERMEDIARIES = [
  { element: "IntrmyAgt1", field: "intermediary1" },
  { element: "IntrmyAgt2", field: "intermediary2" },
  { element: "IntrmyAgt3", field: "intermediary3" },
] as const;

/** Returns the receiver as far as the document shows it, without knowing the participants. */
export const firstNamedReceiver = (transaction: Transaction): string | undefined =>
  transaction.instructedAgent ?? transaction.intermediary1 ?? transaction.creditorAgent;

/** Returns the first that does not settle through the sender. One that gives only its name is not passed over. */
function nextIntermediary(participants: Participants, sender: number, transaction: Transaction) {
  for (const intermediary of INTERMEDIARIES) {
    const agent = transaction[intermediary.field];
    const isGiven = agent !== undefined || (transaction.present & PRESENT[intermediary.element]!) !== 0;
    if (isGiven && (agent === undefined || participants.agent(agent) !== sender)) return intermediary;
  }
  return undefined;
}

/**
 * Returns the indexes of the accounts to debit and to credit, or the payment's fault. They are the same account if both
 * agents are behind one institution. `sender` is the authenticated institution, `wanted` an alphabetic currency code.
 * A notice has none, and takes the first in which both have an account.
 */
export function routePayment(
  participants: Participants,
  sender: number | undefined,
  transaction: Transaction,
  wanted: string | undefined,
): Route | Finding {
  const { instructingAgent, instructedAgent, debtorAgent } = transaction;
  const institutionOf = (agent: string | undefined) => (agent === undefined ? undefined : participants.agent(agent));
  const isOtherParticipant = (agent: string | undefined) => (institutionOf(agent) ?? sender) !== sender;
  if (sender === undefined) return unknownSender("InstgAgt", "the sender is not a participant");
  if (instructingAgent !== undefined && institutionOf(instructingAgent) !== sender)
    return wrongAgent("InstgAgt", "the instructing agent is not the institution that sent the file");
  // Most likely the other participant's file, sent with the wrong certificate.
  if (instructingAgent === undefined && isOtherParticipant(debtorAgent))
    return wrongAgent("DbtrAgt", "to pay for another participant, name yourself as InstgAgt");

  const intermediary = nextIntermediary(participants, sender, transaction);
  const next = transaction[intermediary?.field ?? "creditorAgent"];
  const payee = institutionOf(instructedAgent) ?? institutionOf(next);
  if (payee === undefined)
    return unreachable(
      intermediary?.element ?? "CdtrAgt",
      "neither this agent nor InstdAgt is a participant or paid through one",
    );
  // It would move no money and use up the references that the sender needs to pass the payment on.
  if (payee === sender && isOtherParticipant(next))
    return wrongAgent("InstdAgt", "the sender instructs itself to pay another participant");

  const isShared = (code: string) => [sender, payee].every((one) => participants.account(one, code) !== undefined);
  const currency = wanted ?? participants.currencies(sender).find(isShared);
  if (currency === undefined) return unreachable("InstdAgt", "sender and receiver have no currency in common");
  const debtor = participants.account(sender, currency);
  const creditor = participants.account(payee, currency);
  if (debtor !== undefined && creditor !== undefined) return { debtor, creditor, currency };
  const message = `the ${debtor === undefined ? "sender" : "receiver"} has no settlement account in ${currency}`;
  return { code: "AM03", element: "IntrBkSttlmAmt/@Ccy", message };
}

/** Returns a fault unless `name`, the `Fr` of a business application header, is the sender or an agent behind it. */
export function checkHeaderSender(
  participants: Participants,
  sender: number | undefined,
  name: string | undefined,
): Finding | undefined {
  if (name === undefined) return undefined;
  // FedNow's headers give a routing number without its clearing system.
  const systems = name.startsWith("/") ? participants.clearingSystems : [];
  if (["", ...systems].some((system) => participants.agent(system + name) === sender)) return undefined;
  return { code: "AGNT", element: "AppHdr/Fr", message: "the header is not from the institution that sent the file" };
}

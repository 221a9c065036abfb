/**
 * The one kind of payment that is not screened by default. Article 5d(2) of Regulation (EU) 260/2012, which Regulation
 * (EU) 2024/886 introduced, forbids it for instant transfers in euros between providers in the Union.
 */
import type { Directory } from "../chain/participant-directory.ts";
import type { Payment } from "../iso20022/file-validation.ts";

/** The European Economic Area, with the parts of Finland and France that have country codes of their own. */
const EEA = new Set(
  "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IS IT LI LT LU LV MT NL NO PL PT RO SE SI SK AX GF GP MF MQ RE YT".split(
    " ",
  ),
);
const EURO = 978;

/** The country in each BIC of a bank. */
const BANK_COUNTRY = /<BIC(?:FI)?>\w{4}(\w\w)/g;

/**
 * Any sender can write the scheme's name into a payment, and a swarm's editor can change the scheme's rules. So the
 * payment must also be what the law describes: in euros, and between accounts and through banks in that area.
 */
export function isExempt({ accounts, institutions }: Directory, payment: Payment): boolean {
  if (payment.scheme !== "SCT Inst" || payment.currency !== EURO) return false;
  const { debtorIban, creditorIban, debtorAgent, creditorAgent, terms, parties } = payment.transaction;
  const ownerOf = (account: number) => institutions.get(accounts.get(account)?.institution ?? -1)?.bic;
  const banks = [ownerOf(payment.debtorAccount), ownerOf(payment.creditorAccount), debtorAgent, creditorAgent];
  return (
    [debtorIban, creditorIban].every((iban = "") => EEA.has(iban.slice(0, 2))) &&
    // An agent that is named by its number in a clearing system has no country.
    banks.every((bic = "") => !bic.includes("/") && EEA.has(bic.slice(4, 6))) &&
    (terms + parties).matchAll(BANK_COUNTRY).every(([, country]) => EEA.has(country!))
  );
}

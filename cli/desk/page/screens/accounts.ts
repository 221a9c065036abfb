/** Each account's balance, what is due from it today, and the notices that follow from those. */
import { formatMoney } from "../../../console/page/format.ts";
import type { Session } from "../../actions/session.ts";
import { decimalOf, unitsOf } from "../../actions/vocabulary.ts";
import { type Account, readAccounts } from "../api.ts";
import { loadForm, openForm } from "../dialog.ts";
import { fundingForm, reserveForm, transferForm, watchForm } from "../forms/liquidity.ts";
import { panel, type Visit } from "../panel.ts";
import { button, dateAndTime, element, facts, group, money, note, notice } from "../parts.ts";

export const nameOf = ({ currency, name }: Account): string => (name ? `${currency} ${name}` : currency);

/** `now`: the time of the newest block. */
function noticesOf(account: Account, now: string) {
  const { currency, balance, available, floor, ceiling, dueToday, customerCutOff, nextBusinessDate } = account;
  const name = nameOf(account);
  const missing = unitsOf(dueToday.outgoing) - unitsOf(available);
  const texts = [
    floor &&
      balance &&
      unitsOf(balance) < unitsOf(floor) &&
      `The ${name} balance is below your floor of ${money(floor, currency)}.`,
    ceiling &&
      balance &&
      unitsOf(balance) > unitsOf(ceiling) &&
      `The ${name} balance is above your ceiling of ${money(ceiling, currency)}.`,
    missing > 0n && `${money(decimalOf(missing, available), currency)} more is due today than is available.`,
    !account.name &&
      customerCutOff &&
      Date.parse(now) >= Date.parse(customerCutOff) &&
      `The cut-off for customers' payments in ${currency} has passed. Date new ones ${nextBusinessDate}.`,
  ];
  return texts.map((text) => text && notice("warn", text));
}

function actionsOf(session: Session, account: Account, all: readonly Account[]) {
  const others = all.filter((one) => one !== account && one.currency === account.currency);
  const offer = (label: string, act: () => void) => button(label, act, { subject: nameOf(account) });
  const { send, setLiquidity } = session.may;
  const isMain = !account.name;
  return group(
    send && isMain && offer("Fund", () => loadForm(session, () => fundingForm(account, "fund"))),
    send && isMain && offer("Defund", () => loadForm(session, () => fundingForm(account, "defund"))),
    send && others.length > 0 && offer("Transfer", () => openForm(session, transferForm(account, others))),
    setLiquidity && isMain && offer("Reserve", () => openForm(session, reserveForm(account))),
    setLiquidity && offer("Floor and ceiling", () => openForm(session, watchForm(account))),
  );
}

function renderAccount(session: Session, account: Account, all: readonly Account[]) {
  const { dueToday, reservations, customerCutOff, closesAt } = account;
  const unlessZero = (amount: string | undefined) => amount && unitsOf(amount) !== 0n && formatMoney(amount);
  const day = `${account.businessDate}, closes ${dateAndTime(closesAt).slice(0, -3).replace(`${account.businessDate} `, "at ")}`;
  return element(
    "div",
    { class: "account" },
    element("div", { class: "card-head" }, element("h3", {}, nameOf(account)), note(`Business day ${day}`)),
    element("p", { class: "figure" }, formatMoney(account.available), element("span", {}, " available")),
    facts([
      ["Balance", account.balance ? formatMoney(account.balance) : "Unknown"],
      ["Held", unlessZero(account.held)],
      ["In transit", unlessZero(account.inTransit)],
      ["Due today", formatMoney(dueToday.outgoing)],
      ["of which queued", unlessZero(dueToday.queued)],
      ["of which scheduled", unlessZero(dueToday.scheduled)],
      ["of which under review", unlessZero(dueToday.underReview)],
      ["Incoming, for you to decide", unlessZero(dueToday.incoming)],
      ["Reserved for urgent payments", unlessZero(reservations.urgent.remaining)],
      ["Reserved for instant payments", unlessZero(reservations.instant.remaining)],
      ["Floor", account.floor && formatMoney(account.floor)],
      ["Ceiling", account.ceiling && formatMoney(account.ceiling)],
      ["Cut-off for customers", customerCutOff && dateAndTime(customerCutOff)],
    ]),
    actionsOf(session, account, all),
  );
}

export const accountsPanel = (visit: Visit) =>
  panel(visit, {
    title: "Accounts",
    load: readAccounts,
    render: ({ accounts, time, silentChains }) => [
      silentChains &&
        notice(
          "warn",
          `Balances are unknown, since there is no answer from ${silentChains.join(", ")}. You can still pay what is available.`,
        ),
      ...accounts.flatMap((account) => noticesOf(account, time)),
      element("div", { class: "accounts" }, ...accounts.map((one) => renderAccount(visit.session, one, accounts))),
    ],
  });

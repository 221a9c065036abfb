/** The desk's entry point: shows the screen that the address names, among those that the user's roles permit. */
import { byId, setText } from "../../console/page/dom.ts";
import type { Session } from "../actions/session.ts";
import { readSession } from "./api.ts";
import { loadForm, showUnresolved } from "./dialog.ts";
import { payForm } from "./forms/pay.ts";
import type { Visit } from "./panel.ts";
import { button, element, group, link, notice } from "./parts.ts";
import { accountsPanel } from "./screens/accounts.ts";
import { approvalsPreview, approvalsScreen } from "./screens/approvals.ts";
import { paymentScreen } from "./screens/payment.ts";
import { queueScreen, waitingPreview } from "./screens/queue.ts";
import { overdueWarning, recallsPreview, recallsScreen } from "./screens/recalls.ts";
import { searchScreen } from "./screens/search.ts";
import { statementScreen } from "./screens/statement.ts";

interface Screen {
  readonly name: string;
  readonly title: string;
  readonly needs: keyof Session["may"];
  /** The screen under whose tab it is shown, if it has none. */
  readonly under?: string;
  readonly open: (visit: Visit) => readonly Node[] | Promise<readonly Node[]>;
}

const overview = (visit: Visit) => [
  accountsPanel(visit),
  overdueWarning(visit),
  waitingPreview(visit),
  recallsPreview(visit),
  ...(visit.session.may.approve ? [approvalsPreview(visit)] : []),
];

const screens: readonly Screen[] = [
  { name: "overview", title: "Overview", needs: "read", open: overview },
  { name: "queue", title: "Queue", needs: "read", open: queueScreen },
  { name: "recalls", title: "Recalls", needs: "read", open: recallsScreen },
  { name: "approvals", title: "Approvals", needs: "approve", open: approvalsScreen },
  { name: "payments", title: "Payments", needs: "read", open: searchScreen },
  { name: "payment", title: "Payment", needs: "read", under: "payments", open: paymentScreen },
  { name: "statement", title: "Statement", needs: "read", open: statementScreen },
];

const place = byId("screen", HTMLElement);
const showProblem = ({ message }: Error) =>
  place.replaceChildren(notice("bad", element("p", {}, message), group(button("Try again", () => location.reload()))));
let current = new AbortController();

async function showScreen(session: Session): Promise<void> {
  current.abort();
  current = new AbortController();
  const { signal } = current;
  const [name, parameters] = location.hash.slice(1).split("?");
  const offered = screens.filter(({ needs }) => session.may[needs]);
  const screen = offered.find((one) => one.name === name) ?? offered[0];
  if (!screen) throw new Error("Your roles permit none of the desk's screens. Ask for the role read or approve.");
  document.title = `${screen.title} · ${session.bic}`;
  for (const tab of document.querySelectorAll<HTMLAnchorElement>("#tabs a"))
    tab.ariaCurrent = tab.hash === `#${screen.under ?? screen.name}?` ? "page" : null;
  const hadFocus = place.contains(document.activeElement);
  place.replaceChildren();
  const cards = await screen.open({ session, query: new URLSearchParams(parameters), signal });
  if (signal.aborted) return;
  place.replaceChildren(...cards);
  if (hadFocus) place.focus({ preventScroll: true });
}

function showHeader(session: Session): void {
  const { bic, name, roles, may } = session;
  const texts = {
    bank: bic,
    person: name,
    roles: roles.join(", "),
    zone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
  };
  for (const [id, text] of Object.entries(texts)) setText(byId(id, HTMLElement), text);
  const tabs = screens.filter(({ needs, under }) => may[needs] && !under);
  byId("tabs", HTMLElement).replaceChildren(...tabs.map((one) => element("li", {}, link(one.name, {}, one.title))));
  if (!may.send || !may.read) return;
  byId("top-actions", HTMLElement).replaceChildren(
    group(
      button("Pay a bank", () => loadForm(session, () => payForm(session, "pay-bank"))),
      button("Pay for a customer", () => loadForm(session, () => payForm(session, "pay")), { isMain: true }),
    ),
  );
}

async function start(): Promise<void> {
  const session = await readSession();
  showHeader(session);
  showUnresolved(session);
  addEventListener("hashchange", () => showScreen(session).catch(showProblem));
  await showScreen(session);
}

start().catch(showProblem);

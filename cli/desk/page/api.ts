/** Reads from the gateway, through the process that serves this page. */
import type { z } from "zod";
import type { foundPayment, hold, searchPage } from "../../../gateway/http/response-bodies.ts";
import type * as schemas from "../../../gateway/http/schemas.ts";
import { withToken } from "../../console/page/token.ts";
import type { Session } from "../actions/session.ts";
import type { Reconciled } from "../statement/fetch.ts";

export type Account = z.infer<typeof schemas.account>;
export type Waiting = z.infer<typeof schemas.pendingPayment>;
export type Recall = z.infer<typeof schemas.openRecall>;
export type Payment = z.infer<typeof foundPayment>;
export type Entry = z.infer<typeof hold>;
export type Report = z.infer<typeof schemas.statusReport>;

/** Parameters that are empty or undefined are left out. */
export type Query = Readonly<Record<string, string | number | null | undefined>>;

export const queryOf = (query: Query): URLSearchParams =>
  new URLSearchParams(
    Object.entries(query).flatMap(([name, value]) => (value || value === 0 ? [[name, `${value}`]] : [])),
  );

/** Rejects with a sentence for the user. */
async function read<Body>(path: string, query: Query = {}): Promise<Body> {
  const response = await fetch(withToken(`${path}?${queryOf(query)}`)).catch(() => undefined);
  const body = await response?.json().catch(() => undefined);
  if (body === undefined) throw new Error("The desk does not answer. Is swarm desk still running?");
  if (!response?.ok) throw new Error(body.reason);
  return body;
}

/** How many empty pages are skipped before the user is asked whether to go on. */
const maxEmptyPages = 5;

async function readFilledPage<Page extends { readonly next?: string | undefined }>(
  path: string,
  query: Query,
  rowsOf: (page: Page) => readonly unknown[],
): Promise<Page> {
  let page = await read<Page>(path, query);
  for (let skipped = 0; page.next && rowsOf(page).length === 0 && skipped < maxEmptyPages; skipped++)
    page = await read<Page>(path, { ...query, after: page.next });
  return page;
}

export const readSession = () => read<Session>("/session");
export const readAccounts = () => read<z.infer<typeof schemas.accountList>>("/gateway/accounts");
export const readStatement = (query: Query) => read<Reconciled>("/statement", query);
export const readReport = (id: string, query: Query) =>
  read<Report>(`/gateway/payments/${encodeURIComponent(id)}`, query);

export const readInstitutions = () =>
  read<{ institutions: z.infer<typeof schemas.institution>[] }>("/gateway/institutions");

export const readWaiting = (query: Query) =>
  read<{ payments: Waiting[]; total: number; next?: string; silentChains?: string[] }>("/gateway/pending", query);

export const readRecalls = (query: Query) =>
  readFilledPage<{ recalls: Recall[]; next?: string; note?: string }>(
    "/gateway/recalls",
    query,
    (page) => page.recalls,
  );

export const readEntries = (query: Query) =>
  readFilledPage<{ holds: Entry[]; next?: string }>("/gateway/approvals", query, (page) => page.holds);

export const searchPayments = (query: Query) =>
  readFilledPage<z.infer<typeof searchPage>>("/gateway/payments", query, (page) => page.payments);

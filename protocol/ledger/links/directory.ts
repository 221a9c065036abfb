/**
 * The directory that shards copy from the hub: banks, accounts, calendars and governors. It is cut into pages, so
 * that a suspension travels as one of them.
 */
import { z } from "zod";
import { toHex } from "../../codec/binary-reader-writer.ts";
import { flatHash } from "../../codec/flat-hash.ts";
import { canonicalJson, parseCanonicalJson } from "../canonical-json.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import { currencyByNumber } from "../state/accounts/currencies.ts";
import { mapAmounts, mapFlags, mapLimits } from "../state/accounts/settings.ts";
import { calendarPlanSchema } from "../state/business-days.ts";
import type { ChainState } from "../state/chain-state.ts";
import { accountSchema, genesisSchema } from "../state/genesis.ts";
import { type DirectoryCopy, encodeJson, formerHubsSchema, governorsSchema, hashSchema } from "../state/links/state.ts";
import { institutionStateSchema } from "../state/state-schema.ts";
import { awaitedHubs } from "./recovery.ts";

const first = z.int().nonnegative();
const { expiryWindow, duplicateWindow } = genesisSchema.shape;

const pageSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("terms"), expiryWindow, duplicateWindow, governors: governorsSchema }),
  z.strictObject({
    kind: z.literal("institutions"),
    first,
    rows: z.array(institutionStateSchema),
    /** The rows may lack these hubs' moves. A shard checks a page only once, so the page has to change when that ends. */
    awaited: formerHubsSchema.optional(),
  }),
  z.strictObject({ kind: z.literal("accounts"), first, rows: z.array(accountSchema) }),
  z.strictObject({ kind: z.literal("calendar"), currency: accountSchema.shape.currency, plan: calendarPlanSchema }),
]);
export type Page = z.output<typeof pageSchema>;
export type AccountRow = z.output<typeof accountSchema>;

export const decodePage = (bytes: Uint8Array): Page | undefined => pageSchema.safeParse(parseCanonicalJson(bytes)).data;

const indexSchema = z.strictObject({
  /** Grows with each new bank, new account and step of a move, which only governors bring about, and when a wait ends. */
  revision: first,
  /** In the order of adoption: each page's hash, its size in bytes, and the number of rows up to its end. */
  pages: z.array(z.tuple([hashSchema, first, first])),
});
export type PageIndex = z.output<typeof indexSchema>;

export const decodeIndex = (bytes: Uint8Array) => indexSchema.safeParse(parseCanonicalJson(bytes)).data;

export const hashOf = (bytes: Uint8Array): string => toHex(flatHash(bytes));

export interface Directory {
  /** Of the encoded index. */
  readonly hash: string;
  readonly index: PageIndex;
  readonly pages: ReadonlyMap<string, Uint8Array>;
}

export function accountRowOf(state: ChainState, accounts: Accounts, index: number): AccountRow {
  const fields = accounts.fields(index);
  const finite = (limit: number) => (Number.isFinite(limit) ? limit : undefined);
  return {
    institution: state.institutions[fields.institution]!.bic,
    currency: currencyByNumber(fields.currency)!.code,
    ...state.accountLabels[index],
    openingBalance: 0,
    ...mapAmounts((name) => fields[name]),
    ...mapLimits((name) => finite(fields[name])),
    ...mapFlags((name) => fields[name]),
  };
}

/** What never changes about an account. */
export const ownerOf = ({ institution, currency, name = "" }: AccountRow): string =>
  `${institution} ${currency} ${name}`;

const rowsPerPage = 32;
/** A page ends with the row that brings it to this size, bytes. The largest row has about three times as many. */
const fullPageBytes = 48 * 1024;
/** Pages in one packet, bytes. */
const maxPagesBytes = 256 * 1024;

function* paginate(kind: "institutions" | "accounts", rows: readonly object[]) {
  let first = 0;
  let bytes = 0;
  for (const [i, row] of rows.entries()) {
    bytes += canonicalJson(row).length;
    if (bytes < fullPageBytes && (i + 1) % rowsPerPage !== 0 && i + 1 < rows.length) continue;
    yield { kind, first, rows: rows.slice(first, i + 1) };
    first = i + 1;
    bytes = 0;
  }
}

function termsPage({ expiryWindow, duplicateWindow, governance: { threshold, keys } }: ChainState) {
  return { kind: "terms", expiryWindow, duplicateWindow, governors: { threshold, keys } };
}

const calendarPages = (calendars: ChainState["calendars"]) =>
  Object.entries(calendars)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([currency, { rule, open }]) => ({ kind: "calendar", currency, plan: { rule, open } }));

/**
 * Returns why a shard could not read what an action has changed in the hub's directory; "" if it could. It asks the
 * shards' own decoder. `opened`: the new accounts. Actions on an existing one have the fields of its row's schema.
 */
export function checkDirectory(before: ChainState, state: ChainState, opened: readonly AccountRow[]): string {
  // The first link publishes everything.
  const known = before.links ? before : undefined;
  const banks = state.institutions.filter((bank, index) => bank !== known?.institutions[index]);
  const unreadable = [
    termsPage(state),
    { kind: "institutions", first: 0, rows: banks },
    { kind: "accounts", first: 0, rows: opened },
    ...(state.calendars === known?.calendars ? [] : calendarPages(state.calendars)),
  ].find((page) => !decodePage(encodeJson(page)));
  return unreadable ? `no shard could read the page "${unreadable.kind}" of the directory` : "";
}

export function buildDirectory(state: ChainState, accounts: Accounts): Directory {
  const rows = Array.from({ length: accounts.count }, (_, index) => accountRowOf(state, accounts, index));
  const awaited = awaitedHubs(state);
  const all: { readonly kind: string; readonly rows?: readonly object[] }[] = [
    termsPage(state),
    ...paginate("institutions", state.institutions).map((page) => ({ ...page, awaited })),
    ...paginate("accounts", rows),
    ...calendarPages(state.calendars),
  ];
  const changes = state.institutions.reduce((sum, { moves = 0 }) => sum + 1 + moves, accounts.count);
  const revision = changes + (awaited ? 0 : 1);
  const index: PageIndex = { revision, pages: [] };
  const pages = new Map<string, Uint8Array>();
  let end = 0;
  for (const page of all) {
    const bytes = encodeJson(page);
    const hash = hashOf(bytes);
    end += page.rows?.length ?? 1;
    pages.set(hash, bytes);
    index.pages.push([hash, bytes.length, end]);
  }
  return { hash: hashOf(encodeJson(index)), index, pages };
}

/** What the sender of a packet has to know of the shard's copy; undefined before the first packet. */
export type CopyProgress = Omit<DirectoryCopy, "begunAt"> | undefined;

/**
 * Returns the pages that a packet has to carry to a shard, and how many rows its pass has read afterwards: 0 if the packet
 * ends the pass. A pass goes through the directory once, and takes the pages that the shard lacks, as many at a time as
 * fit. What changes behind it waits for the next pass, so banks that keep changing cannot hold back the rows after theirs.
 * A new revision starts the pass again, because its rows have other numbers or may depend on earlier ones.
 */
export function pagesDue(index: PageIndex, copy: CopyProgress) {
  const held = new Set(copy?.pages);
  const from = copy?.revision === index.revision ? copy.rowsRead : 0;
  const due: string[] = [];
  let bytes = 0;
  let rowsRead = from;
  for (const [hash, size, end] of index.pages) {
    if (end > from && !held.has(hash)) {
      bytes += size;
      if (bytes > maxPagesBytes && due.length > 0) return { due, beginsPass: from === 0, rowsRead };
      due.push(hash);
    }
    rowsRead = end;
  }
  return { due, beginsPass: from === 0, rowsRead: 0 };
}

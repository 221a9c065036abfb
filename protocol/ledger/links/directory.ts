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
import { encodeJson, governorsSchema, hashSchema } from "../state/links/state.ts";
import { institutionStateSchema } from "../state/state-schema.ts";

const first = z.int().nonnegative();
const { expiryWindow, duplicateWindow } = genesisSchema.shape;

const pageSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("terms"), expiryWindow, duplicateWindow, governors: governorsSchema }),
  z.strictObject({ kind: z.literal("institutions"), first, rows: z.array(institutionStateSchema) }),
  z.strictObject({ kind: z.literal("accounts"), first, rows: z.array(accountSchema) }),
  z.strictObject({ kind: z.literal("calendar"), currency: accountSchema.shape.currency, plan: calendarPlanSchema }),
]);
export type Page = z.output<typeof pageSchema>;
export type AccountRow = z.output<typeof accountSchema>;

export const decodePage = (bytes: Uint8Array): Page | undefined => pageSchema.safeParse(parseCanonicalJson(bytes)).data;

/** Each page's hash and size in bytes, in the order in which they are adopted. */
const indexSchema = z.array(z.tuple([hashSchema, first]));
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
  const encoded = [
    termsPage(state),
    ...paginate("institutions", state.institutions),
    ...paginate("accounts", rows),
    ...calendarPages(state.calendars),
  ].map(encodeJson);
  const pages = new Map(encoded.map((bytes) => [hashOf(bytes), bytes]));
  const index: PageIndex = [...pages].map(([hash, bytes]) => [hash, bytes.length]);
  return { hash: hashOf(encodeJson(index)), index, pages };
}

/** Returns the pages that a packet has to carry to a shard with these: the first that it lacks, as many as fit. */
export function pagesDue(index: PageIndex, held: readonly string[]): readonly string[] {
  const known = new Set(held);
  const due: string[] = [];
  let bytes = 0;
  for (const [hash, size] of index.filter(([each]) => !known.has(each))) {
    bytes += size;
    if (bytes > maxPagesBytes && due.length > 0) break;
    due.push(hash);
  }
  return due;
}

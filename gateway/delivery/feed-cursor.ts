/** Feed cursors. A cursor is the place of a payment in a chain, so a reader can resume at any gateway without gaps or duplicates. */
import { type Directory, shardOf } from "../chain/participant-directory.ts";

/** More than a block has payments. */
export const CURSORS_PER_BLOCK = 2n ** 23n;

export const cursorOf = ({ height, position }: { readonly height: number; readonly position: number }): bigint =>
  BigInt(height) * CURSORS_PER_BLOCK + BigInt(position);

/** Returns the cursor from which a feed continues with this very entry. */
export const cursorBefore = (entry: Parameters<typeof cursorOf>[0] & { readonly span: number }): bigint =>
  cursorOf(entry) - BigInt(entry.span);

export const placeOf = (cursor: bigint) => ({
  height: Number(cursor / CURSORS_PER_BLOCK),
  position: Number(cursor % CURSORS_PER_BLOCK),
});

export const lastCursorOfBlock = (height: number): bigint => cursorOf({ height: height + 1, position: -1 });

/** Returns the height of the first block that may have an entry after this cursor. */
export const heightAfter = (cursor: bigint): number => Math.max(1, Number((cursor + 1n) / CURSORS_PER_BLOCK));

/** A restored or recreated chain uses the same heights again, so each cursor names its chain. */
export const chainPrefix = ({ chainDigest }: Pick<Directory, "chainDigest">): string => chainDigest.slice(0, 8);

/** Where a reader continues. `behind`: the senders that are read only up to an earlier place, each with that place. */
export interface Resume {
  readonly cursor: bigint;
  readonly behind?: readonly (readonly [sender: number, cursor: bigint])[];
}

/** Leaves out the lanes that are not behind. */
export function resumeAt(cursor: bigint, lanes: NonNullable<Resume["behind"]>): Resume {
  const behind = lanes.filter(([, at]) => at < cursor);
  return behind.length > 0 ? { cursor, behind } : { cursor };
}

/** Goes back until at most `max` lanes are behind, which repeats the other senders' entries since then. */
export function limitLanes(resume: Resume, max: number): Resume {
  const { behind = [] } = resume;
  if (behind.length <= max) return resume;
  const places = behind.map(([, at]) => at).sort((a, b) => Number(a - b));
  return resumeAt(places[max]!, behind);
}

/** Returns the place up to which all senders have been read. */
export const oldestOf = (resume: Resume): bigint => limitLanes(resume, 0).cursor;

export const resumeAfter = (entry: Parameters<typeof cursorOf>[0] & { readonly resume?: Resume | undefined }): Resume =>
  entry.resume ?? { cursor: cursorOf(entry) };

export const formatResume = ({ cursor, behind }: Resume): string =>
  `${cursor}${behind?.map(([sender, at]) => `.${sender}-${at}`).join("") ?? ""}`;

export const formatCursor = (chain: Directory, resume: Resume): string =>
  `${chainPrefix(chain)}-${formatResume(resume)}`;

/** Lanes of one reader (`lanes.ts`), which its cursor may all name. Beyond that, it waits for the next late sender. */
export const MAX_LANES = 256;

export const CURSOR_FORM = new RegExp(String.raw`^[0-9a-f]{8}-\d{1,22}(\.\d{1,10}-\d{1,22}){0,${MAX_LANES}}$`);

/** `text` has the form of a cursor. */
function splitCursor(text: string): {
  prefix: string | undefined;
  cursor: bigint;
  behind: NonNullable<Resume["behind"]>;
} {
  const [[prefix, digits] = [], ...lanes] = text.split(".").map((part) => part.split("-"));
  const behind = lanes.map(([sender, at]) => [Number(sender), BigInt(at!)] as const);
  return { prefix, cursor: BigInt(digits!), behind };
}

/** Shortens a cursor of any chain to the place of its oldest lane. */
export function withoutLanes(text: string): string {
  const { prefix, cursor, behind } = splitCursor(text);
  return `${prefix}-${oldestOf(resumeAt(cursor, behind))}`;
}

/** True if a cursor is further than another one for any sender. Both have the form of a cursor. */
export function isAheadOf(text: string, otherText: string): boolean {
  const one = splitCursor(text);
  const other = splitCursor(otherText);
  const lanes = new Map(one.behind);
  const otherLanes = new Map(other.behind);
  const isAhead = (sender: number) => (lanes.get(sender) ?? one.cursor) > (otherLanes.get(sender) ?? other.cursor);
  return one.cursor > other.cursor || otherLanes.keys().some(isAhead);
}

/** Why a feed cannot continue from a cursor, and where it can. */
export interface Gone extends Resume {
  readonly kind: "gone";
  readonly detail: string;
  readonly restoredHeight?: number;
  /** With shards: the chain that was restored. */
  readonly shard?: string | undefined;
}

/** Returns undefined for text that is not a cursor. "0" stands for the oldest entry. */
export function parseCursor(chain: Directory, text: string): ({ readonly kind: "ok" } & Resume) | Gone | undefined {
  if (text === "0") return { kind: "ok", cursor: 0n };
  if (!CURSOR_FORM.test(text)) return undefined;
  const { prefix, cursor, behind } = splitCursor(text);
  if (prefix === chainPrefix(chain)) return { kind: "ok", ...resumeAt(cursor, behind) };
  const { restored } = chain;
  if (restored === undefined || prefix !== chainPrefix(restored))
    return { kind: "gone", detail: "the cursor is of another chain", cursor: 0n };
  const shared: bigint = lastCursorOfBlock(restored.height);
  const detail = `the ledger was restored as of block ${restored.height}: entries of later blocks count only if they come again`;
  return {
    kind: "gone",
    detail,
    ...resumeAt(cursor < shared ? cursor : shared, behind),
    restoredHeight: restored.height,
    shard: shardOf(chain),
  };
}

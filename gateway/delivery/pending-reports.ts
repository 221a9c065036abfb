/**
 * Reports held for a bank that this gateway does not serve now, or whose feeds are being backfilled. They concern
 * messages that the gateway accepted and no block included. The chain has no trace of these, and the store yields them
 * only once.
 */
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import type { FilePart } from "../store/file-states.ts";
import type { Store } from "../store/idempotency-store.ts";
import type { MessageState } from "../store/message-state.ts";

/** A message of this gateway that reached its final state at a block that does not include it. */
export interface UnsettledMessage {
  readonly part: FilePart;
  /** Position of its report: after those of the block's own messages. */
  readonly position: number;
  /** Returns its state; undefined if it is not final after all. */
  readonly resolveState: () => Promise<MessageState | undefined>;
}

export interface PendingReports {
  /** Saves an institution's reports for the block at this height; resolves once they are durable. */
  save(bic: string, height: bigint, messages: readonly UnsettledMessage[]): Promise<void>;
  /** Loads these institutions' reports for a block that the store has applied. */
  load(bics: Iterable<string>, height: bigint): Promise<readonly UnsettledMessage[]>;
  /** Deletes these institutions' reports after delivery. */
  clear(bics: Iterable<string>): Promise<void>;
}

const schema = z.array(
  z.object({
    institution: z.int(),
    /** Of the message, hexadecimal. */
    key: z.string(),
    position: z.int(),
    state: z.discriminatedUnion("kind", [
      z.object({ kind: z.literal("expired"), height: z.int(), time: z.number() }),
      z.object({ kind: z.literal("refused"), code: z.string(), message: z.string() }),
    ]),
  }),
);

/** Keeps a small file for each institution and block, beside the institution's reports. */
export function createPendingReports(folder: string, store: Pick<Store, "part">): PendingReports {
  const folderOf = (bic: string) => join(folder, "reports", bic, "pending");
  const fileOf = (bic: string, height: bigint) => join(folderOf(bic), String(height));

  async function write(file: string, messages: readonly UnsettledMessage[]): Promise<void> {
    const reports: z.input<typeof schema> = [];
    for (const { part, position, resolveState } of messages) {
      const state = await resolveState();
      if (state?.kind === "expired" || state?.kind === "refused")
        reports.push({ institution: part.institution, key: part.key, position, state });
    }
    if (reports.length > 0) await replaceFile(file, JSON.stringify(reports));
  }

  let written = Promise.resolve();
  return {
    save(bic, height, messages) {
      const done = write(fileOf(bic, height), messages);
      written = written.then(() => done);
      // `load` surfaces the error. This avoids an unhandled rejection if it is never called.
      written.catch(() => {});
      return done;
    },
    async load(bics, height) {
      await written;
      const reports: UnsettledMessage[] = [];
      for (const file of Array.from(bics, (bic) => fileOf(bic, height)).filter((each) => existsSync(each)))
        for (const { institution, key, position, state } of schema.parse(JSON.parse(await readFile(file, "utf8")))) {
          const part = await store.part(institution, key);
          if (part !== undefined) reports.push({ part, position, resolveState: async () => state });
        }
      return reports;
    },
    async clear(bics) {
      for (const bic of bics) await rm(folderOf(bic), { recursive: true, force: true });
    },
  };
}

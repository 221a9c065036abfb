/**
 * Reports that a bank gets later, because this gateway does not serve it now, or its feeds still lack earlier blocks.
 * They are on messages that the gateway took and no block has. So the chain does not tell of them, and the gateway's
 * record does so only once.
 */
import { existsSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import type { Part } from "../store/file-states.ts";
import type { PartState } from "../store/message-state.ts";
import type { Intake } from "../store/store.ts";

/** A message of this gateway that became final with a block that does not have it. */
export interface Unsettled {
  readonly part: Part;
  /** Position of its report: after those of the block's own messages. */
  readonly position: number;
  /** Returns its state; undefined if it is not final after all. */
  readonly judge: () => Promise<PartState | undefined>;
}

export interface Owed {
  /** Keeps what an institution is to be told of the block at this height; resolves once that is durable. */
  keep(bic: string, height: bigint, messages: readonly Unsettled[]): Promise<void>;
  /** Returns what these institutions are to be told of a block, once the intake has taken it. */
  of(bics: Iterable<string>, height: bigint): Promise<readonly Unsettled[]>;
  /** Forgets what these institutions were told. */
  forget(bics: Iterable<string>): Promise<void>;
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
export function createOwed(folder: string, intake: Pick<Intake, "part">): Owed {
  const folderOf = (bic: string) => join(folder, "reports", bic, "owed");
  const fileOf = (bic: string, height: bigint) => join(folderOf(bic), String(height));

  async function write(file: string, messages: readonly Unsettled[]): Promise<void> {
    const owed: z.input<typeof schema> = [];
    for (const { part, position, judge } of messages) {
      const state = await judge();
      if (state?.kind === "expired" || state?.kind === "refused")
        owed.push({ institution: part.institution, key: part.key, position, state });
    }
    if (owed.length > 0) await replaceFile(file, JSON.stringify(owed));
  }

  let written = Promise.resolve();
  return {
    keep(bic, height, messages) {
      const done = write(fileOf(bic, height), messages);
      written = written.then(() => done);
      // An error reaches who asks for the reports. If nobody does, it must not crash the process.
      written.catch(() => {});
      return done;
    },
    async of(bics, height) {
      await written;
      const owed: Unsettled[] = [];
      for (const file of Array.from(bics, (bic) => fileOf(bic, height)).filter((each) => existsSync(each)))
        for (const { institution, key, position, state } of schema.parse(JSON.parse(await readFile(file, "utf8")))) {
          const part = await intake.part(institution, key);
          if (part !== undefined) owed.push({ part, position, judge: async () => state });
        }
      return owed;
    },
    async forget(bics) {
      for (const bic of bics) await rm(folderOf(bic), { recursive: true, force: true });
    },
  };
}

/**
 * Makes a writer's rejections final. Its volume may be lost, so it tells nobody of one until the ledger has used up the
 * file's id. No copy of a closed file is executed or netted.
 */
import type { JournalOwner } from "./journal.ts";
import { advanceFeed, LISTED, type StoredPayment, toNettedPayment, type WriterTables } from "./tables.ts";
import { type NettedFile, type NettedPayments, WriterUnavailable } from "./writer-api.ts";

/** `overtaken`: the ledger has executed an ordinary copy, which this volume never saw. */
export type ClosingResult = "closed" | "overtaken";

/** Resolves once a block has used up the file's id. Rejects with a `StorageError` if none has yet. */
export type CloseFile = (file: NettedFile) => Promise<ClosingResult>;

const REPORTS_AT_ONCE = 64;
const REJECTED = ["refused", "void"];

/** Returns the function through which every answer about payments passes. It rejects like `closeFile`. */
export function createCloser(tables: WriterTables, closeFile: CloseFile) {
  const inFlight = new Map<string, Promise<void>>();

  async function close(file: NettedFile): Promise<void> {
    const { messageId } = file;
    if (await tables.one("SELECT 1 FROM files WHERE file = ? AND closed", messageId)) return;
    if ((await closeFile(file)) === "closed") {
      await tables.database.run(["UPDATE files SET closed = 1 WHERE file = ?", messageId]);
      return;
    }
    await tables.database.run(
      [`DELETE FROM payments WHERE file = ? AND state IN ${LISTED}`, messageId, JSON.stringify(REJECTED)],
      [
        "DELETE FROM files WHERE file = ? AND NOT EXISTS (SELECT 1 FROM payments WHERE payments.file = files.file)",
        messageId,
      ],
    );
    throw new WriterUnavailable("an ordinary copy of the file was executed first: ask again");
  }

  return async <Answer extends NettedPayments>(answer: Answer): Promise<Answer> => {
    const { file, payments } = answer;
    if (!file || !payments.some(({ state }) => REJECTED.includes(state))) return answer;
    const closing = inFlight.get(file.messageId) ?? close(file).finally(() => inFlight.delete(file.messageId));
    inFlight.set(file.messageId, closing);
    await closing;
    return answer;
  };
}

/**
 * Closes the files of the oldest reports of voided payments, and only then puts those into the feed, where they would
 * keep deliveries waiting. Returns false if there are none. Rejects like `whenFinal`. Calls must not overlap.
 */
export async function publishRejections(
  { tables, feedStart, now }: JournalOwner,
  whenFinal: ReturnType<typeof createCloser>,
): Promise<boolean> {
  type Report = { readonly id: number; readonly ids: string };
  async function publish({ id, ids }: Report): Promise<void> {
    const rows = await tables.all<StoredPayment>(`SELECT * FROM payments WHERE id IN ${LISTED} LIMIT 1`, ids);
    const [file] = await tables.files(rows.map((row) => row.file));
    await whenFinal({ file, payments: rows.map(toNettedPayment) });
    await tables.database.run(
      ...advanceFeed(feedStart(0)),
      [
        "INSERT INTO feed (sender, height, time, ids) SELECT sender, height, ?, ids FROM rejections WHERE id = ?",
        now(),
        id,
      ],
      ["DELETE FROM rejections WHERE id = ?", id],
    );
  }
  const [first, ...rest] = await tables.all<Report>(
    `SELECT id, ids FROM rejections ORDER BY id LIMIT ${REPORTS_AT_ONCE}`,
  );
  if (!first) return false;
  // At a full share, one try is enough. A later report that fails is the first of the next call.
  await publish(first);
  await Promise.allSettled(rest.map(publish));
  return true;
}

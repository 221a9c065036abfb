import { expect, test } from "vitest";
import { runToCompletion } from "../../lib/async/cooperative-scheduler.ts";
import { decodeFiles, encodeFiles, encodeStates, type FileRecord, restoreStates } from "./file-record.ts";

function fileOf(payments: number, at: number): FileRecord {
  const ids = Array.from({ length: payments }, (_, index) => `${at}/${index}`);
  return {
    institution: at,
    messageId: `file\n${at}`,
    digest: "",
    version: "pacs.008.001.08",
    received: 1,
    expiry: 2,
    original: { creationTime: "now", numberOfTransactions: undefined, controlSum: undefined },
    payments: ids.map((endToEndId) => ({ endToEndId })),
    messages: ids.map((idHash) => ({ idHash, hash: "", count: 1 })),
  };
}

const records = [...Array<number>(200).fill(1), 0, 256, 257, 1_000, 1, 1].map(fileOf);
const decode = () => runToCompletion(decodeFiles(encodeFiles(records), 7));

test("files of every size come back from their lines", () => {
  const expected = records.map((record) => ({
    ...JSON.parse(JSON.stringify(record)),
    receivedAfter: 7,
    parts: record.messages.map(() => ({ kind: "pending" })),
  }));
  expect(decode()).toMatchObject(expected);
});

test("files with one state are saved as a run, and come back with states of their own", () => {
  const [files, restored] = [decode().slice(0, 200), decode().slice(0, 200)];
  const paid = { kind: "settled", height: 3, time: 4, reasons: Buffer.alloc(0) } as const;
  for (const file of files) Object.assign(file, { parts: [paid], hasUnpaidHold: false });
  files[10]!.answered = true;
  files[20]!.hasUnpaidHold = true;
  files[30]!.parts = [{ ...paid, reasons: Buffer.of(9) }];
  const text = encodeStates(files);
  restoreStates(restored, text);
  expect(restored).toEqual(files);
  expect(JSON.parse(text)).toHaveLength(7);
  expect(restored[0]!.parts).not.toBe(restored[1]!.parts);
});

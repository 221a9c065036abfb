/** The tables of docs/reference/formats.md match the code: each field is at the offset in its row. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { encodeHeader, headerLength } from "./block.ts";
import { readEntry } from "./payment-bundle.ts";
import { messageHeaderLength } from "./payment-message.ts";
import { anchoringBlock, sampleBlock, sampleBundle, samplePayments, sequentialBytes } from "./testing/samples.ts";

interface Row {
  readonly offset: number;
  readonly size: number;
  readonly field: string;
}

/** Returns the rows of the offset table under a heading. */
function table(heading: string): readonly Row[] {
  const page = readFileSync(join(import.meta.dirname, "../../docs/reference/formats.md"), "utf8");
  const section = page.split(/^## /m).find((part) => part.startsWith(heading));
  if (!section) throw new Error(`docs/reference/formats.md has no section ${heading}`);
  return [...section.matchAll(/^\| (\d+) \| (\d+) \| (.+) \|$/gm)].map((row) => ({
    offset: Number(row[1]),
    size: Number(row[2]),
    field: (row[3] ?? "").split(/[ ,:=]/)[0] ?? "",
  }));
}

/** Expects the offsets to cover everything from 0 to the end without a gap. */
function expectWhole(rows: readonly Row[], end: number): void {
  let at = 0;
  for (const { offset, size, field } of rows) {
    expect(offset, field).toBe(at);
    at += size;
  }
  expect(at).toBe(end);
}

const u64 = (value: number) => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes.toString("hex");
};

test("block header", () => {
  const rows = table("Block header");
  expectWhole(rows, headerLength);
  const trail = anchoringBlock.header.trail!;
  const header = { ...sampleBlock.header, trail, protocol: 2 };
  const fields: Readonly<Record<string, string>> = {
    magic: Buffer.from("VSH1").toString("hex"),
    version: "0100",
    flags: "0700",
    chainId: header.chainId,
    epoch: u64(header.epoch),
    view: u64(header.view),
    height: u64(header.height),
    parentView: u64(header.parentView),
    parent: header.parent,
    time: u64(header.time),
    proposer: u64(header.proposer),
    rootHeight: u64(header.rootHeight),
    root: header.root,
    bodyHash: header.bodyHash,
    reveal: Buffer.from(sequentialBytes(0x50, 96)).toString("hex"),
    trail: u64(trail.trail),
    entries: u64(trail.size),
    treeRoot: trail.root,
    protocol: "02000000",
    turnDelay: "00000000",
    silent: "00".repeat(32),
    zero: "00".repeat(16),
  };
  expect(rows.map(({ field }) => field)).toEqual(Object.keys(fields));
  const bytes = Buffer.from(encodeHeader(header));
  for (const { offset, size, field } of rows)
    expect(bytes.toString("hex", offset, offset + size), field).toBe(fields[field]);
});

test("payment message", () => {
  const rows = table("Payment message").filter(({ offset }) => offset < messageHeaderLength);
  expectWhole(rows, messageHeaderLength);
  const bytes = Buffer.from(samplePayments.bytes);
  const { header } = samplePayments;
  const at = (field: string) => {
    const row = rows.find((other) => other.field === field);
    if (!row) throw new Error(`no row for ${field}`);
    return bytes.subarray(row.offset, row.offset + row.size);
  };
  expect(at("magic").toString()).toBe("VSM1");
  expect(at("version").readUInt16LE()).toBe(1);
  expect(at("kind").readUInt16LE()).toBe(1);
  expect(at("institution").readUInt32LE()).toBe(header.institution);
  expect(at("zone").readUInt16LE()).toBe(header.zone);
  expect(at("flags").readUInt16LE()).toBe(1);
  expect(at("messageIdHash")).toEqual(Buffer.from(header.messageIdHash));
  expect(at("chainId")).toEqual(Buffer.from(header.chainId));
  expect(at("expiry").readBigUInt64LE()).toBe(BigInt(header.expiry));
  expect(at("count").readUInt32LE()).toBe(header.count);
  expect(at("recordsRoot")).toEqual(Buffer.from(header.recordsRoot));
  expect(at("privateRoot")).toEqual(Buffer.from(header.privateRoot));
  expect(at("ed25519")).toEqual(Buffer.from(header.signature));
});

test("a bundle entry", () => {
  const rows = table("Bundle");
  expectWhole(rows, 128);
  const bytes = Buffer.from(sampleBundle.records.subarray(128, 256));
  const row = readEntry(sampleBundle.records, 1);
  const fields: Readonly<Record<string, string>> = {
    record: Buffer.from(sampleBundle.records).toString("hex", 128, 208),
    messageIdHash: Buffer.from(row.messageIdHash).toString("hex"),
    institution: "01000000",
    fencing: "",
    expiry: u64(row.expiry),
  };
  expect(rows.map(({ field }) => field)).toEqual(["record", "messageIdHash", "institution", "fencing", "expiry"]);
  for (const { offset, size, field } of rows)
    expect(bytes.toString("hex", offset, offset + size), field).toBe(fields[field] || "00".repeat(size));
});

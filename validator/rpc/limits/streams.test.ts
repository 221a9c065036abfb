import { Readable } from "node:stream";
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import type { SettledBlock } from "../../driver/service-interfaces.ts";
import type { Caller } from "../access/authorization.ts";
import { createWatchers } from "./streams.ts";

const groupNamed = (name: string): Caller => ({
  kind: "certificate",
  subject: `CN=gateways,OU=group-${name}`,
  group: { name, isGroup: true, institutions: new Set(), methods: new Set() },
});
const largestBlock = () =>
  ({ messages: [{ entries: new Uint8Array(0), payments: 1 << 16 }] }) as unknown as SettledBlock;

test("a group's gateways share an unread block, and may leave sixteen of the largest unread", async () => {
  const watchers = createWatchers(2_048);
  async function leaveUnread(name: string, block: SettledBlock) {
    const reader = watchers.read(groupNamed(name), Readable.from([block]))[Symbol.asyncIterator]();
    await reader.next();
    return reader;
  }
  const newest = largestBlock();
  const readers = await Promise.all(Array.from({ length: 50 }, () => leaveUnread("north", newest)));
  for (let i = 1; i < 16; i++) await leaveUnread("north", largestBlock());
  await leaveUnread("south", largestBlock());
  for (const reader of readers) {
    await expect(leaveUnread("north", largestBlock())).rejects.toMatchObject({ code: Code.ResourceExhausted });
    await reader.next();
  }
  await leaveUnread("north", largestBlock());
});

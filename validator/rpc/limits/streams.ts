/** Limits streaming calls, each of which holds a cursor and a stream, and their unread blocks. */
import { Code } from "@connectrpc/connect";
import type { SettledBlock } from "../../driver/service-interfaces.ts";
import { type Caller, groupOf, partyOf, siteOf } from "../access/authorization.ts";
import { retryLater } from "../errors.ts";

export interface Watchers {
  /** Takes a slot or throws RESOURCE_EXHAUSTED. Returns a function that releases the slot, once. */
  readonly acquire: (caller: Caller) => () => void;
  /**
   * Passes blocks on to a reader, each once the one before was read. Throws RESOURCE_EXHAUSTED if too much is in memory
   * because the caller's readers do not read: the stream ends, and may be opened again at the same height.
   */
  readonly read: (caller: Caller, blocks: AsyncIterable<SettledBlock>) => AsyncIterable<SettledBlock>;
}

/** Maximum fraction of all slots for one caller. */
const maxCertificateFraction = 1 / 4;
/** The room for the clients of many sites must not let one caller cause more work. */
const maxCallerStreams = 128;
/** Maximum unread messages of one caller, including bundle entries: those of two of the largest blocks. */
const maxUnreadMessages = 1 << 17;
/** The same for a group of gateways. Up to 50 share its certificate, and some of them may be catching up. */
const maxUnreadOfGroup = 1 << 20;

/** Allows at most `limit` open streams. */
export function createWatchers(limit: number): Watchers {
  const open = new Set<Caller>();
  const maxPerCertificate = Math.ceil(limit * maxCertificateFraction);
  /** By party: the blocks that its streams wait with, and how many messages each has. */
  const unread = new Map<string, Set<{ readonly content: object; readonly messages: number }>>();
  return {
    acquire: (caller) => {
      const own = [...open].filter((other) => caller.kind === "certificate" && partyOf(other) === partyOf(caller));
      if (open.size >= limit) throw retryLater(Code.ResourceExhausted, `${limit} watchers are open already`, 1_000);
      // A site's share shrinks with the free slots, so that several sites together cannot take them all.
      const share = siteOf(caller) ? (limit - open.size + own.length) * maxCertificateFraction : maxPerCertificate;
      if (own.length >= share || own.length >= maxCallerStreams)
        throw retryLater(Code.ResourceExhausted, `${own.length} of your watchers are open already`, 1_000);
      const slot = { ...caller };
      open.add(slot);
      return () => void open.delete(slot);
    },
    async *read(caller, blocks) {
      const held = unread.getOrInsertComputed(partyOf(caller), () => new Set());
      const isGroup = groupOf(caller) !== undefined;
      for await (const block of blocks) {
        const messages = block.messages.reduce((sum, { entries, payments }) => sum + (entries ? payments : 1), 0);
        // A group's gateways all get the newest block at once, which is in memory once and so counts once.
        const own = { content: isGroup ? block.messages : {}, messages };
        held.add(own);
        try {
          const distinct = new Map(held.values().map((each) => [each.content, each.messages]));
          if (distinct.values().reduce((sum, each) => sum + each, 0) > (isGroup ? maxUnreadOfGroup : maxUnreadMessages))
            throw retryLater(Code.ResourceExhausted, "your watchers have not read the blocks that they got", 1_000);
          yield block;
        } finally {
          held.delete(own);
        }
      }
    },
  };
}

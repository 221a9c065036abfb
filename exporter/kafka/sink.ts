/** Writes bookings, their journal entries and the cursor to Kafka in one transaction (docs/integration/kafka.md). */

import { tryParseJson } from "../../lib/json.ts";
import type { Cursor, Restore } from "../cursor.ts";
import {
  afterReversals,
  isReversing,
  type JournalEntry,
  type JournalLink,
  type JournalState,
  positionOf,
  unwind,
} from "../journal.ts";
import { type Commit, CursorMovedError, type Sink, SinkRefusedError } from "../sink.ts";
import { type Clients, createClients, hasCode, rethrow } from "./clients.ts";
import type { KafkaConfig } from "./config.ts";
import { type BookingRecord, keyOf, movementOf, recordsOf, reversalOf } from "./record.ts";
import { ensureTopics, readLast, type Topics, topicsOf, wasWritten } from "./topics.ts";

/** The library does not split a request, and brokers take 1 MB by default. */
const recordsPerRequest = 500;
/** Journal entries that one transaction reverses, so that it ends well within its timeout. */
const entriesPerReversal = 20;
/** The library does not wrap a producer's 31-bit sequence numbers around, so a session ends before they run out. */
const recordsPerSession = 2 ** 30;
const stateVersion = 1;

/** No other producer has written since `state` was read: it would have fenced this one. */
interface Session {
  readonly clients: Clients;
  readonly topics: Topics;
  state: JournalState;
  sent: number;
}

type Message = { readonly topic: string; readonly key: string; readonly value: string; readonly partition?: 0 };
/** Resolves with the first offset in the topic of the last message. */
type Send = (messages: Message[]) => Promise<number>;

/** A failed transaction is left open. The next session's producer aborts it. */
async function transact<T>(session: Session, write: (send: Send) => Promise<T>): Promise<T> {
  const transaction = await session.clients.producer.beginTransaction();
  const result = await write(async (messages) => {
    session.sent += messages.length;
    const { offsets } = await transaction.send({ messages });
    return Number(offsets!.find(({ topic }) => topic === messages.at(-1)!.topic)!.offset);
  });
  await transaction.commit();
  return result;
}

/** Commits what `write` sends together with the state that it returns. */
async function update(session: Session, write: (send: Send) => Promise<JournalState>): Promise<void> {
  session.state = await transact(session, async (send) => {
    const state = await write(send);
    const value = JSON.stringify({ version: stateVersion, ...state });
    await send([{ topic: session.topics.cursor, partition: 0, key: "cursor", value }]);
    return state;
  });
}

/** Fences earlier producers with a marker, and searches backwards from it for the last committed state. */
async function takeOver(session: Session): Promise<void> {
  const { clients, topics } = session;
  await ensureTopics(clients, topics);
  const marker = await transact(session, (send) =>
    send([{ topic: topics.cursor, partition: 0, key: "opened", value: "{}" }]),
  );
  for (let last = marker, span = 16; last >= 0; last -= span, span *= 2) {
    const text = await readLast(clients, topics.cursor, "cursor", Math.max(0, last - span + 1), last);
    if (text === undefined) continue;
    const stored = tryParseJson(text) as (JournalState & { version: number }) | undefined;
    if (stored?.version !== stateVersion) throw new SinkRefusedError(`this release cannot read topic ${topics.cursor}`);
    session.state = stored;
    return;
  }
  if (await wasWritten(clients, topics.bookings))
    throw new SinkRefusedError(
      `topic ${topics.bookings} has records, but ${topics.cursor} has no cursor: export to a new topic`,
    );
  // Otherwise an aborted first commit would look like a lost cursor.
  await update(session, async () => ({}));
}

const messagesOf = ({ topics }: Session, records: readonly BookingRecord[]): Message[] =>
  records.map((record) => ({ topic: topics.bookings, key: keyOf(record), value: JSON.stringify(record) }));

async function commit(session: Session, { after, bookings }: Commit): Promise<void> {
  if (isReversing(session.state)) throw new SinkRefusedError("the topic is changing to a restored chain");
  await update(session, async (send) => {
    let { top } = session.state;
    for (let from = 0; from < bookings.length; from += recordsPerRequest) {
      const records = recordsOf(bookings.slice(from, from + recordsPerRequest), after);
      const messages = messagesOf(session, records);
      // A `JournalEntry`, without serializing its items again.
      const value = `{${top ? `"previous":${JSON.stringify(top)},` : ""}"items":[${messages.map((each) => each.value)}]}`;
      const at = await send([...messages, { topic: session.topics.journal, partition: 0, key: "entry", value }]);
      top = { at, height: records.at(-1)!.height };
    }
    return { cursor: after, top };
  });
}

async function readEntry({ clients, topics }: Session, { at, height }: JournalLink) {
  const text = await readLast(clients, topics.journal, "entry", at, at).catch((error) => {
    if (!hasCode(error, "OFFSET_OUT_OF_RANGE")) throw error;
  });
  const entry = tryParseJson(text ?? "") as JournalEntry<BookingRecord> | undefined;
  if (entry?.items.some((item) => item.height === height)) return entry;
  throw new SinkRefusedError(
    `block ${height} cannot be reversed, because topic ${topics.journal} no longer has it: export to a new topic`,
  );
}

async function reverse(session: Session, restore: Restore): Promise<Cursor> {
  const { height, genesisTime } = restore.to;
  do {
    await update(session, async (send) => {
      let { top } = session.state;
      const movements = [];
      for (let left = entriesPerReversal; left > 0 && top && top.height > height; left--) {
        const step = unwind(top, await readEntry(session, top), height);
        await send(messagesOf(session, step.lost.map((record) => reversalOf(record, genesisTime)).reverse()));
        movements.push(...step.lost.map(movementOf));
        top = step.top;
      }
      return afterReversals({ ...restore, before: session.state.cursor! }, movements, top);
    });
  } while (isReversing(session.state));
  return session.state.cursor!;
}

export function createKafkaSink(config: KafkaConfig): Sink {
  let session: Session | undefined;
  async function close(): Promise<void> {
    const clients = Object.values(session?.clients ?? {});
    session = undefined;
    await Promise.allSettled(clients.map((client) => client.close()));
  }
  async function open(): Promise<Cursor | undefined> {
    await close();
    const opened: Session = { clients: createClients(config), topics: topicsOf(config.topic), state: {}, sent: 0 };
    session = opened;
    await takeOver(opened).catch(rethrow);
    return opened.state.cursor;
  }
  async function writeAt<T>(before: Cursor | undefined, write: (session: Session) => Promise<T>): Promise<T> {
    if (session && session.sent > recordsPerSession) await open();
    if (!session) throw new Error("the sink is not open");
    if (positionOf(session.state.cursor) !== positionOf(before)) throw new CursorMovedError("the cursor has moved");
    try {
      return await write(session).catch(rethrow);
    } catch (error) {
      // Used again, a fenced producer would take a new epoch and write from its stale state.
      await close();
      throw error;
    }
  }
  return {
    open,
    commit: (range) => writeAt(range.before, (session) => commit(session, range)),
    reverse: (restore) => writeAt(restore.before, (session) => reverse(session, restore)),
    close,
  };
}

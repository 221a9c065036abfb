/** Lines of the intake's journal: files, answers, blocks, and payments of files that other gateways took. */
import { z } from "zod";

const reference = z.string().max(140).optional();

const paymentSchema = z.object({
  instructionId: reference,
  endToEndId: reference,
  transactionId: reference,
  /** Absent in records of older releases. */
  debtorAgent: reference,
  /** The payment's UETR, given or derived; absent when the payment was refused before it had one. */
  uetr: reference,
  /** True when the sender gave the UETR, in this file or an earlier one. Only earlier releases read it. */
  uetrGiven: z.boolean(),
  /** Why the payment was refused; such a payment is in no message. */
  refused: z.object({ code: z.string(), message: z.string() }).optional(),
});

const messageSchema = z.object({
  key: z.string(),
  hash: z.string(),
  count: z.int(),
  /** `paidBy` of the message. In records of older releases, only its beginning, or absent. */
  paid: z.string().optional(),
  /** Absent in records of older releases, where the file's expiry applies. */
  expiry: z.number().optional(),
});

const fileSchema = z.object({
  kind: z.literal("file"),
  /** Index of the sending institution. */
  institution: z.int(),
  messageId: z.string(),
  /** SHA-256 of the file's bytes, hexadecimal. */
  digest: z.string(),
  /** Digest of the payments, whatever their envelope; absent in records of older releases. */
  content: z.string().optional(),
  version: z.int(),
  /** ms since the Unix epoch. */
  received: z.number(),
  expiry: z.number(),
  original: z.object({ creationTime: reference, numberOfTransactions: reference, controlSum: reference }),
  payments: z.array(paymentSchema),
  /** The signed messages in order. Together they hold the payments that were not refused, in the same order. */
  messages: z.array(messageSchema),
});

const answerSchema = z.object({
  kind: z.literal("answer"),
  institution: z.int(),
  messageId: z.string(),
  /** Messages that a validator refused, by position. */
  refusals: z.array(z.object({ part: z.int(), code: z.string(), message: z.string() })),
});

const blockSchema = z.object({
  kind: z.literal("block"),
  height: z.int(),
  /** Block time, ms. */
  time: z.number(),
  /** Per message: institution, message key (hexadecimal), a reason byte per payment (base64; empty: all settled). */
  outcomes: z.array(z.tuple([z.int(), z.string(), z.string()])),
  /** Messages that expired before this block's time: institution, message key. */
  expired: z.array(z.tuple([z.int(), z.string()])),
  /** Messages that expired before it and may have settled, which nobody can tell any more; absent if there are none. */
  untold: z.array(z.tuple([z.int(), z.string()])).optional(),
  /** Every block up to this height is done; absent: every block up to and including this one. */
  done: z.int().optional(),
});

/** References of the payments in a message that another gateway took. */
const heardSchema = z.object({
  kind: z.literal("heard"),
  institution: z.int(),
  payments: z.array(paymentSchema),
  /** The message's outcome if all payments were rejected, or if that was its outcome before. */
  outcome: z
    .object({
      key: z.string(),
      /** `paidBy` of the message; in records of older releases, only its beginning. */
      paid: z.string(),
      height: z.int(),
      time: z.number(),
      /** A reason byte per payment, in base64; empty: all settled. */
      reasons: z.string(),
    })
    .optional(),
});

const lineSchema = z.discriminatedUnion("kind", [fileSchema, answerSchema, blockSchema, heardSchema]);

/** A file as recorded. */
export type FileRecord = Omit<z.infer<typeof fileSchema>, "kind">;
export type FilePayment = z.infer<typeof paymentSchema>;
export type AnswerRecord = Omit<z.infer<typeof answerSchema>, "kind">;
export type BlockRecord = Omit<z.infer<typeof blockSchema>, "kind">;
export type HeardMessage = Omit<z.infer<typeof heardSchema>, "kind">;
export type Refusal = AnswerRecord["refusals"][number];

/** Items between two tabs of a line. Tabs mark places to cut: JSON allows them as white space, not in strings. */
const ITEMS_OF_A_PIECE = 256;
/** Begins a piece that continues with messages instead of payments. */
const MESSAGES = '],"messages":[';

/** Writes a line with payments, piece by piece. Messages come after the payments if there are many. */
export function* lineOf(line: z.input<typeof fileSchema | typeof heardSchema>): Generator<string> {
  const { payments, ...head } = line;
  const many = "messages" in head && head.messages.length > ITEMS_OF_A_PIECE ? head.messages : undefined;
  yield `${JSON.stringify(many ? { ...head, messages: [] } : head).slice(0, -1)},"payments":[`;
  yield* itemsOf(payments);
  if (many) {
    yield `\t${MESSAGES}`;
    yield* itemsOf(many);
  }
  yield "]}";
}

function* itemsOf(items: readonly unknown[]): Generator<string> {
  for (const [at, item] of items.entries()) {
    const before = at === 0 ? "" : at % ITEMS_OF_A_PIECE === 0 ? "\t," : ",";
    yield `${before}${JSON.stringify(item)}`;
  }
}

const paymentsSchema = z.array(paymentSchema);
const messagesSchema = z.array(messageSchema);

/** Reads a line; one with many items is parsed tab by tab. */
export function* readLine(json: Buffer): Generator<void, z.infer<typeof lineSchema>> {
  const tab = json.indexOf("\t");
  if (tab < 0) return lineSchema.parse(JSON.parse(json.toString()));
  const line = lineSchema.parse(JSON.parse(`${json.toString("utf8", 0, tab)}]}`));
  let inMessages = false;
  for (let from = tab; from >= 0 && "payments" in line; ) {
    yield;
    const next = json.indexOf("\t", from + 1);
    // A piece ends at the next tab or before the closing `]}`.
    const piece = json.toString("utf8", from + 1, next < 0 ? json.length - 2 : next);
    const isFirst = piece.startsWith(MESSAGES);
    inMessages ||= isFirst;
    const items = JSON.parse(`[${piece.slice(isFirst ? MESSAGES.length : 1)}]`);
    if (!inMessages) line.payments.push(...paymentsSchema.parse(items));
    else if ("messages" in line) line.messages.push(...messagesSchema.parse(items));
    from = next;
  }
  return line;
}

/** Record types of the store's journal: files, responses, blocks, refused files, and other gateways' messages. */
import { z } from "zod";

const reference = z.string().max(140).optional();

const paymentSchema = z.object({
  instructionId: reference,
  endToEndId: reference,
  transactionId: reference,
  debtorAgent: reference,
  /** The payment's UETR, given or derived; absent when the payment was refused before it had one. */
  uetr: reference,
  /** The key derived from its second reference. */
  reference,
  /** Why the payment was refused; such a payment is in no message. */
  refused: z.object({ code: z.string(), message: z.string() }).optional(),
});

const messageSchema = z.object({
  key: z.string(),
  hash: z.string(),
  count: z.int(),
  /** `paymentsDigest` of the message; absent if the file was rebuilt from the chain. */
  paid: z.string().optional(),
  /** Absent if the file was rebuilt from the chain: the file's expiry applies. */
  expiry: z.number().optional(),
});

const fileSchema = z.object({
  kind: z.literal("file"),
  /** Index of the sending institution. */
  institution: z.int(),
  messageId: z.string(),
  /** SHA-256 of the file's bytes, hexadecimal. */
  digest: z.string(),
  /** Digest of the payments, whatever their envelope; absent if the file was rebuilt from the chain. */
  content: z.string().optional(),
  version: z.int(),
  /** ms since the Unix epoch. */
  received: z.number(),
  /** The newest block that the gateway had applied by then; absent if the file was rebuilt from the chain. */
  receivedAfter: z.int().optional(),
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
  /** Messages that expired before it and whose outcome can no longer be determined; absent if there are none. */
  indeterminate: z.array(z.tuple([z.int(), z.string()])).optional(),
  /** Every block up to this height is done; absent: every block up to and including this one. */
  done: z.int().optional(),
});

const referencesSchema = fileSchema.pick({
  institution: true,
  messageId: true,
  version: true,
  received: true,
  payments: true,
});

/** A file that was refused as a whole. It does not use up its message id. */
const refusedFileSchema = referencesSchema.extend({ kind: z.literal("refused") });

/** References of the payments in a message that another gateway submitted. */
const foreignMessageSchema = referencesSchema.extend({
  kind: z.literal("foreign"),
  /** The message's outcome if all payments were rejected, or if that was its outcome before. */
  outcome: z
    .object({
      key: z.string(),
      /** `paymentsDigest` of the message. */
      paid: z.string(),
      height: z.int(),
      time: z.number(),
      /** A reason byte per payment, in base64; empty: all settled. */
      reasons: z.string(),
    })
    .optional(),
});

const lineSchema = z.discriminatedUnion("kind", [
  fileSchema,
  answerSchema,
  blockSchema,
  refusedFileSchema,
  foreignMessageSchema,
]);

/** A file as recorded. */
export type FileRecord = Omit<z.infer<typeof fileSchema>, "kind">;
export type FileReferences = z.infer<typeof referencesSchema>;
export type FilePayment = z.infer<typeof paymentSchema>;
export type ResponseRecord = Omit<z.infer<typeof answerSchema>, "kind">;
export type BlockRecord = Omit<z.infer<typeof blockSchema>, "kind">;
export type ForeignMessage = Omit<z.infer<typeof foreignMessageSchema>, "kind">;
export type Refusal = ResponseRecord["refusals"][number];

/** Items between two tabs of a line. Tabs delimit chunks: JSON allows them as white space, but not in strings. */
const ITEMS_PER_CHUNK = 256;
/** Begins a chunk that continues with messages instead of payments. */
const MESSAGES = '],"messages":[';

/** Serializes a line with payments in chunks. Messages come after the payments if there are many. */
export function* serializeLine(
  line: z.input<typeof fileSchema | typeof refusedFileSchema | typeof foreignMessageSchema>,
): Generator<string> {
  const { payments, ...head } = line;
  const many = "messages" in head && head.messages.length > ITEMS_PER_CHUNK ? head.messages : undefined;
  yield `${JSON.stringify(many ? { ...head, messages: [] } : head).slice(0, -1)},"payments":[`;
  yield* serializeItems(payments);
  if (many) {
    yield `\t${MESSAGES}`;
    yield* serializeItems(many);
  }
  yield "]}";
}

function* serializeItems(items: readonly unknown[]): Generator<string> {
  for (const [at, item] of items.entries()) {
    const before = at === 0 ? "" : at % ITEMS_PER_CHUNK === 0 ? "\t," : ",";
    yield `${before}${JSON.stringify(item)}`;
  }
}

const paymentsSchema = z.array(paymentSchema);
const messagesSchema = z.array(messageSchema);

/** Reads a line; one with many items is parsed tab by tab. */
export function* parseLine(json: Buffer): Generator<void, z.infer<typeof lineSchema>> {
  const tab = json.indexOf("\t");
  if (tab < 0) return lineSchema.parse(JSON.parse(json.toString()));
  const line = lineSchema.parse(JSON.parse(`${json.toString("utf8", 0, tab)}]}`));
  let inMessages = false;
  for (let from = tab; from >= 0 && "payments" in line; ) {
    yield;
    const next = json.indexOf("\t", from + 1);
    // A chunk ends at the next tab or before the closing `]}`.
    const chunk = json.toString("utf8", from + 1, next < 0 ? json.length - 2 : next);
    const isFirst = chunk.startsWith(MESSAGES);
    inMessages ||= isFirst;
    const items = JSON.parse(`[${chunk.slice(isFirst ? MESSAGES.length : 1)}]`);
    if (!inMessages) line.payments.push(...paymentsSchema.parse(items));
    else if ("messages" in line) line.messages.push(...messagesSchema.parse(items));
    from = next;
  }
  return line;
}

/** Serves the banks' lists to gateways, which believe the archive: a list comes without a proof. */

import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { encodePrivatePayload, maxPrivateQueries } from "../../../protocol/codec/private-payload.ts";
import { commonList } from "../../../protocol/ledger/bank-list.ts";
import { canonicalJson, parseCanonicalJson } from "../../../protocol/ledger/canonical-json.ts";
import type { Genesis } from "../../../protocol/ledger/state/genesis.ts";
import {
  Excerpt_Payload,
  type ExcerptSchema,
  type ReadExcerptsRequest,
  SettlementService,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { BlockPrunedError } from "../../../validator/driver/service-interfaces.ts";
import {
  type Caller,
  callerKey,
  groupOf,
  mayActFor,
  mayOperate,
  type Subjects,
} from "../../../validator/rpc/access/authorization.ts";
import { callerGone, forbidden, invalid } from "../../../validator/rpc/errors.ts";
import type { Middleware } from "../../../validator/rpc/middleware.ts";
import { mapConcurrently, storeConcurrency } from "../../stores/object-store.ts";
import type { ArchiveSnapshot } from "../snapshot.ts";
import { createExcerptReader, type Excerpt, type ReadContext, readBookPage } from "./reader.ts";

interface ListOptions {
  readonly calls: Middleware;
  /** Client subjects that may act for every institution. */
  readonly gateways: readonly string[];
  readonly directory: () => Subjects;
  /** Is told of each caller that is given personal data. */
  readonly onRead: (caller: Caller) => void;
  readonly read: <Answer>(query: (context: ReadContext) => Promise<Answer>) => Promise<Answer>;
}

export function routeLists(router: ConnectRouter, { calls, gateways, directory, onRead, read }: ListOptions): void {
  function checkCall(context: HandlerContext, institution: number): void {
    const caller = context.values.get(callerKey);
    const isOwn = groupOf(caller) && mayActFor(caller, [institution], directory());
    if (!isOwn && !mayOperate(caller, gateways)) throw forbidden("read a bank's list");
    if (institution >= commonList) throw invalid("institution", `must be below ${commonList}`);
  }
  router.rpc(
    SettlementService.method.readBankList,
    calls.unary(async ({ institution, fromHeight }, context) => {
      checkCall(context, institution);
      const page = await read(({ snapshot }) => answerWithPage(snapshot, institution, Number(fromHeight)));
      if (page.genesis.length === 0) return page;
      return { ...page, genesis: redactGenesis(page.genesis, directory().institutions[institution]?.bic) };
    }),
  );
  router.rpc(
    SettlementService.method.readExcerpts,
    calls.unary(async (request, context) => {
      const { institution, messages, heights } = request;
      checkCall(context, institution);
      if (messages.length > maxPrivateQueries) throw invalid("messages", `must be at most ${maxPrivateQueries}`);
      if (heights.length !== messages.length) throw invalid("heights", "must be one for each message");
      const excerpts = await read((source) => collectExcerpts(source, request, context.signal));
      if (excerpts.some(({ payload }) => payload === Excerpt_Payload.PRESENT)) onRead(context.values.get(callerKey));
      return { excerpts };
    }),
  );
}

async function answerWithPage(snapshot: ArchiveSnapshot, institution: number, from: number) {
  const { head, blobs } = snapshot;
  const { parts, common, last } = await readBookPage(snapshot, institution, Math.max(1, from)).catch(
    (error: unknown) => {
      throw error instanceof BlockPrunedError ? new ConnectError(error.message, Code.OutOfRange) : error;
    },
  );
  return {
    parts: parts.map(({ content }) => content),
    commonParts: common.map(({ content }) => content),
    lastHeight: BigInt(last),
    time: BigInt(last === head.height ? head.time : 0),
    // After a restore, the first balances are in the genesis of an earlier chain.
    genesis: from === 0 ? await blobs.bytes(head.geneses[0]!) : new Uint8Array(0),
  };
}

/** Withholds the other banks' opening balances and limits, and a restore's corrections. Accounts keep their indexes. */
function redactGenesis(bytes: Uint8Array, bic: string | undefined): Uint8Array {
  const genesis = parseCanonicalJson(bytes) as Genesis;
  const accounts = genesis.accounts.map((account) => {
    const { institution, currency, name } = account;
    return institution === bic ? account : { institution, currency, name };
  });
  const restored = genesis.restored && { ...genesis.restored, corrections: undefined };
  return Buffer.from(canonicalJson({ ...genesis, accounts, restored }));
}

/** An answer ends with the excerpt that reaches this size, or after this time, ms. The caller asks for the rest. */
const answerLimits = { bytes: 4 << 20, ms: 500 };

async function collectExcerpts(
  source: ReadContext,
  { institution, messages, heights, maxBytes }: ReadExcerptsRequest,
  signal: AbortSignal,
) {
  const find = createExcerptReader(source, institution);
  const answerBy = performance.now() + answerLimits.ms;
  const excerpts: ReturnType<typeof excerptMessage>[] = [];
  let bytes = 0;
  do {
    if (signal.aborted) throw callerGone();
    const done = excerpts.length;
    const next = [...messages.slice(done, done + storeConcurrency).entries()];
    for (const found of await mapConcurrently(next, ([at, name]) => find(name, Number(heights[done + at])))) {
      const excerpt = excerptMessage(found);
      bytes += (excerpt.records?.length ?? 0) + (excerpt.content?.length ?? 0);
      if (maxBytes > 0 && bytes > maxBytes)
        throw new ConnectError(`the excerpts exceed ${maxBytes} bytes`, Code.OutOfRange);
      excerpts.push(excerpt);
      if (bytes >= answerLimits.bytes) return excerpts;
    }
  } while (excerpts.length < messages.length && performance.now() < answerBy);
  return excerpts;
}

const payloadStates = { erased: Excerpt_Payload.ERASED, absent: Excerpt_Payload.ABSENT, none: Excerpt_Payload.NONE };

function excerptMessage(found: Excerpt | undefined): MessageInitShape<typeof ExcerptSchema> {
  if (!found) return { payload: Excerpt_Payload.UNKNOWN };
  const { message, items = "none" } = found;
  const { institution: sender, messageIdHash, expiry, count, records } = message;
  return {
    sender,
    messageIdHash,
    expiry: BigInt(expiry),
    count,
    indexes: records.map(({ index }) => index),
    records: Buffer.concat(records.map(({ record }) => record)),
    ...(typeof items === "string"
      ? { payload: payloadStates[items] }
      : { payload: Excerpt_Payload.PRESENT, content: encodePrivatePayload(items) }),
  };
}

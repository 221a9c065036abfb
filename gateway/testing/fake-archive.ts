/** An archiver for tests: it serves the blocks that a fake swarm had at its start, whatever validators forget later. */
import type { ServerHttp2Session } from "node:http2";
import { Code, ConnectError, type HandlerContext, type ServiceImpl } from "@connectrpc/connect";
import { onTestFinished } from "vitest";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import {
  SettlementService,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { FakeLedger, parseStoredMessage, toPaymentResponse } from "./fake-ledger.ts";
import { blockFor, findPayments, listen, type TestSwarm, urlOf } from "./fake-swarm.ts";

type Service = Partial<ServiceImpl<typeof SettlementService>>;

/** `failures`: the error of each method that fails. Without `chainId` it serves any chain. The archive stops with the test. */
export async function startArchive(swarm: TestSwarm, chainId?: string) {
  const [blocks, held, ledger] = [[...swarm.blocks], new Map(swarm.held), new FakeLedger()];
  const outcomes = blocks.flatMap(({ messages, height, time }) =>
    messages.map((outcome) => ({ outcome, height, time })),
  );
  for (const { outcome, height, time } of outcomes)
    ledger.execute(
      parseStoredMessage(held.get(toHex(outcome.message))!.message),
      height,
      Number(time),
      (at) => outcome.reasons[at] ?? 0,
    );
  const failures = new Map<keyof Service, Code>();
  const kept = { keptFrom: 0, blocks };
  const service: Service = {
    async *watchSettlements({ fromHeight, institution }) {
      const all = blocks.slice(Number(fromHeight) - 1).map((block) => blockFor(block, institution));
      yield* all.filter(({ messages, height }) => messages.length > 0 || height === blocks.at(-1)?.height);
    },
    getMessage({ institution, messageKey }) {
      const found = outcomes.findLast(
        ({ outcome }) => outcome.institution === institution && bytesEqual(outcome.messageKey, messageKey),
      );
      return found ? { state: State.SETTLED, ...found } : { state: State.UNKNOWN };
    },
    getPayment: ({ institution, ...keys }) =>
      toPaymentResponse(ledger.find("sent", institution, keys) ?? ledger.find("rejected", institution, keys), kept),
    getReceivedPayment: ({ institution, ...keys }) =>
      toPaymentResponse(ledger.find("received", institution, keys), kept),
    findPayments: (request) => findPayments(ledger, new Map(), request, blocks.at(-1)),
    getPrivate({ messages }) {
      const found = messages.flatMap((message) => held.get(toHex(message)) ?? []);
      return { contents: found.map(({ content }) => content), signed: found.map(({ message }) => message) };
    },
  };
  const failing = Object.entries(service).map(([name, method]) => [
    name,
    (request: never, context: HandlerContext) => {
      if (chainId && (context.requestHeader.get("chain-id") ?? chainId) !== chainId)
        throw new ConnectError("another chain", Code.Unavailable);
      const code = failures.get(name as keyof Service);
      if (code !== undefined) throw new ConnectError(Code[code], code);
      return method(request, context);
    },
  ]);
  const sessions = new Set<ServerHttp2Session>();
  const server = await listen((router) => router.service(SettlementService, Object.fromEntries(failing)), sessions);
  onTestFinished(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  return { failures, settings: { archives: [{ url: urlOf(server) }] } };
}

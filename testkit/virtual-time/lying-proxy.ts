/** Stands between clients and a real settlement service, and lets a test change any call. */
import { createServer } from "node:http2";
import {
  create,
  type DescMessage,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import {
  type CallOptions,
  type Client,
  Code,
  ConnectError,
  createContextValues,
  type HandlerContext,
} from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { messageHash } from "../../protocol/codec/payment-message.ts";
import {
  type SettledBlock,
  SettledBlockSchema,
  SettlementService,
  SubmitResponse_Outcome,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorServices } from "../../validator/driver/service-interfaces.ts";
import { callerKey } from "../../validator/rpc/access/authorization.ts";
import { createWatchers } from "../../validator/rpc/limits/streams.ts";
import { createMetrics } from "../../validator/rpc/monitoring/metrics.ts";
import { noTelemetry } from "../../validator/rpc/monitoring/payment-tracing.ts";
import { routeNetting } from "../../validator/rpc/services/netting.ts";
import { routeSettlement } from "../../validator/rpc/services/settlement.ts";
import { listen, type Served } from "./validators.ts";

type Methods = typeof SettlementService.method;

/** Returns the answer to a call, or undefined for the true one. `truth` makes the real call. */
type Lie<Input extends DescMessage, Output extends DescMessage> = (
  request: MessageShape<Input>,
  truth: () => Promise<MessageShape<Output>>,
  signal: AbortSignal,
) => MessageInitShape<Output> | undefined | Promise<MessageInitShape<Output> | undefined>;

/** Deviations from an honest server, by method. */
export type Script = {
  readonly [Name in Exclude<keyof Methods, "watchSettlements">]?: Lie<Methods[Name]["input"], Methods[Name]["output"]>;
} & {
  /** Changes a block of a stream; undefined leaves it out. */
  readonly report?: (block: SettledBlock) => SettledBlock | undefined;
};

/** A service's methods by name. */
type Upstream = Readonly<Record<string, (request: never, context: HandlerContext) => unknown>>;

/** Returns a lie that fails every call. */
export const failWith = (message: string, code: Code) => (): never => {
  throw new ConnectError(message, code);
};

/** Accepts every message, and passes none on. */
export const acceptAndDrop: Script = {
  submit: ({ message }) => ({ outcome: SubmitResponse_Outcome.ACCEPTED, message: messageHash(message) }),
};

const lookupFailure = failWith("the lookup failed", Code.Internal);
export const failLookups: Script = { getReceivedPayment: lookupFailure, findPayments: lookupFailure };

const metrics = createMetrics("proxied");

/** Returns a validator's own handlers, which saves each call a second connection. */
export function handlersOf(services: () => ValidatorServices): Upstream {
  const handlers: Record<string, Upstream[string]> = {};
  const router = {
    rpc({ localName }: Methods[keyof Methods], handler: Upstream[string]) {
      handlers[localName] = handler;
    },
  };
  const options: Parameters<typeof routeSettlement>[1] = {
    services,
    calls: { unary: (handler) => handler, stream: (handler) => handler },
    metrics,
    telemetry: noTelemetry,
    watchers: createWatchers(1_024),
    readers: [],
    operators: [],
    gateways: [],
  };
  routeSettlement(router as never, options);
  routeNetting(router as never, options);
  return handlers;
}

/** Passes each call on to a client, without its headers. */
export const forwardTo = (client: Client<typeof SettlementService>): Upstream =>
  Object.fromEntries(
    Object.entries<(request: never, options: CallOptions) => unknown>(client).map(([name, call]) => [
      name,
      (request, { signal }) => call(request, { signal }),
    ]),
  );

/** Serves `upstream` on a free port. `scripts` is read for each call, and the first one is nearest to the client. */
export function startProxy(upstream: Upstream, scripts: () => readonly Script[]): Promise<Served> {
  async function answer(request: never, context: HandlerContext, [script, ...rest] = scripts()): Promise<never> {
    const { localName, output } = context.method;
    if (!script) return create(output, (await upstream[localName]!(request, context)) as never) as never;
    const truth = () => answer(request, context, rest);
    const lie = await script[localName as Exclude<keyof Script, "report">]?.(request, truth, context.signal);
    return lie === undefined ? truth() : (create(output, lie) as never);
  }

  async function* watchSettlements(request: unknown, context: HandlerContext) {
    for await (const block of upstream["watchSettlements"]!(request as never, context) as AsyncIterable<SettledBlock>) {
      const report = scripts().find((script) => script.report)?.report;
      // A validator writes some fields ahead, as bytes.
      const reported = report ? report(decodeFully(block)) : block;
      if (reported) yield reported;
    }
  }

  const unary = Object.fromEntries(Object.keys(SettlementService.method).map((name) => [name, answer]));
  const handler = connectNodeAdapter({
    routes: (router) => router.service(SettlementService, { ...unary, watchSettlements }),
    contextValues: () => createContextValues().set(callerKey, { kind: "local" }),
    acceptCompression: [],
    grpc: false,
    grpcWeb: false,
  });
  return listen(createServer(handler));
}

const decodeFully = (block: SettledBlock) =>
  fromBinary(SettledBlockSchema, toBinary(SettledBlockSchema, create(SettledBlockSchema, block)));

/** The peer's side of Fabric's chaincode protocol (`peer/chaincode_shim.proto`): simulates transactions. */
import type { ChannelCredentials } from "@grpc/grpc-js";
import { peer } from "@hyperledger/fabric-protos";

/** What the peer does for a running chaincode. */
export interface Context {
  readonly id: string;
  readonly channel: string;
  readonly proposal: peer.SignedProposal;
  /** An absent key has an empty value. */
  read(key: string): Uint8Array;
  /** An empty value deletes its key. */
  write(key: string, value: Uint8Array): void;
  /** Runs another chaincode in the same transaction, and returns its last message. */
  invoke(spec: peer.ChaincodeSpec): Promise<peer.ChaincodeMessage>;
}

const { Type } = peer.ChaincodeMessage;
const empty = new Uint8Array(0);
/** A peer's default limit for gRPC messages. */
export const peerLimits = { "grpc.max_receive_message_length": 100 << 20 };

async function serve(request: peer.ChaincodeMessage, context: Context): Promise<Uint8Array> {
  const payload = request.getPayload_asU8();
  switch (request.getType()) {
    case Type.GET_STATE:
      return context.read(peer.GetState.deserializeBinary(payload).getKey());
    case Type.PUT_STATE: {
      const put = peer.PutState.deserializeBinary(payload);
      context.write(put.getKey(), put.getValue_asU8());
      return empty;
    }
    case Type.DEL_STATE:
      context.write(peer.DelState.deserializeBinary(payload).getKey(), empty);
      return empty;
    case Type.INVOKE_CHAINCODE:
      return (await context.invoke(peer.ChaincodeSpec.deserializeBinary(payload))).serializeBinary();
    default:
      throw new Error(`the test network does not serve messages of type ${request.getType()}`);
  }
}

export type ChaincodeStream = Awaited<ReturnType<typeof connectChaincode>>;

/** Resolves once the server has registered as `packageId`. */
export async function connectChaincode(address: string, packageId: string, credentials: ChannelCredentials) {
  const client = new peer.ChaincodeClient(address, credentials, {
    ...peerLimits,
    "grpc.ssl_target_name_override": "chaincode",
  });
  const stream = client.connect();
  const registered = Promise.withResolvers<string>();
  const running = new Map<string, PromiseWithResolvers<peer.ChaincodeMessage> & { readonly context: Context }>();
  let failure: Error | undefined;
  function send(type: (typeof Type)[keyof typeof Type], context?: Context, payload: Uint8Array = empty): void {
    const message = new peer.ChaincodeMessage();
    message.setType(type);
    message.setTxid(context?.id ?? "");
    message.setChannelId(context?.channel ?? "");
    message.setPayload(payload);
    if (type === Type.TRANSACTION) message.setProposal(context?.proposal);
    if (!failure) stream.write(message);
  }
  stream.on("error", (cause) => {
    failure = new Error("error in simulation: chaincode stream terminated", { cause });
    for (const { reject } of [registered, ...running.values()]) reject(failure);
  });
  stream.on("data", (message: peer.ChaincodeMessage) => {
    const type = message.getType();
    if (type === Type.REGISTER)
      return registered.resolve(peer.ChaincodeID.deserializeBinary(message.getPayload_asU8()).getName());
    // A chaincode that has failed may still have requests in its queue.
    const transaction = running.get(message.getTxid());
    if (!transaction) return;
    const { context, resolve } = transaction;
    if (type === Type.COMPLETED) return resolve(message);
    serve(message, context).then(
      (answer) => send(Type.RESPONSE, context, answer),
      (error: Error) => send(Type.ERROR, context, new TextEncoder().encode(error.message)),
    );
  });
  if ((await registered.promise) !== packageId) throw new Error("the chaincode registered with another id");
  send(Type.REGISTERED);
  send(Type.READY);
  return {
    /** Returns the chaincode's last message, which has its response and event. */
    async execute(input: peer.ChaincodeInput, context: Context): Promise<peer.ChaincodeMessage> {
      if (failure) throw failure;
      const result = Promise.withResolvers<peer.ChaincodeMessage>();
      running.set(context.id, { ...result, context });
      send(Type.TRANSACTION, context, input.serializeBinary());
      return result.promise.finally(() => running.delete(context.id));
    },
    close() {
      stream.cancel();
      client.close();
    },
  };
}

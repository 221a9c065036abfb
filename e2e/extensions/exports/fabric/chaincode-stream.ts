/** The peer's side of Fabric's chaincode protocol (`peer/chaincode_shim.proto`): simulates transactions. */
import type { ChannelCredentials } from "@grpc/grpc-js";
import { peer } from "@hyperledger/fabric-protos";

/** Committed values, each with the number of the block that wrote it. */
export type WorldState = Map<string, { readonly value: Uint8Array; readonly version: number }>;

export interface Invocation {
  readonly id: string;
  readonly channel: string;
  readonly input: Uint8Array;
  readonly proposal: peer.SignedProposal;
}

export interface Simulation {
  readonly response: peer.Response;
  readonly event: peer.ChaincodeEvent | undefined;
  readonly reads: Map<string, number | undefined>;
  /** An empty value deletes its key. */
  readonly writes: Map<string, Uint8Array>;
}

type Running = Pick<Simulation, "reads" | "writes"> & PromiseWithResolvers<Simulation> & { readonly state: WorldState };
const { Type } = peer.ChaincodeMessage;
/** A peer's default limit for gRPC messages. */
export const peerLimits = { "grpc.max_receive_message_length": 100 << 20 };

/** Like a peer, it does not show a transaction its own writes. */
function accessState(request: peer.ChaincodeMessage, { state, reads, writes }: Running): Uint8Array {
  const [payload, empty] = [request.getPayload_asU8(), new Uint8Array(0)];
  switch (request.getType()) {
    case Type.GET_STATE: {
      const key = peer.GetState.deserializeBinary(payload).getKey();
      reads.set(key, state.get(key)?.version);
      return state.get(key)?.value ?? empty;
    }
    case Type.PUT_STATE: {
      const put = peer.PutState.deserializeBinary(payload);
      writes.set(put.getKey(), put.getValue_asU8());
      return empty;
    }
    case Type.DEL_STATE:
      writes.set(peer.DelState.deserializeBinary(payload).getKey(), empty);
      return empty;
    default:
      throw new Error(`the test peer does not serve messages of type ${request.getType()}`);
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
  const running = new Map<string, Running>();
  function send(
    type: (typeof Type)[keyof typeof Type],
    { id = "", channel = "", input, proposal }: Partial<Invocation> = {},
  ) {
    const message = new peer.ChaincodeMessage();
    message.setType(type);
    message.setTxid(id);
    message.setChannelId(channel);
    message.setPayload(input ?? "");
    message.setProposal(proposal);
    stream.write(message);
  }
  stream.on("error", (error) => {
    for (const { reject } of [registered, ...running.values()]) reject(error);
  });
  stream.on("data", (message: peer.ChaincodeMessage) => {
    const [type, id, payload] = [message.getType(), message.getTxid(), message.getPayload_asU8()];
    if (type === Type.REGISTER) return registered.resolve(peer.ChaincodeID.deserializeBinary(payload).getName());
    const transaction = running.get(id)!;
    if (type !== Type.COMPLETED)
      return send(Type.RESPONSE, { id, channel: message.getChannelId(), input: accessState(message, transaction) });
    running.delete(id);
    const { reads, writes, resolve } = transaction;
    resolve({ reads, writes, response: peer.Response.deserializeBinary(payload), event: message.getChaincodeEvent() });
  });
  if ((await registered.promise) !== packageId) throw new Error("the chaincode registered with another id");
  send(Type.REGISTERED);
  send(Type.READY);
  return {
    simulate(invocation: Invocation, state: WorldState): Promise<Simulation> {
      const result = Promise.withResolvers<Simulation>();
      running.set(invocation.id, { ...result, state, reads: new Map(), writes: new Map() });
      send(Type.TRANSACTION, invocation);
      return result.promise;
    },
    close() {
      stream.cancel();
      client.close();
    },
  };
}

/**
 * Stands in for a Fabric network behind its Gateway service (`gateway/gateway.proto`). It checks clients' signatures,
 * requires equal results of all endorsers, and validates read sets at commit. It has no MSP, policies or ordering.
 */
import { verify } from "node:crypto";
import { isDeepStrictEqual, promisify } from "node:util";
import { type handleUnaryCall, Metadata, Server, type ServerCredentials, status } from "@grpc/grpc-js";
import { common, gateway, google, msp, peer } from "@hyperledger/fabric-protos";
import { type ChaincodeStream, peerLimits, type Simulation, type WorldState } from "./chaincode-stream.ts";

/** `AbsoluteMaxBytes` of Fabric's sample configuration. */
const maxTransactionBytes = 10 << 20;
const { VALID, MVCC_READ_CONFLICT } = peer.TxValidationCode;

function build<T>(Message: new () => T, fill: (message: T) => void): T {
  const message = new Message();
  fill(message);
  return message;
}

/** Returns the channel header. Throws unless the header's creator signed the bytes. */
function authenticate(header: common.Header, bytes: Uint8Array, signature: Uint8Array) {
  const creator = common.SignatureHeader.deserializeBinary(header.getSignatureHeader_asU8()).getCreator_asU8();
  const certificate = Buffer.from(msp.SerializedIdentity.deserializeBinary(creator).getIdBytes_asU8());
  if (!verify("sha256", bytes, certificate, signature)) throw new Error("access denied: invalid signature");
  return common.ChannelHeader.deserializeBinary(header.getChannelHeader_asU8());
}

async function endorse(endorsers: readonly ChaincodeStream[], state: WorldState, signed: peer.SignedProposal) {
  const proposal = peer.Proposal.deserializeBinary(signed.getProposalBytes_asU8());
  const header = common.Header.deserializeBinary(proposal.getHeader_asU8());
  const channelHeader = authenticate(header, signed.getProposalBytes_asU8(), signed.getSignature_asU8());
  const spec = peer.ChaincodeProposalPayload.deserializeBinary(proposal.getPayload_asU8()).getInput_asU8();
  const input = peer.ChaincodeInvocationSpec.deserializeBinary(spec).getChaincodeSpec()!.getInput()!.serializeBinary();
  const invocation = { id: channelHeader.getTxId(), channel: channelHeader.getChannelId(), input, proposal: signed };
  const snapshot = new Map(state);
  const results = await Promise.all(endorsers.map((endorser) => endorser.simulate(invocation, snapshot)));
  for (const { response } of results)
    if (response.getStatus() >= 400)
      throw new Error(`chaincode response ${response.getStatus()}, ${response.getMessage()}`);
  const [first, ...others] = results.map((each) => [
    each.reads,
    each.writes,
    each.response.toObject(),
    each.event?.toObject(),
  ]);
  if (!others.every((other) => isDeepStrictEqual(first, other)))
    throw new Error("ProposalResponsePayloads do not match");
  return { header, proposal, simulation: results[0]! };
}

/** The envelope carries arguments and written values, so it has a real one's size. */
function envelopeOf({ header, proposal, simulation }: Awaited<ReturnType<typeof endorse>>): common.Envelope {
  const action = build(peer.ChaincodeAction, (it) => {
    it.setResponse(simulation.response);
    it.setResults(new Uint8Array(Buffer.concat([...simulation.writes.values()])));
  });
  const result = build(peer.ProposalResponsePayload, (it) => it.setExtension$(action.serializeBinary()));
  const endorsed = build(peer.ChaincodeActionPayload, (it) => {
    it.setChaincodeProposalPayload(proposal.getPayload_asU8());
    it.setAction(build(peer.ChaincodeEndorsedAction, (it) => it.setProposalResponsePayload(result.serializeBinary())));
  });
  const transaction = build(peer.Transaction, (it) => it.addActions().setPayload(endorsed.serializeBinary()));
  const payload = build(common.Payload, (it) => {
    it.setHeader(header);
    it.setData(transaction.serializeBinary());
  });
  return build(common.Envelope, (it) => it.setPayload(payload.serializeBinary()));
}

/** Like Fabric's gateway, it gives the cause of a failure only in the status details. */
function unary<In, Out>(handle: (request: In) => Promise<Out>): handleUnaryCall<In, Out> {
  return ({ request }, answer) =>
    handle(request).then(
      (response) => answer(null, response),
      (error: Error) => {
        const detail = build(gateway.ErrorDetail, (it) => it.setMessage(error.message));
        const details = build(google.rpc.Status, (it) => it.addDetails().setValue(detail.serializeBinary()));
        const metadata = build(Metadata, (it) =>
          it.set("grpc-status-details-bin", Buffer.from(details.serializeBinary())),
        );
        answer({ code: status.ABORTED, details: "see attached details for more info", metadata });
      },
    );
}

export async function startTestPeer(
  address: string,
  credentials: ServerCredentials,
  endorsers: readonly ChaincodeStream[],
) {
  const state: WorldState = new Map();
  const endorsed = new Map<string, Simulation>();
  const outcomes = new Map<string, typeof VALID | typeof MVCC_READ_CONFLICT>();
  function commit(id: string): void {
    const { reads, writes } = endorsed.get(id)!;
    endorsed.delete(id);
    const valid = [...reads].every(([key, version]) => state.get(key)?.version === version);
    outcomes.set(id, valid ? VALID : MVCC_READ_CONFLICT);
    for (const [key, value] of valid ? writes : [])
      if (value.length > 0) state.set(key, { value, version: outcomes.size });
      else state.delete(key);
  }
  const server = new Server(peerLimits);
  server.addService(gateway.GatewayService, {
    evaluate: unary(async (request: gateway.EvaluateRequest) => {
      const { simulation } = await endorse(endorsers.slice(0, 1), state, request.getProposedTransaction()!);
      return build(gateway.EvaluateResponse, (it) => it.setResult(simulation.response));
    }),
    endorse: unary(async (request: gateway.EndorseRequest) => {
      const result = await endorse(endorsers, state, request.getProposedTransaction()!);
      endorsed.set(request.getTransactionId(), result.simulation);
      return build(gateway.EndorseResponse, (it) => it.setPreparedTransaction(envelopeOf(result)));
    }),
    submit: unary(async (request: gateway.SubmitRequest) => {
      const envelope = request.getPreparedTransaction()!;
      const bytes = envelope.getPayload_asU8();
      if (bytes.length > maxTransactionBytes) throw new Error("the transaction exceeds AbsoluteMaxBytes");
      commit(
        authenticate(
          common.Payload.deserializeBinary(bytes).getHeader()!,
          bytes,
          envelope.getSignature_asU8(),
        ).getTxId(),
      );
      return new gateway.SubmitResponse();
    }),
    commitStatus: unary(async (signed: gateway.SignedCommitStatusRequest) => {
      const outcome = outcomes.get(
        gateway.CommitStatusRequest.deserializeBinary(signed.getRequest_asU8()).getTransactionId(),
      );
      if (outcome === undefined) throw new Error("unknown transaction");
      return build(gateway.CommitStatusResponse, (it) => it.setResult(outcome));
    }),
  });
  await promisify(server.bindAsync.bind(server))(address, credentials);
  return {
    state,
    /** Returns the number of transactions that failed validation. */
    conflicts: () => [...outcomes.values()].filter((outcome) => outcome !== VALID).length,
    close: () => server.forceShutdown(),
  };
}

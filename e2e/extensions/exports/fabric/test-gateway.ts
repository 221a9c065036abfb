/** A test peer's Gateway service (`gateway/gateway.proto`). It fails with the codes and messages of Fabric 3.1. */
import { createPublicKey, verify } from "node:crypto";
import { promisify } from "node:util";
import { type handleUnaryCall, Metadata, Server, type ServerCredentials, status } from "@grpc/grpc-js";
import { common, gateway, google, msp, peer } from "@hyperledger/fabric-protos";
import { peerLimits } from "./chaincode-stream.ts";
import type { Orderer } from "./test-orderer.ts";
import { build, type Endorsement, type Organization, type Proposal } from "./test-organization.ts";

const seeDetails = "see attached details for more info";

/** Returns a gRPC error whose details name the organization that failed, and why. */
function failure(code: status, message: string, { mspId }: Organization, cause: string): Error {
  const detail = build(gateway.ErrorDetail, (it) => {
    it.setMspId(mspId);
    it.setMessage(cause);
  });
  const details = build(google.rpc.Status, (it) => it.addDetails().setValue(detail.serializeBinary()));
  const metadata = build(Metadata, (it) => it.set("grpc-status-details-bin", Buffer.from(details.serializeBinary())));
  return Object.assign(new Error(message), { code, metadata });
}

/** Returns the channel header. Throws unless the header's creator signed the bytes. */
function authenticate(header: common.Header, bytes: Uint8Array, signature: Uint8Array): common.ChannelHeader {
  const creator = common.SignatureHeader.deserializeBinary(header.getSignatureHeader_asU8()).getCreator_asU8();
  const key = createPublicKey(Buffer.from(msp.SerializedIdentity.deserializeBinary(creator).getIdBytes_asU8()));
  // Ed25519 signs the whole message, and ECDSA its digest.
  if (!verify(key.asymmetricKeyType === "ed25519" ? null : "sha256", bytes, key, signature))
    throw new Error("error validating proposal: access denied");
  return common.ChannelHeader.deserializeBinary(header.getChannelHeader_asU8());
}

async function simulate(organization: Organization, signed: peer.SignedProposal): Promise<Endorsement> {
  const proposal = peer.Proposal.deserializeBinary(signed.getProposalBytes_asU8());
  const header = common.Header.deserializeBinary(proposal.getHeader_asU8());
  const channelHeader = authenticate(header, signed.getProposalBytes_asU8(), signed.getSignature_asU8());
  const input = peer.ChaincodeProposalPayload.deserializeBinary(proposal.getPayload_asU8()).getInput_asU8();
  return organization.simulate({
    id: channelHeader.getTxId(),
    channel: channelHeader.getChannelId(),
    proposal: signed,
    spec: peer.ChaincodeInvocationSpec.deserializeBinary(input).getChaincodeSpec()!,
  } satisfies Proposal);
}

/** The gateway's own organization endorses first, and the other is asked only if that has succeeded. */
async function endorse(own: Organization, other: Organization, signed: peer.SignedProposal): Promise<Endorsement> {
  const first = await simulate(own, signed).catch(({ message }: Error) => {
    throw failure(status.ABORTED, `failed to endorse transaction, ${seeDetails}`, own, message);
  });
  const tooFew = (cause: string) =>
    failure(status.ABORTED, `failed to collect enough transaction endorsements, ${seeDetails}`, other, cause);
  const second = await simulate(other, signed).catch(({ message }: Error) => {
    throw tooFew(message);
  });
  if (Buffer.compare(first.action, second.action) !== 0) throw tooFew("ProposalResponsePayloads do not match");
  return first;
}

/** The envelope carries the arguments, and what was read and written, as a real one does, but no transient data. */
function envelopeOf(signed: peer.SignedProposal, { action }: Endorsement): common.Envelope {
  const proposal = peer.Proposal.deserializeBinary(signed.getProposalBytes_asU8());
  const input = peer.ChaincodeProposalPayload.deserializeBinary(proposal.getPayload_asU8());
  input.clearTransientmapMap();
  const result = build(peer.ProposalResponsePayload, (it) => it.setExtension$(action));
  const endorsed = build(peer.ChaincodeActionPayload, (it) => {
    it.setChaincodeProposalPayload(input.serializeBinary());
    it.setAction(build(peer.ChaincodeEndorsedAction, (it) => it.setProposalResponsePayload(result.serializeBinary())));
  });
  const transaction = build(peer.Transaction, (it) => it.addActions().setPayload(endorsed.serializeBinary()));
  const payload = build(common.Payload, (it) => {
    it.setHeader(common.Header.deserializeBinary(proposal.getHeader_asU8()));
    it.setData(transaction.serializeBinary());
  });
  return build(common.Envelope, (it) => it.setPayload(payload.serializeBinary()));
}

function unary<In, Out>(handle: (request: In) => Promise<Out>): handleUnaryCall<In, Out> {
  return ({ request }, answer) => handle(request).then((response) => answer(null, response), answer);
}

/** Returns a function that serves the gateway at an address, and resolves with a function that ends that server. */
export function createGateway(own: Organization, other: Organization, orderer: Orderer) {
  const endorsed = new Map<string, Endorsement>();
  const service = {
    evaluate: unary(async (request: gateway.EvaluateRequest) => {
      const { response } = await simulate(own, request.getProposedTransaction()!).catch(({ message }: Error) => {
        throw failure(status.UNKNOWN, `evaluate call to endorser returned error: ${message}`, own, message);
      });
      return build(gateway.EvaluateResponse, (it) => it.setResult(response));
    }),
    endorse: unary(async (request: gateway.EndorseRequest) => {
      const signed = request.getProposedTransaction()!;
      const endorsement = await endorse(own, other, signed);
      endorsed.set(endorsement.id, endorsement);
      return build(gateway.EndorseResponse, (it) => it.setPreparedTransaction(envelopeOf(signed, endorsement)));
    }),
    submit: unary(async (request: gateway.SubmitRequest) => {
      const envelope = request.getPreparedTransaction()!;
      const bytes = envelope.getPayload_asU8();
      const header = common.Payload.deserializeBinary(bytes).getHeader()!;
      const id = authenticate(header, bytes, envelope.getSignature_asU8()).getTxId();
      const endorsement = endorsed.get(id);
      if (!endorsed.delete(id)) throw new Error("the test network orders each endorsed transaction only once");
      orderer.order(endorsement!, bytes);
      return new gateway.SubmitResponse();
    }),
    commitStatus: unary(async (signed: gateway.SignedCommitStatusRequest) => {
      const id = gateway.CommitStatusRequest.deserializeBinary(signed.getRequest_asU8()).getTransactionId();
      const outcome = await own.committed(id);
      return build(gateway.CommitStatusResponse, (it) => it.setResult(outcome));
    }),
  };
  return async (address: string, credentials: ServerCredentials) => {
    const server = new Server(peerLimits);
    server.addService(gateway.GatewayService, service);
    await promisify(server.bindAsync.bind(server))(address, credentials);
    return () => server.forceShutdown();
  };
}

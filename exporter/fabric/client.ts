/** Calls the chaincode through one peer's Gateway service. */

import { createPrivateKey } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { Client, credentials } from "@grpc/grpc-js";
import {
  CommitStatusError,
  connect,
  GatewayError,
  hash,
  type ProposalOptions,
  StatusCode,
  signers,
} from "@hyperledger/fabric-gateway";
import { trustedAuthorities } from "../../lib/net/outgoing/trust.ts";
import { readSecretKey } from "../secret-folder.ts";
import { SinkRefusedError } from "../sink.ts";
import { errorPrefixes, type FabricBooks, rangeKey } from "./chaincode/api.ts";
import type { FabricConfig } from "./config.ts";

/**
 * The transaction was not committed, because some peer had other books than those for which it was made. That peer
 * may be behind, or another exporter may have been faster.
 */
export class PeersDisagreeError extends Error {}

/** Times for an answer, ms. Each endorsing peer may take 30 s for a large block, and the gateway's peer goes first. */
const deadlines = { query: 10_000, endorse: 60_000, submit: 10_000 };
/** An orderer may lose a transaction without a word. Fabric's default is to commit one within about two seconds. */
const leastCommitWaitMs = 8_000;

const within = (ms: number) => ({ deadline: Date.now() + ms });

/** Messages of Fabric 3.1's gateway, which has no codes for these causes. */
const disagreement = "ProposalResponsePayloads do not match";
const hints = [
  ["access denied", "check mspId, and that identity.crt is valid for the channel; Ed25519 needs the capability V3_0"],
  ["no combination of peers", "each organization needs an anchor peer, and a running peer with the chaincode"],
  ["no endorsers found in the gateway's organization", "the exporter's own organization has to run the chaincode too"],
  ["larger than max", "raise peer.maxRecvMsgSize and peer.maxSendMsgSize at the endorsing peers"],
] as const;

/** Returns the error that tells the sink what to do. */
export function explainFailure(peer: string, error: Error): Error {
  const details =
    error instanceof GatewayError ? error.details.map(({ mspId, message }) => `${mspId} ${message}`.trim()) : [];
  const what = error instanceof CommitStatusError ? `no commit was seen: ${error.message}` : error.message;
  const text = [what, ...details].join("; ");
  const hint = hints.find(([sign]) => text.includes(sign))?.[1];
  const message = `Fabric at ${peer}: ${text}${hint ? ` (${hint})` : ""}`;
  if ([errorPrefixes.conflict, disagreement].some((sign) => text.includes(sign)))
    return new PeersDisagreeError(message);
  const isRefused = [errorPrefixes.refused, "access denied"].some((sign) => text.includes(sign));
  return isRefused ? new SinkRefusedError(message) : new Error(message);
}

function signingWith(pem: Buffer) {
  const key = createPrivateKey(pem);
  const type = key.asymmetricKeyType;
  if (type !== "ec" && type !== "ed25519")
    throw new SinkRefusedError(`identity.key is a key for ${type}, and Fabric takes only ECDSA and Ed25519`);
  // Ed25519 signs the message itself, and Fabric's client would give it a digest unless it is told otherwise.
  return { signer: signers.newPrivateKeySigner(key), hash: type === "ed25519" ? hash.none : hash.sha256 };
}

export type FabricClient = ReturnType<typeof connectFabric>;

/**
 * Reads the Secret. Calls reject with `SinkRefusedError` or `PeersDisagreeError` if nothing was committed. After any
 * other error the outcome is unknown.
 */
export function connectFabric(config: FabricConfig, peer = config.peers[0]!) {
  const { channel, chaincode, mspId, tls, serverName, secretFolder } = config;
  function read(key: string): Buffer | null {
    const text = readSecretKey(secretFolder, key);
    return text === undefined ? null : Buffer.from(`${text}\n`);
  }
  const certificate = read("identity.crt");
  const key = read("identity.key");
  if (!certificate || !key) throw new SinkRefusedError("the Secret needs identity.crt and identity.key");
  const signing = signingWith(key);
  const trusted = trustedAuthorities();
  const expected = serverName ?? peer.replace(/:\d+$/, "").replace(/^\[|\]$/g, "");
  const transport = tls
    ? credentials.createSsl(
        read("ca.crt") ?? (trusted ? Buffer.from(trusted.join("\n")) : null),
        read("tls.key"),
        read("tls.crt"),
        { checkServerIdentity: (_, offered) => checkServerIdentity(expected, offered) },
      )
    : credentials.createInsecure();
  const client = new Client(peer, transport, {
    // An endorsement returns the written values, which with many accounts exceed the default of 4 MiB.
    "grpc.max_receive_message_length": 32 << 20,
    // Node refuses an address as the name that TLS announces (findings/grpc-js-tls-to-an-address.sh).
    "grpc.ssl_target_name_override": isIP(expected) ? "peer.invalid" : expected,
  });
  const gateway = connect({
    client,
    identity: { mspId, credentials: certificate },
    ...signing,
    evaluateOptions: () => within(deadlines.query),
    endorseOptions: () => within(deadlines.endorse),
    submitOptions: () => within(deadlines.submit),
  });
  const contract = gateway.getNetwork(channel).getContract(chaincode);
  const rethrow = (error: Error) => Promise.reject(explainFailure(peer, error));
  const query = async <Answer>(name: string, ...args: string[]): Promise<Answer> =>
    JSON.parse(Buffer.from(await contract.evaluateTransaction(name, ...args).catch(rethrow)).toString());

  // On a channel with slower blocks, a fixed wait would have every transaction sent twice.
  let commitWaitMs = leastCommitWaitMs;

  /** Makes one attempt, and resolves once this peer has committed the transaction as valid. */
  async function commit(name: string, proposal: ProposalOptions): Promise<void> {
    const submitted = await contract.submitAsync(name, proposal).catch(rethrow);
    const [began, options] = [performance.now(), within(commitWaitMs)];
    // This is the next attempt's wait if this one sees no commit.
    commitWaitMs *= 2;
    const { code, successful, transactionId } = await submitted.getStatus(options).catch(rethrow);
    commitWaitMs = Math.max(leastCommitWaitMs, 2 * (performance.now() - began));
    if (successful) return;
    const reason = Object.entries(StatusCode).find(([, each]) => each === code)?.[0] ?? code;
    const message = `Fabric at ${peer}: transaction ${transactionId} is invalid: ${reason}`;
    throw code === StatusCode.MVCC_READ_CONFLICT ? new PeersDisagreeError(message) : new SinkRefusedError(message);
  }

  return {
    query,
    books: () => query<FabricBooks>("Books"),
    submit: (name: string, ...args: string[]) => commit(name, { arguments: args }),
    /** `range`: an encoded `GetBlockRangeResponse`, which follows the books at `position`. */
    append: (position: string, range: Uint8Array) =>
      commit("Append", { arguments: [position], transientData: { [rangeKey]: range } }),
    close() {
      gateway.close();
      client.close();
    },
  };
}

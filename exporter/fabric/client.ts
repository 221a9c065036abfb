/** Calls the chaincode through a peer's Gateway service. */

import { createPrivateKey } from "node:crypto";
import { Client, credentials } from "@grpc/grpc-js";
import { CommitError, connect, GatewayError, StatusCode, signers } from "@hyperledger/fabric-gateway";
import { trustedAuthorities } from "../../lib/net/outgoing/trust.ts";
import { readSecretKey } from "../secret-folder.ts";
import { CursorMovedError, SinkRefusedError } from "../sink.ts";
import { errorPrefixes, type FabricBooks, type FabricEntry } from "./chaincode/api.ts";
import type { FabricConfig } from "./config.ts";

const callOptions = () => ({ deadline: Date.now() + 60_000 });

function rethrow(error: Error): never {
  const details =
    error instanceof GatewayError ? error.details.map(({ mspId, message }) => `${mspId} ${message}`.trim()) : [];
  const message = `Fabric: ${[error.message, ...details].join("; ")}`;
  const invalid = error instanceof CommitError;
  if (invalid ? error.code === StatusCode.MVCC_READ_CONFLICT : message.includes(errorPrefixes.conflict))
    throw new CursorMovedError(message);
  throw invalid || message.includes(errorPrefixes.refused) ? new SinkRefusedError(message) : new Error(message);
}

export type FabricClient = ReturnType<typeof connectFabric>;

/** Reads the Secret. Calls reject with the errors of `Sink`. */
export function connectFabric({ peer, channel, chaincode, mspId, tls, serverName, secretFolder }: FabricConfig) {
  function read(key: string): Buffer | null {
    const text = readSecretKey(secretFolder, key);
    return text === undefined ? null : Buffer.from(`${text}\n`);
  }
  const certificate = read("identity.crt");
  const key = read("identity.key");
  if (!certificate || !key) throw new SinkRefusedError("the Secret needs identity.crt and identity.key");
  const signer = signers.newPrivateKeySigner(createPrivateKey(key));
  const trusted = trustedAuthorities();
  const transport = tls
    ? credentials.createSsl(
        read("ca.crt") ?? (trusted ? Buffer.from(trusted.join("\n")) : null),
        read("tls.key"),
        read("tls.crt"),
      )
    : credentials.createInsecure();
  const client = new Client(peer, transport, {
    // An endorsement returns the arguments and the written values, which exceed the default of 4 MiB.
    "grpc.max_receive_message_length": 32 << 20,
    ...(serverName && { "grpc.ssl_target_name_override": serverName }),
  });
  const gateway = connect({
    client,
    identity: { mspId, credentials: certificate },
    signer,
    evaluateOptions: callOptions,
    endorseOptions: callOptions,
    submitOptions: callOptions,
    commitStatusOptions: callOptions,
  });
  const contract = gateway.getNetwork(channel).getContract(chaincode);
  const query = async (name: string, ...args: string[]) =>
    JSON.parse(Buffer.from(await contract.evaluateTransaction(name, ...args).catch(rethrow)).toString());
  return {
    books: (): Promise<FabricBooks> => query("Books"),
    entry: (at: number): Promise<FabricEntry> => query("Entry", String(at)),
    /** Resolves once the transaction is committed as valid. */
    async submit(name: string, ...args: (string | Uint8Array)[]): Promise<void> {
      await contract.submitTransaction(name, ...args).catch(rethrow);
    },
    close() {
      gateway.close();
      client.close();
    },
  };
}

/**
 * Keys in AWS KMS of the spec ECC_NIST_EDWARDS25519, by their ARNs. Credentials are those of the pod's role, or are
 * found in the usual places of AWS programs. The client has no timeout of its own; the parent process has one.
 */
import { createPublicKey } from "node:crypto";
import { GetPublicKeyCommand, KMSClient, KMSServiceException, SignCommand } from "@aws-sdk/client-kms";
import { awsAgents, workloadCredentials } from "../net/outgoing/aws.ts";
import { readOutgoingSettings } from "../net/outgoing/settings.ts";
import { DeviceError } from "./device-error.ts";
import type { DeviceSession } from "./device-process-client.ts";

export function openKms(region: string): DeviceSession {
  const { endpoint, roleArn } = readOutgoingSettings().kms ?? {};
  const client = new KMSClient({
    region,
    credentials: workloadCredentials(region, roleArn),
    requestHandler: awsAgents(),
    ...(endpoint !== undefined && { endpoint }),
  });
  const call = async <T>(work: Promise<T>): Promise<T> => {
    try {
      return await work;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      if (error instanceof KMSServiceException)
        throw new DeviceError("key", `AWS KMS answers ${error.name}: ${error.message}`);
      throw new DeviceError("key", `AWS KMS cannot be asked: ${error.message || error.name}`);
    }
  };
  return {
    async find({ object }) {
      const { PublicKey = new Uint8Array() } = await call(client.send(new GetPublicKeyCommand({ KeyId: object })));
      const key = createPublicKey({ key: Buffer.from(PublicKey), format: "der", type: "spki" });
      if (key.asymmetricKeyType !== "ed25519")
        throw new DeviceError("key", `${object} has another key spec than ECC_NIST_EDWARDS25519`);
      return Buffer.from(key.export({ format: "jwk" }).x ?? "", "base64url");
    },
    async sign({ object }, Message) {
      const request = { KeyId: object, Message, MessageType: "RAW", SigningAlgorithm: "ED25519_SHA_512" } as const;
      const { Signature = new Uint8Array() } = await call(client.send(new SignCommand(request)));
      return Signature;
    },
  };
}

/**
 * A Fabric channel in this process, with real chaincode servers. It checks clients' signatures, requires equal results
 * of both organizations, and validates reads by version. It has no MSP validation, lifecycle, gossip or event delivery.
 */
import { generateKeyPairSync } from "node:crypto";
import { join } from "node:path";
import { credentials, ServerCredentials } from "@grpc/grpc-js";
import { issueCertificate, makeAuthority } from "../../../../lib/testing/certificates.ts";
import { writeFolder } from "../server-process.ts";
import { connectChaincode } from "./chaincode-stream.ts";
import { channel, createDelayLine, type Network, type NetworkOptions, organizations } from "./network.ts";
import { createGateway } from "./test-gateway.ts";
import { createOrderer } from "./test-orderer.ts";
import { createOrganization } from "./test-organization.ts";

/** Uses two ports, and two more for each chaincode. */
export async function startTestNetwork({ folder, port, batchTimeoutMs }: NetworkOptions): Promise<Network> {
  const authority = await makeAuthority();
  async function issue(name: string, dns?: string) {
    const { cert, key } = await issueCertificate(authority, `CN=${name}`, dns);
    return { "ca.crt": authority.cert, "tls.crt": cert, "tls.key": key };
  }
  const [peer, client] = [await issue("peer"), await issue("client")];
  const tls = writeFolder(join(folder, "tls"), await issue("chaincode", "chaincode"));
  const [ca, key, cert] = [Buffer.from(authority.cert), Buffer.from(peer["tls.key"]), Buffer.from(peer["tls.crt"])];
  const ecdsa = await issueCertificate(authority, "CN=user");
  // Nothing here validates an identity's certificate, so its public key suffices.
  const ed25519 = generateKeyPairSync("ed25519", {
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
  const identities = { bank: ecdsa, auditor: ecdsa, bankEd25519: { cert: ed25519.publicKey, key: ed25519.privateKey } };

  const [bank, auditor] = [createOrganization(organizations[0]), createOrganization(organizations[1])];
  const toAuditor = createDelayLine();
  const orderer = createOrderer(batchTimeoutMs, (block) => {
    bank.commit(block);
    toAuditor.add(() => auditor.commit(block));
  });
  const gateway = createGateway(bank, auditor, orderer);
  const serve = (address: string) =>
    gateway(address, ServerCredentials.createSsl(ca, [{ private_key: key, cert_chain: cert }], true));
  const nextAddress = () => `127.0.0.1:${port++}`;
  const peers = [nextAddress(), nextAddress()];
  const stops = await Promise.all(peers.map(serve));

  return {
    accessOf(user) {
      const files = { ...client, "identity.crt": identities[user].cert, "identity.key": identities[user].key };
      const { mspId } = user === "auditor" ? auditor : bank;
      return { peers, channel, mspId, secretFolder: writeFolder(join(folder, user), files) };
    },
    define: async (name) =>
      [bank, auditor].map(({ mspId, chaincodes }) => {
        const [packageId, address] = [`${name}:${mspId}`, nextAddress()];
        async function connect(): Promise<void> {
          chaincodes.get(name)?.close();
          chaincodes.set(name, await connectChaincode(address, packageId, credentials.createSsl(ca, key, cert)));
        }
        return { packageId, address, tls, connect };
      }),
    delayAuditor: toAuditor.setDelay,
    loseNextTransaction: orderer.loseNextTransaction,
    async killFirstPeer() {
      stops[0]!();
      return async () => {
        stops[0] = await serve(peers[0]!);
      };
    },
    blocks: orderer.blocks,
    async close() {
      for (const stop of stops) stop();
      for (const each of [orderer, ...bank.chaincodes.values(), ...auditor.chaincodes.values()]) each.close();
    },
  };
}

import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { SinkRefusedError } from "../sink.ts";
import { connectFabric } from "./client.ts";
import { fabricSchema } from "./config.ts";

/** Starts a server without services. Its certificate has this name, or else the loopback address. */
async function startPeer(name?: string) {
  const authority = await makeAuthority();
  const { cert, key } = await issueCertificate(authority, "CN=peer", name);
  const server = new Server();
  const tls = ServerCredentials.createSsl(null, [{ private_key: Buffer.from(key), cert_chain: Buffer.from(cert) }]);
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", tls);
  onTestFinished(() => server.forceShutdown());
  const secretFolder = temporaryFolder();
  for (const [file, text] of Object.entries({ "ca.crt": authority.cert, "identity.crt": cert, "identity.key": key }))
    writeFileSync(join(secretFolder, file), text);
  return fabricSchema.parse({ peers: [`127.0.0.1:${port}`], channel: "books", mspId: "BankMSP", secretFolder });
}

test.each([
  ["its address", undefined, undefined, "UNIMPLEMENTED"],
  ["the expected name", "peer", "peer", "UNIMPLEMENTED"],
  ["only a name", "peer", undefined, "altnames"],
  ["another name", "peer", "other", "altnames"],
])("a peer is called only if its certificate fits: it has %s", async (_, name, serverName, outcome) => {
  const client = connectFabric({ ...(await startPeer(name)), ...(serverName && { serverName }) });
  onTestFinished(client.close);
  await expect(client.books()).rejects.toThrow(outcome);
});

test("an identity with a key that Fabric cannot take is refused with the reason", async () => {
  const config = await startPeer();
  const { privateKey } = generateKeyPairSync("ed448");
  writeFileSync(join(config.secretFolder, "identity.key"), privateKey.export({ type: "pkcs8", format: "pem" }));
  expect(() => connectFabric(config)).toThrow(
    new SinkRefusedError("identity.key is a key for ed448, and Fabric takes only ECDSA and Ed25519"),
  );
});

/** A server that answers like AWS KMS, because emulators have no ed25519. It reads a caller's key id, not its signature. */
import { createPublicKey, generateKeyPairSync, type KeyObject, randomUUID, sign } from "node:crypto";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { listenLocally } from "../../lib/testing/free-port.ts";

/** Listens on the loopback address. */
export async function startKms() {
  const keys = new Map<string, { readonly key: KeyObject; readonly accessKeyId: string }>();
  const server = createServer(async (request, response) => {
    const { KeyId = "", Message } = (await json(request).catch(() => ({}))) as Record<string, string | undefined>;
    const found = keys.get(KeyId);
    response.setHeader("content-type", "application/x-amz-json-1.1");
    if (!found || !request.headers.authorization?.includes(`Credential=${found.accessKeyId}/`))
      return void response
        .writeHead(400)
        .end(JSON.stringify({ __type: "AccessDeniedException", message: "not yours" }));
    const answer =
      Message === undefined
        ? { PublicKey: createPublicKey(found.key).export({ format: "der", type: "spki" }).toString("base64") }
        : { Signature: sign(null, Buffer.from(Message, "base64"), found.key).toString("base64") };
    response.end(JSON.stringify(answer));
  });
  return {
    port: await listenLocally(server),
    /** Returns the ARN of a new key, which only these credentials may use. */
    createKey(accessKeyId: string): string {
      const arn = `arn:aws:kms:eu-central-1:111122223333:key/${randomUUID()}`;
      keys.set(arn, { key: generateKeyPairSync("ed25519").privateKey, accessKeyId });
      return arn;
    },
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

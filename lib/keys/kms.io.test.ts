/** The real AWS client against a server that answers like KMS, because emulators have no ed25519. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { afterAll, afterEach, beforeEach, expect, test } from "vitest";
import { listenLocally } from "../testing/free-port.ts";
import { temporaryFolder } from "../testing/temporary-folder.ts";
import { verifyEd25519 } from "./ed25519.ts";
import { createKeyring } from "./keyring.ts";
import { unwrapSecret, wrapSecret } from "./wrapping.ts";
import { createWrappingKeyReader } from "./wrapping-key-file.ts";

const arn = "arn:aws:kms:eu-central-1:111122223333:key/1234abcd-12ab-34cd-56ef-1234567890ab";
const variables = ["AWS_ENDPOINT_URL_KMS", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] as const;
const before = variables.map((name) => [name, process.env[name]] as const);

let server: Server;
let key: KeyObject;
let requests: unknown[];
let denied: boolean;

beforeEach(async () => {
  key = generateKeyPairSync("ed25519").privateKey;
  requests = [];
  denied = false;
  server = createServer(async (request, response) => {
    const body = (await json(request)) as { readonly Message?: string };
    const call = String(request.headers["x-amz-target"]).replace("TrentService.", "");
    requests.push({ call, ...body });
    const bytes = {
      GetPublicKey: () => createPublicKey(key).export({ format: "der", type: "spki" }),
      Sign: () => sign(null, Buffer.from(body.Message ?? "", "base64"), key),
    };
    const answer = denied
      ? { __type: "AccessDeniedException", message: "not yours" }
      : call === "Sign"
        ? { Signature: bytes.Sign().toString("base64") }
        : { PublicKey: bytes.GetPublicKey().toString("base64") };
    response.writeHead(denied ? 400 : 200, { "content-type": "application/x-amz-json-1.1" });
    response.end(JSON.stringify(answer));
  });
  const port = await listenLocally(server);
  const url = `http://127.0.0.1:${port}`;
  Object.assign(process.env, { AWS_ENDPOINT_URL_KMS: url, AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "secret" });
});
afterEach(() => {
  server.close();
  server.closeAllConnections();
});
afterAll(() => {
  for (const [name, value] of before) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
});

test("a key in AWS KMS signs, by the algorithm that others can verify", async () => {
  const keyring = createKeyring();
  const opened = await keyring.openArgument(arn);
  if (opened.kind === "failed") throw new Error(opened.reason);
  const bytes = Buffer.from("pay");
  const signed = await opened.signer.sign(bytes);
  if (signed.kind === "failed") throw new Error(signed.reason);
  expect(verifyEd25519(opened.signer.publicKey, bytes, signed.signature)).toBe(true);
  expect(requests.at(-1)).toEqual({
    call: "Sign",
    KeyId: arn,
    Message: bytes.toString("base64"),
    MessageType: "RAW",
    SigningAlgorithm: "ED25519_SHA_512",
  });
  keyring.close();
});

test("AWS errors are passed on verbatim; a wrong key type and a signature by another key are rejected", async () => {
  const keyring = createKeyring();
  const opened = await keyring.openArgument(arn);
  if (opened.kind === "failed") throw new Error(opened.reason);
  key = createPrivateKey(generateKeyPairSync("ed25519").privateKey.export({ format: "pem", type: "pkcs8" }).toString());
  expect(await opened.signer.sign(new Uint8Array(32))).toMatchObject({
    reason: expect.stringContaining("another key"),
  });
  denied = true;
  expect(await opened.signer.sign(new Uint8Array(32))).toMatchObject({
    kind: "failed",
    reason: "AWS KMS answers AccessDeniedException: not yours",
  });
  denied = false;
  key = generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey;
  expect(await keyring.openArgument(arn)).toMatchObject({ reason: expect.stringContaining("ECC_NIST_EDWARDS25519") });
  keyring.close();
});

test("a key in AWS KMS wraps a volume's keys, and each new process needs its permission", async () => {
  const file = join(temporaryFolder(), "wrapping.key");
  writeFileSync(file, `${arn}\n`);
  const running = createWrappingKeyReader(file);
  const first = await running();
  if (first.kind === "failed") throw new Error(first.reason);
  const secret = new Uint8Array(32).fill(7);
  const wrapped = wrapSecret(first.keys[0], "bls.key", secret);

  denied = true;
  expect(await running()).toEqual(first);
  const restarted = createWrappingKeyReader(file);
  expect(await restarted()).toEqual({
    kind: "failed",
    reason: `${file}: AWS KMS answers AccessDeniedException: not yours`,
  });
  denied = false;
  const again = await restarted();
  expect(again.kind === "ok" && unwrapSecret(again.keys, "bls.key", wrapped)).toEqual(secret);
}, 30_000);

/**
 * A proxy that translates dates for a store. A Go program's clock cannot be shifted from outside, and both sides
 * refuse a peer whose clock is minutes off. The store's own locks therefore never expire during the suite.
 */
import { createHmac, hash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import type { ObjectStoreServer } from "../../../testkit/servers/s3.ts";
import { realNow } from "./clocks.ts";

/** Returns the request's headers, signed for the host's time (AWS Signature Version 4). */
function signAgain({ method, url = "", headers: given }: IncomingMessage, { credentials, region }: ObjectStoreServer) {
  const date = new Date(realNow()).toISOString().replace(/[-:]|\.\d+/g, "");
  const { expect: _, ...headers }: typeof given = { ...given, "x-amz-date": date };
  const names = /SignedHeaders=([^,]+)/.exec(given.authorization ?? "")?.[1] ?? "";
  const [path, query] = url.split("?");
  const parameters = query?.split("&").map((pair) => (pair.includes("=") ? pair : `${pair}=`));
  const lines = names.split(";").map((name) => `${name}:${headers[name]}`);
  const canonical = [method, path, parameters?.join("&"), ...lines, "", names, headers["x-amz-content-sha256"]];
  const scope = [date.slice(0, 8), region, "s3", "aws4_request"];
  const text = ["AWS4-HMAC-SHA256", date, scope.join("/"), hash("sha256", canonical.join("\n"))].join("\n");
  let signature = Buffer.from(`AWS4${credentials.secretAccessKey}`);
  for (const part of [...scope, text]) signature = createHmac("sha256", signature).update(part).digest();
  const credential = [credentials.accessKeyId, ...scope].join("/");
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature.toString("hex")}`;
  return { ...headers, authorization };
}

/** `endpoint` accepts any credentials. */
export async function startDateProxy(store: ObjectStoreServer) {
  const proxy = createServer((incoming, outgoing) => {
    const { method, url: path } = incoming;
    const upstream = request(store.endpoint, { method, path, headers: signAgain(incoming, store) }, (response) => {
      // The client may have gone meanwhile.
      if (outgoing.destroyed) return void response.destroy();
      outgoing.writeHead(response.statusCode ?? 502, { ...response.headers, date: new Date().toUTCString() });
      pipeline(response, outgoing, () => {});
    });
    incoming.on("error", () => upstream.destroy()).pipe(upstream.on("error", () => outgoing.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const { port } = proxy.address() as AddressInfo;
  return { endpoint: `http://127.0.0.1:${port}`, close: () => proxy.close().closeAllConnections() };
}

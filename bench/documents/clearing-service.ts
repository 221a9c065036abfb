import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";
import type { ScreeningRequest } from "../../gateway/screening/schema.ts";

/** Starts a screening service with mutual TLS that clears everything at once. */
export async function startClearingService(tls: SecureContextOptions) {
  const server = createServer({ ...tls, requestCert: true }, async (request, response) => {
    const { subjects } = (await json(request)) as ScreeningRequest;
    const results = subjects.map(({ id }) => ({ id, verdict: "clear" }));
    response.end(JSON.stringify({ listVersion: "2026-01-01", results }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return { url: `https://127.0.0.1:${port}/`, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}

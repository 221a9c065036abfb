import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";
import type { ScreeningRequest } from "../../gateway/screening/schema.ts";

/** Starts a screening service with mutual TLS that clears everything at once. Returns its URL. */
export async function startClearingService(tls: SecureContextOptions): Promise<string> {
  const server = createServer({ ...tls, requestCert: true }, async (request, response) => {
    const { subjects } = (await json(request)) as ScreeningRequest;
    response.end(
      JSON.stringify({ listVersion: "2026-01-01", results: subjects.map(({ id }) => ({ id, verdict: "clear" })) }),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

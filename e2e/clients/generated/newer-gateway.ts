/** A proxy that answers as a later release on an old chain might: each object has another field, and heights are huge. */
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";

const heightOffset = 2 ** 40;

const isObject = (value: unknown) => typeof value === "object" && value !== null && !Array.isArray(value);

function raiseHeights(key: string, value: unknown): unknown {
  if (!/heights?$/i.test(key)) return value;
  return Array.isArray(value) ? value.map((height) => height + heightOffset) : Number(value) + heightOffset;
}

const addFields = (_key: string, value: unknown) =>
  isObject(value) ? { ...(value as object), newText: "å", newList: [1], newObject: { a: null }, newNull: null } : value;

/** Forwards requests as `bank`. `lastBody` is JSON without the new fields, or any other body in base64. */
export async function startNewerGateway(bank: Bank) {
  let lastBody: unknown;
  const server = createServer(async (request, response) => {
    const { url = "", method = "GET", headers } = request;
    const sent = await text(request);
    const answer = await bank.send(url, {
      method,
      headers: { accept: headers.accept ?? "*/*", ...(headers["prefer"] && { prefer: String(headers["prefer"]) }) },
      ...(sent && { body: sent }),
    });
    const type = answer.headers["content-type"];
    response.writeHead(answer.status, type ? { "content-type": type } : {});
    if (type?.includes("json")) {
      lastBody = JSON.parse(answer.body, raiseHeights);
      response.end(JSON.stringify(JSON.parse(JSON.stringify(lastBody), addFields)));
    } else {
      lastBody = Buffer.from(answer.body).toString("base64");
      response.end(answer.body);
    }
  });
  return {
    url: `http://127.0.0.1:${await listenLocally(server)}`,
    lastBody: () => lastBody,
    [Symbol.dispose]: () => server.close().closeAllConnections(),
  };
}

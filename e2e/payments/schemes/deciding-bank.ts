/**
 * A creditor's webhook as a process that can be killed: `deciding-bank.ts PORT`. It answers by the UETR's first digit:
 * 0 with a bare 204, 1 with a rejection, 2 with an acceptance just before the deadline, and others with one at once.
 */
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { writeDecision } from "../../../gateway/testing/instant-fixtures.ts";

createServer(async (request, response) => {
  const digit = /<UETR>(.)/.exec(await text(request).catch(() => ""))?.[1] ?? "0";
  if (digit === "0") return void response.writeHead(204).end();
  const leftMs = Date.parse(String(request.headers["x-deadline"])) - Date.now();
  if (digit === "2") await delay(Math.max(0, leftMs - 150 * Math.random()));
  response.end(
    writeDecision({ messageId: String(request.headers["x-message-id"]), reason: digit === "1" ? "AC04" : undefined }),
  );
}).listen(Number(process.argv[2]), "127.0.0.1", () => console.log("listening"));

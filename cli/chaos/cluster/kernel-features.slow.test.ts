import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { createWebSocketStream, WebSocketServer } from "ws";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { plainConfig } from "../../../operator/kube/kube-config.ts";
import { execInDaemon } from "./kernel-features.ts";

const message = (stream: number, text = "") => Buffer.concat([Buffer.of(stream), Buffer.from(text)]);
const ended = (status: object) => message(3, JSON.stringify(status));

test.each([
  ["success", [message(1), Buffer.of(), message(1, "noise"), ended({ status: "Success" })], /^$/],
  ["a failure with output", [message(2, "no such qdisc\n"), ended({ status: "Failure" })], /^no such qdisc$/],
  ["a failure without output", [ended({ status: "Failure", message: "exit code 2" })], /^exit code 2$/],
  ["an end without a status", [message(1, "half")], /^the connection closed$/],
  ["a status that is no JSON", [message(3, "broken")], /JSON/],
])("a command in a daemon reports %s", async (_, messages, expected) => {
  let asked = "";
  const api = createServer().on("upgrade", (request, socket, head) =>
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (webSocket) => {
      asked = request.url ?? "";
      const channel = createWebSocketStream(webSocket).on("error", () => {});
      for (const each of messages) channel.write(each);
      channel.resume().end();
    }),
  );
  onTestFinished(() => void api.close());
  const config = plainConfig(`http://127.0.0.1:${await listenLocally(api)}`);
  expect(await execInDaemon(config, { namespace: "chaos", name: "daemon" }, ["tc", "qdisc"])).toMatch(expected);
  expect(asked).toMatch(/^\/api\/v1\/namespaces\/chaos\/pods\/daemon\/exec\?.*command=tc&command=qdisc/);
});
